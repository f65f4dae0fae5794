package io.tideline.server.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.BeginRestore;
import io.tideline.server.catalog.Changed;
import io.tideline.server.controller.StoreRestores;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a cluster does with a store that is registered for a restore, and never seeded. */
@Tag("slow")
final class RestoreLeaseTest {

  private static final Duration PATIENCE = Duration.ofSeconds(90);

  @TempDir private Path directory;

  @Test
  void itStaysUnopenedWhileItsNodeWorksAndGoesWhenThatIsGone() throws Exception {
    try (ClusterFixture cluster = new ClusterFixture(directory, 3, new RealFileSystem())) {
      StoreRestores.Restore restore = cluster.host(0).restoreParts().stores().begin();
      StoreDescriptor store =
          Changed.storeOf(
                  restore.register(
                      BeginRestore.newBuilder()
                          .setStore(
                              HostFixture.creation("chat", HostFixture.THREE).toBuilder()
                                  .addAllNodes(cluster.host(0).members().ids()))
                          .build()))
              .orElseThrow();
      ReplicaHost other = cluster.host(1);

      cluster.clocksAheadMillis.addAndGet(16_000);
      await()
          .atMost(PATIENCE)
          .until(
              () ->
                  other
                      .catalog()
                      .find(store.storeId())
                      .filter(now -> renewed(now) > renewed(store))
                      .isPresent());
      assertThat(other.catalog().find("chat")).isEmpty();
      assertThat(other.localReplicas().partition(store.partitions().getFirst().partitionId()))
          .isEmpty();

      cluster.host(0).handOver();
      cluster.stop(0);
      cluster.clocksAheadMillis.addAndGet(61_000);
      await().atMost(PATIENCE).until(() -> other.catalog().image().stores().isEmpty());
    }
  }

  private static long renewed(StoreDescriptor store) {
    return store.facts().getRestore().getRenewTimeMs();
  }
}
