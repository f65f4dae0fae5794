package io.tideline.server.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.BeginSplit;
import io.tideline.server.replica.Replica;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Partitions are split while they are written to; nothing acknowledged is lost or there twice. */
class SplitTest {

  private static final Duration LONG = Duration.ofSeconds(60);

  @TempDir Path directory;

  @Tag("slow")
  @Test
  void writersOfThreeNodesFindTheSuccessorsByThemselves() throws Exception {
    try (ClusterFixture cluster = new ClusterFixture(directory, 3, new RealFileSystem())) {
      WrittenRows rows = new WrittenRows(cluster);
      long first = rows.create();
      rows.write(0, "a", "m", "z");
      long right;
      try (var _ = rows.keepWriting("b", "n", "y")) {
        StoreDescriptor split = split(cluster, 1, first, "m");
        assertThat(split.partitions()).hasSize(2);
        right = split.partitions().getLast().partitionId();
        assertThat(split(cluster, 2, right, "p", "t").partitions()).hasSize(4);
      }
      rows.write(2, "a", "m", "q", "z");
      for (int node = 0; node < 3; node++) {
        rows.assertAllThere(node);
      }
      awaitForgotten(cluster, first);
      awaitForgotten(cluster, right);

      for (int node = 0; node < 3; node++) {
        cluster.stop(node);
      }
      cluster.startAll();
      rows.write(0, "a", "m", "z");
      for (int node = 0; node < 3; node++) {
        rows.assertAllThere(node);
      }
      assertThat(cluster.fatal).isEmpty();
    }
  }

  /**
   * The parts lead by then, and the partition waits for the node. One that lost its disk copies
   * what the partition was before the split.
   */
  @Tag("slow")
  @Test
  void aNodeThatWasAwayOrHasLostItsDiskSplitsWhenItIsBackAndEndsEqual() throws Exception {
    try (ClusterFixture cluster = new ClusterFixture(directory, 3, new RealFileSystem())) {
      cluster.waitForStoppedNodes();
      WrittenRows rows = new WrittenRows(cluster);
      long whole = rows.create();
      for (String point : List.of("m", "f")) {
        boolean isWiped = point.equals("f");
        rows.write(0, "a", "g", "z");
        cluster.stop(2);
        if (isWiped) {
          cutLogs(cluster, rows);
        }
        long left = split(cluster, 0, whole, point).partitions().getFirst().partitionId();
        cutLogs(cluster, rows);
        assertThat(rows.store(0).formerPartitions())
            .extracting(PartitionDescriptor::partitionId)
            .containsExactly(whole);
        if (isWiped) {
          cluster.wipe(2);
        }
        cluster.start(2);
        rows.assertAllThere(2);
        awaitForgotten(cluster, whole);
        rows.write(2, "a", "g", "z");
        rows.assertCopiesEqual();
        whole = left;
      }
      assertThat(cluster.fatal).isEmpty();
    }
  }

  /** As when the catalog's leader takes over a split whose node is only slow. */
  @Tag("slow")
  @Test
  void allNodesMayCarryOutTheSameSplitAtOnce() throws Exception {
    try (ClusterFixture cluster = new ClusterFixture(directory, 3, new RealFileSystem())) {
      WrittenRows rows = new WrittenRows(cluster);
      long whole = rows.create();
      BeginSplit split =
          BeginSplit.newBuilder()
              .setPartitionId(whole)
              .addSplitPoints(ByteString.copyFrom(HostFixture.bytes("m")))
              .build();
      try (var _ = rows.keepWriting("a", "z")) {
        CompletableFuture.allOf(
                IntStream.range(0, 3)
                    .mapToObj(node -> cluster.host(node).controller().splitPartition(split))
                    .toArray(CompletableFuture<?>[]::new))
            .get(LONG.toSeconds(), TimeUnit.SECONDS);
      }
      awaitForgotten(cluster, whole);
      assertThat(rows.store(0).partitions())
          .extracting(PartitionDescriptor::partitionId)
          .containsExactly(whole + 1, whole + 2);
      rows.assertAllThere(0);
      rows.assertCopiesEqual();
      assertThat(cluster.fatal).isEmpty();
    }
  }

  /** It must not be taken for one that lost its disk: that needs word from all others. */
  @Tag("long")
  @Test
  void aNodeThatMissedTwoSplitsInARowMakesAMajorityAtOnce() throws Exception {
    try (ClusterFixture cluster = new ClusterFixture(directory, 3, new RealFileSystem())) {
      cluster.waitForStoppedNodes();
      WrittenRows rows = new WrittenRows(cluster);
      long first = rows.create();
      rows.write(0, "a", "z");
      // So that the store is older than the next start of the last node.
      cluster.stop(2);
      long left = split(cluster, 0, first, "m").partitions().getFirst().partitionId();
      split(cluster, 0, left, "f");
      rows.write(1, "a", "g", "z");
      cluster.stop(1);
      cluster.start(2);
      rows.write(2, "a", "g", "z");
      rows.assertAllThere(0);
      cluster.start(1);
      awaitForgotten(cluster, first);
      awaitForgotten(cluster, left);
      assertThat(cluster.fatal).isEmpty();
    }
  }

  /** Of the nodes but the last; twice, so that the logs have nothing from before. */
  private static void cutLogs(ClusterFixture cluster, WrittenRows rows) throws Exception {
    for (int round = 0; round < 2; round++) {
      rows.write(1, "a", "g", "z");
      for (int node = 0; node < 2; node++) {
        for (Replica replica : cluster.host(node).localReplicas().partitions()) {
          replica.flushAndCutLog().get(30, TimeUnit.SECONDS);
        }
      }
    }
  }

  private static StoreDescriptor split(
      ClusterFixture cluster, int node, long partitionId, String... points) throws Exception {
    BeginSplit.Builder split = BeginSplit.newBuilder().setPartitionId(partitionId);
    for (String point : points) {
      split.addSplitPoints(ByteString.copyFrom(HostFixture.bytes(point)));
    }
    return HostFixture.done(() -> cluster.host(node).controller().splitPartition(split.build()));
  }

  /** Nothing of a partition that was split is left on any disk. */
  private static void awaitForgotten(ClusterFixture cluster, long partitionId) {
    await()
        .atMost(LONG)
        .untilAsserted(
            () -> {
              for (int node = 0; node < 3; node++) {
                assertThat(cluster.host(node).localReplicas().partition(partitionId)).isEmpty();
                Path files =
                    cluster.data(node).resolve("partitions").resolve(Long.toString(partitionId));
                assertThat(Files.exists(files)).isFalse();
              }
              List<PartitionDescriptor> former =
                  cluster.host(0).catalog().find("chat").orElseThrow().formerPartitions();
              assertThat(former).noneMatch(p -> p.partitionId() == partitionId);
            });
  }
}
