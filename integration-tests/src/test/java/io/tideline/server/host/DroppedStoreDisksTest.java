package io.tideline.server.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.manager.CatalogImage;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.RecoverStore;
import io.tideline.server.replica.WriteOutcome;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A dropped store stays recoverable while disks are replaced. */
@Tag("long")
class DroppedStoreDisksTest {

  private static final Duration LONG = Duration.ofSeconds(60);

  @Test
  void itIsRecoveredAfterEveryDiskWasReplaced(@TempDir Path directory) throws Exception {
    try (ClusterFixture cluster =
        ClusterFixture.withShortElections(directory, 3, new RealFileSystem())) {
      WrittenRows rows = new WrittenRows(cluster);
      long partition = rows.create();
      rows.write(0, "a", "z");
      await()
          .atMost(LONG)
          .until(
              () -> cluster.host(0).controller().finalizeVersion().get(),
              WriteOutcome.Applied.class::isInstance);
      await().atMost(LONG).until(() -> isSettled(cluster));
      long storeId =
          HostFixture.done(
                  () -> cluster.host(0).controller().dropStore(HostFixture.dropping("chat")))
              .storeId();

      for (int node = 0; node < 3; node++) {
        cluster.stop(node);
        cluster.wipe(node);
        cluster.start(node);
        await().atMost(LONG).until(() -> isSettled(cluster) && isClosed(cluster, partition));
      }

      RecoverStore recovery = RecoverStore.newBuilder().setStoreId(storeId).build();
      var _ = HostFixture.done(() -> cluster.host(0).controller().recoverStore(recovery));
      for (int node = 0; node < 3; node++) {
        rows.assertAllThere(node);
      }
      rows.write(0, "a", "z");
      assertThat(cluster.fatal).isEmpty();
    }
  }

  /** Whether every node votes in the catalog, and knows that no copy is on its way to a disk. */
  private static boolean isSettled(ClusterFixture cluster) {
    for (int node = 0; node < 3; node++) {
      CatalogImage image = cluster.host(node).catalog().image();
      if (image.activeVersion() != ClusterVersion.NEWEST
          || !image.changing().isEmpty()
          || !image.diskOf(cluster.member(node).nodeId()).equals(cluster.dataIds.get(node))
          || cluster.host(node).localReplicas().partition(0).orElseThrow().isCatchingUp()) {
        return false;
      }
    }
    return true;
  }

  private static boolean isClosed(ClusterFixture cluster, long partitionId) {
    return IntStream.range(0, 3)
        .allMatch(node -> cluster.host(node).localReplicas().partition(partitionId).isEmpty());
  }
}
