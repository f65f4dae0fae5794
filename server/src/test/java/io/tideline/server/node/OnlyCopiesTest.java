package io.tideline.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.grpc.StatusRuntimeException;
import io.tideline.proto.v1.AdminServiceGrpc.AdminServiceBlockingStub;
import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.CancelMoveRequest;
import io.tideline.proto.v1.DrainNodeRequest;
import io.tideline.proto.v1.DropStoreRequest;
import io.tideline.proto.v1.ListPartitionsRequest;
import io.tideline.proto.v1.MergePartitionsRequest;
import io.tideline.proto.v1.MoveReplicaRequest;
import io.tideline.proto.v1.PartitionStatus;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.proto.v1.StoreOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A member with the only copy of a partition is without its disk. The other members know the store;
 * nobody knows what was in it.
 */
@Tag("slow")
final class OnlyCopiesTest {

  private static final String GONE = "its files and its log are gone";
  private static final List<String> TIMELINES = List.of("a", "h", "p");

  /** Longer than the first pauses between attempts to open a partition again. */
  private static final Duration REOPENED = Duration.ofSeconds(4);

  @TempDir Path directory;

  /** The partition of the third node, its timeline, and the partition next to it. */
  private record Lost(long id, String timeline, long neighbour, boolean isLeft) {}

  /** What an operator may try. */
  enum Attempt {
    MOVE,
    MERGE,
    SPLIT,
    MORE_COPIES,
    DRAIN
  }

