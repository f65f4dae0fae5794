package io.tideline.server.backup.repository;

import static io.tideline.manager.ClusterVersion.V0_4;
import static io.tideline.manager.ClusterVersion.V0_5;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.testing.Golden;
import io.tideline.manager.CatalogImage;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.ActivateVersion;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.server.backup.storage.TargetException.Kind;
import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.api.Test;

/** Which foundings of one cluster id may write to a repository. */
final class OwnerTest extends RepositoryFixture {

  private static final CatalogImage OF_04 = activated(CatalogImage.EMPTY, V0_4, 1_000);
  private static final CatalogImage UPGRADED = activated(OF_04, V0_5, 2_000);
  private static final CatalogImage REBUILT = activated(CatalogImage.EMPTY, V0_5, 3_000);

  @Test
  void backupsOf04BelongToTheUpgradedClusterAndNotToARebuiltOne() throws IOException {
    create(true);
    samples.three();
    byte[] unnamed = marker();

    assertRefused(CatalogImage.EMPTY);
    assertRefused(REBUILT);
    open(OF_04);
    assertThat(marker()).isEqualTo(unnamed);

    open(UPGRADED);
    open(activated(UPGRADED, V0_5, 4_000));
    assertRefused(REBUILT);
    assertRefused(OF_04);
    assertRefused(activated(OF_04, V0_5, 5_000));
    Golden.assertSame("repository-marker-founding", marker());
    Golden.assertSame("catalog-founding", UPGRADED.nodes().toByteArray());
  }

  @Test
  void theFirstFoundingGetsARepositoryThatHasOnlyErasures() throws IOException {
    create(true);
    repository.putErasure("one", new byte[] {1});

    open(REBUILT);

    assertRefused(UPGRADED);
  }

  private void assertRefused(CatalogImage catalog) {
    assertFails(Kind.FOREIGN, () -> open(catalog)).hasMessageContaining("tideline restore");
  }

  private void open(CatalogImage catalog) throws IOException {
    Repository.openOwn(
            folder().toString(), settings(true), Owner.of(SampleBackups.CLUSTER, catalog))
        .close();
  }

  private byte[] marker() throws IOException {
    return Files.readAllBytes(folder().resolve(Layout.MARKER));
  }

  private static CatalogImage activated(CatalogImage image, ClusterVersion version, long millis) {
    ActivateVersion.Builder activate = ActivateVersion.newBuilder().setVersion(version.number());
    return image
        .apply(CatalogChange.newBuilder().setActivateVersion(activate).build(), millis)
        .image();
  }
}
