package io.tideline.server.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.manager.CatalogImage;
import io.tideline.manager.CatalogTransition;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.BackupMade;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.CatalogOutcome;
import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.proto.internal.v1.CreateStore;
import io.tideline.proto.internal.v1.DropStore;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

final class LastBackupTest {

  private CatalogImage image = empty(ClusterVersion.V0_5);
  private long timeMillis = 1_000;

  @ParameterizedTest
  @EnumSource(names = {"V0_4", "V0_5"})
  void aLaterStoreIsMissingAlsoUnderAnOldName(ClusterVersion version) {
    image = empty(version);
    long kept = create("kept");
    long first = create("again");
    assertThat(LastBackup.missingStores(image)).isEmpty();
    apply(backup(timeMillis, kept, first));
    assertThat(LastBackup.missingStores(image)).isEmpty();

    create("new");
    create("gone");
    drop("gone");
    drop("again");
    apply(CatalogChange.newBuilder().setPurgeStore(first));
    apply(CatalogChange.newBuilder().setForgetStore(first));
    create("again");

    assertThat(LastBackup.missingStores(image)).containsExactly("again", "new");
  }

  @Test
  void anOlderStoreThatWasLeftOutIsMissingWhateverAnEarlierBackupHeld() {
    long id = create("recovered");
    apply(backup(2_000));
    apply(backup(1_500, id));

    assertThat(LastBackup.missingStores(image)).containsExactly("recovered");
  }

  @ParameterizedTest
  @CsvSource({"V0_4, 980207, 30027807", "V0_5, 920306080712020103, 30037807920306080712020103"})
  void changeAndRecordKeepTheirBytes(ClusterVersion version, String change, String record) {
    image = empty(version);
    CatalogChange.Builder made = backup(7, 1L, 3L);
    apply(made);

    assertThat(HexFormat.of().formatHex(made.build().toByteArray())).isEqualTo(change);
    assertThat(HexFormat.of().formatHex(image.nodes().toByteArray())).isEqualTo(record);
  }

  private static CatalogImage empty(ClusterVersion version) {
    ClusterNodes nodes = ClusterNodes.newBuilder().setActiveVersion(version.number()).build();
    return CatalogImage.of(List.of(), 1, 1, Set.of(), nodes);
  }

  /** As a node of the image's version has logged it. */
  private CatalogChange.Builder backup(long millis, Long... storeIds) {
    CatalogChange.Builder change = CatalogChange.newBuilder();
    return image.activeVersion().isAtLeast(ClusterVersion.V0_5)
        ? change.setBackupMade(
            BackupMade.newBuilder().setTimeMs(millis).addAllStoreIds(List.of(storeIds)))
        : change.setBackupMadeMs(millis);
  }

  private long create(String name) {
    CreateStore.Builder create = CreateStore.newBuilder().setName(name).addNodes("n1");
    create.getOptionsBuilder().setReplicas(1);
    long id = apply(CatalogChange.newBuilder().setCreateStore(create)).getDone().getStoreId();
    apply(CatalogChange.newBuilder().setStoreReady(id));
    return id;
  }

  private void drop(String name) {
    apply(CatalogChange.newBuilder().setDropStore(DropStore.newBuilder().setName(name)));
  }

  private CatalogOutcome apply(CatalogChange.Builder change) {
    CatalogTransition transition = image.apply(change.build(), ++timeMillis);
    image = transition.image();
    return transition.outcome();
  }
}