  @Test
  void anOnlyCopyThatIsLostWithItsDiskDoesNotBeginAgain() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3)) {
      Lost lost = loseThird(cluster);
      // As the balancer does with a move that nobody leads.
      attempt(cluster, Attempt.MOVE, lost);
      cancel(cluster, lost);
      acceptLoss(cluster);
      for (int start = 1; start <= 2; start++) {
        if (start > 1) {
          cluster.stop(2);
          cluster.start(2);
        }
        assertRefusesWrites(cluster, lost);
        for (String timeline : TIMELINES) {
          if (!timeline.equals(lost.timeline())) {
            assertThat(cluster.node(2).append("chat", timeline, "next")).isEqualTo(1 + start);
          }
        }
      }
      // The first node asks the third over another connection than that of writes.
      await()
          .untilAsserted(
              () ->
                  assertThatThrownBy(() -> attempt(cluster, Attempt.MOVE, lost))
                      .hasMessageContainingAll("its only copy", GONE));
    }
  }

  /** Each is tried while the node is away, and when it is back; a move that it began is undone. */
  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void noCommandBringsItBackEmpty(Attempt attempt) throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3)) {
      Lost lost = loseThird(cluster);
      mayBeRefused(() -> attempt(cluster, attempt, lost));
      acceptLoss(cluster);
      mayBeRefused(() -> attempt(cluster, attempt, lost));
      mayBeRefused(() -> cancel(cluster, lost));
      await()
          .during(REOPENED)
          .until(() -> copy(cluster.node(2), lost.id()).getRole().equals("FAILED"));
      cluster.stop(2);
      cluster.start(2);
      assertThat(copy(cluster.node(2), lost.id()).getFailure()).contains(GONE);
      assertRefusesWrites(cluster, lost);
    }
  }

  /** The cluster grew from its first node, whose store has asked for one copy. */
  @Test
  @Tag("long")
  void startsWithoutTheDiskCostNothing() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 1)) {
      cluster.node(0).createStore("chat", StoreOptions.newBuilder().setReplicas(1).build());
      cluster.node(0).append("chat", "a", "first");
      cluster.join(0);
      cluster.join(0);
      cluster.configure(0, "cluster.join=" + cluster.grpcAddress(1));
      Path data = directory.resolve("n1");
      Path disk = directory.resolve("disk");
      Path mountPoint = Files.createDirectory(directory.resolve("mount-point"));
      for (int round = 1; round <= 2; round++) {
        await().atMost(Duration.ofMinutes(1)).until(() -> catalogVoters(cluster.node(1)) == 3);
        cluster.stop(0);
        Files.move(data, disk);
        Files.move(mountPoint, data);
        assertRefused(cluster, 0);
        // What it has promised in the catalog's group is old once the disk is back.
        assertThat(data.resolve("log")).isDirectoryNotContaining("glob:**.log");
        assertThat(data.resolve("partitions").resolve("0")).doesNotExist();
        Files.move(data, mountPoint);
        Files.move(disk, data);
        cluster.start(0);
        assertThat(cluster.node(0).append("chat", "a", "next")).isEqualTo(1 + round);
      }
    }
  }

  @Test
  @Tag("long")
  void aStoreThatWasDroppedKeepsNoNodeFromStarting() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3)) {
      loseThird(cluster);
      assertRefused(cluster, 2);
      var unused =
          cluster.node(0).stores().dropStore(DropStoreRequest.newBuilder().setName("chat").build());
      cluster.start(2);
    }
  }

  /** Neither option is for it, and each must tell the way that is. */
  @Test
  @Tag("long")
  void aMemberWithoutItsLogIsToldHowToKeepTheRestOfTheStore() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3)) {
      Lost lost = stopThird(cluster);
      Path data = directory.resolve("n3");
      MissingPartsTest.delete(data.resolve("log"));
      for (Recovery recovery : List.of(Recovery.ACCEPT_LOSS, Recovery.REJOIN)) {
        assertThatThrownBy(() -> cluster.beginStart(2, recovery).get())
            .hasMessageContainingAll("only copy", "empty directories");
      }
      Files.move(data, directory.resolve("kept"));
      acceptLoss(cluster);
      assertRefusesWrites(cluster, lost);
      String other = TIMELINES.get(lost.isLeft() ? 1 : 0);
      assertThat(cluster.node(2).append("chat", other, "next")).isEqualTo(2);
    }
  }

  private Lost loseThird(TestCluster cluster) throws Exception {
    Lost lost = stopThird(cluster);
    MissingPartsTest.delete(directory.resolve("n3"));
    return lost;
  }

  private static Lost stopThird(TestCluster cluster) {
    TestNode first = cluster.node(0);
    first.createStore(
        "chat",
        StoreOptions.newBuilder()
            .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
            .setReplicas(1)
            .build(),
        "h",
        "p");
    for (String timeline : TIMELINES) {
      assertThat(first.append("chat", timeline, "first")).isEqualTo(1);
    }
    List<Long> ids =
        cluster.nodes().stream()
            .map(node -> node.partitions("chat").getFirst().getPartition().getPartitionId())
            .toList();
    List<Long> inOrder = ids.stream().sorted().toList();
    int place = inOrder.indexOf(ids.getLast());
    cluster.stop(2);
    return new Lost(
        ids.getLast(), TIMELINES.get(place), inOrder.get(place == 0 ? 1 : place - 1), place == 0);
  }

  private static void assertRefused(TestCluster cluster, int node) {
    assertThatThrownBy(() -> cluster.start(node))
        .hasCauseInstanceOf(StartException.class)
        .hasMessageContainingAll("only copy", "store chat", "Mount it", "--accept-loss");
  }

  private static void acceptLoss(TestCluster cluster) throws Exception {
    assertRefused(cluster, 2);
    cluster.beginStart(2, Recovery.ACCEPT_LOSS).get(1, TimeUnit.MINUTES);
  }

  private static void assertRefusesWrites(TestCluster cluster, Lost lost) {
    assertThatThrownBy(() -> cluster.node(2).append("chat", lost.timeline(), "next"))
        .hasMessageContaining(GONE);
    // The first node may not have noticed yet that the third is back.
    await()
        .untilAsserted(
            () ->
                assertThatThrownBy(() -> cluster.node(0).append("chat", lost.timeline(), "next"))
                    .hasMessageContaining(GONE));
  }

  private static PartitionStatus copy(TestNode node, long id) {
    return node.partitions("chat").stream()
        .filter(copy -> copy.getPartition().getPartitionId() == id)
        .findFirst()
        .orElseThrow();
  }

  private static long catalogVoters(TestNode asked) {
    return asked
        .admin()
        .listPartitions(ListPartitionsRequest.newBuilder().setAllNodes(true).build())
        .getPartitionsList()
        .stream()
        .filter(copy -> copy.getPartition().getPartitionId() == 0)
        .filter(copy -> List.of("LEADER", "FOLLOWER").contains(copy.getRole()))
        .count();
  }

  private static void mayBeRefused(Runnable call) {
    Throwable refusal = catchThrowable(call::run);
    if (refusal != null) {
      assertThat(refusal).isInstanceOf(StatusRuntimeException.class);
    }
  }

  private static void cancel(TestCluster cluster, Lost lost) {
    var unused =
        admin(cluster).cancelMove(CancelMoveRequest.newBuilder().setPartitionId(lost.id()).build());
  }

  private static void attempt(TestCluster cluster, Attempt attempt, Lost lost) {
    Object unused =
        switch (attempt) {
          case MOVE ->
              admin(cluster)
                  .moveReplica(
                      MoveReplicaRequest.newBuilder()
                          .setPartitionId(lost.id())
                          .setFromNodeId("n3")
                          .setToNodeId("n1")
                          .build());
          case MERGE ->
              admin(cluster)
                  .mergePartitions(
                      MergePartitionsRequest.newBuilder()
                          .setLeftPartitionId(lost.isLeft() ? lost.id() : lost.neighbour())
                          .setRightPartitionId(lost.isLeft() ? lost.neighbour() : lost.id())
                          .build());
          case SPLIT ->
              admin(cluster)
                  .splitPartition(
                      SplitPartitionRequest.newBuilder()
                          .setPartitionId(lost.id())
                          .setSplitPoint(TestNode.timeline(lost.timeline() + "z"))
                          .build());
          case MORE_COPIES ->
              cluster
                  .node(0)
                  .stores()
                  .withDeadlineAfter(5, TimeUnit.SECONDS)
                  .alterStore(
                      AlterStoreRequest.newBuilder()
                          .setName("chat")
                          .setOptions(StoreOptions.newBuilder().setReplicas(3))
                          .addUpdateFields("replicas")
                          .build());
          case DRAIN ->
              admin(cluster).drainNode(DrainNodeRequest.newBuilder().setNodeId("n3").build());
        };
  }

  /** Some calls wait for a leader of the partition. */
  private static AdminServiceBlockingStub admin(TestCluster cluster) {
    return cluster.node(0).admin().withDeadlineAfter(5, TimeUnit.SECONDS);
  }
}
