package io.tideline.server.service;

import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.service.Refusals.retried;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.core.NodeImpl;
import io.grpc.StatusRuntimeException;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.testing.GatedFileSystem;
import io.tideline.proto.v1.AppendResponse;
import io.tideline.proto.v1.PartitionStatus;
import io.tideline.proto.v1.ReadConsistency;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.proto.v1.SplitPartitionResponse;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.TransferLeaderRequest;
import io.tideline.server.Transient;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.server.raft.jraft.NodeFacts;
import io.tideline.server.raft.transport.GroupNames;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Partitions are split while one of three nodes lags behind. The first one leads. */
@Tag("slow")
final class SplitEndToEndTest {

  private static final Duration LONG = Duration.ofSeconds(60);

  /** Longer than the test waits for a leader, so that none is elected by it. */
  private static final Duration ELECTION = Duration.ofSeconds(20);

  /** A new group hurries for ten seconds. If it is not led by then, it waits for the timeout. */
  private static final Duration HURRY_OVER = Duration.ofSeconds(15);

  private static final int LATE = 2;

  @TempDir private static Path directory;

  private static final List<GatedFileSystem> DISKS =
      IntStream.range(0, 3).mapToObj(i -> new GatedFileSystem(new RealFileSystem())).toList();

  private static TestCluster cluster;
  private static TestNode leader;

  @BeforeAll
  static void start() throws Exception {
    cluster =
        TestCluster.start(
                directory,
                3,
                i ->
                    new TestCluster.Machine(
                        InstantSource.system(), MonotonicClock.SYSTEM, DISKS.get(i)),
                "raft.election_timeout_ms=" + ELECTION.toMillis())
            .manual();
    leader = cluster.node(0);
    lead(0);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  /** It stands still with all it has, also with its copy of the catalog. */
  @Test
  void aSessionThatWroteToAPartSeesItOnANodeThatHasNotSplitYet() {
    long whole = create("im");
    leader.append("im", "z", "before");
    ScanRequest scan;
    try (GatedFileSystem.Gate gate =
        DISKS.get(LATE).holdNextForce(file -> file.toString().contains("/log/"))) {
      SplitPartitionResponse parts = split(whole);
      assertThat(gate.isHolding()).isTrue();
      // The old partition is known until all nodes have split it. The same call finds it split.
      assertThat(split(whole).getRight().getPartitionId())
          .isEqualTo(parts.getRight().getPartitionId());
      assertRefused(whole, timeline("q"), "list the partitions to find the one that has it now");
      AppendResponse written =
          retried(() -> cluster.node(1).timelines().append(TestNode.appending("im", "z", "after")));
      scan =
          ScanRequest.newBuilder()
              .setStore("im")
              .setTimeline(timeline("z"))
              .setRead(
                  ReadOptions.newBuilder()
                      .setConsistency(ReadConsistency.READ_CONSISTENCY_SESSION)
                      .setSessionToken(written.getSessionToken()))
              .build();
      assertThatThrownBy(
              () ->
                  cluster
                      .node(LATE)
                      .timelines()
                      .withDeadlineAfter(500, TimeUnit.MILLISECONDS)
                      .scan(scan))
          .as("no answer is better than an old one")
          .isInstanceOf(StatusRuntimeException.class);
    }
    assertThat(retried(() -> cluster.node(LATE).timelines().scan(scan)).getEntriesCount())
        .isEqualTo(2);
  }

  /** A vote that is asked of a group which is not there yet is lost. */
  @Test
  void withOneNodeDownThePartsServeAsSoonAsTheLateOneHasThem() throws Exception {
    long whole = create("late");
    cluster.stop(1);
    long term = term(whole);
    CompletableFuture<SplitPartitionResponse> splitting;
    try (GatedFileSystem.Gate gate =
        DISKS.get(LATE).holdNextForce(file -> file.toString().contains(".building/"))) {
      splitting = CompletableFuture.supplyAsync(() -> split(whole));
      await().atMost(LONG).until(gate::isHolding);
      await()
          .atMost(LONG)
          .during(Duration.ofSeconds(1))
          .until(
              () -> leader.partitions("late"),
              parts ->
                  parts.size() == 2
                      && parts.stream().map(PartitionStatus::getRole).noneMatch("LEADER"::equals));
      assertThat(leader.partitions("late"))
          .as("nobody has stood for election")
          .map(part -> term(part.getPartition().getPartitionId()))
          .containsExactly(term, term);
    }
    await("a leader for each part")
        .atMost(HURRY_OVER)
        .until(
            () ->
                leader.partitions("late").stream()
                    .noneMatch(part -> part.getPartition().getLeaderNodeId().isEmpty()));
    for (String name : List.of("a", "z")) {
      var _ = retried(() -> leader.timelines().append(TestNode.appending("late", name, "after")));
    }
    assertThat(splitting.get(1, TimeUnit.MINUTES).hasRight()).isTrue();
    cluster.start(1);
  }

  @Test
  void whatCannotBeSplitIsRefusedWithTheWayOut() {
    leader.createStore("cut", SequenceMode.SEQUENCE_MODE_DENSE, "m");
    leader.append("cut", "z", "the only timeline");
    long right = leader.partitions("cut").getLast().getPartition().getPartitionId();
    String wayOut = "list the partitions to find the right one";
    assertRefused(right, timeline("m"), "is not inside partition " + right + "; " + wayOut);
    assertRefused(right, timeline("a"), "is not inside partition " + right + "; " + wayOut);
    TimelineId inside = timeline("z").toBuilder().addFields(timeline("1").getFields(0)).build();
    assertRefused(right, inside, "has 2 fields; give 1 fields, (STRING conversation)");
    assertRefused(right, null, "a single timeline, which is never divided; name a split point");
    assertThat(leader.partitions("cut")).hasSize(2);
  }

  /** An operator may make room ahead for timelines that do not exist yet. */
  @Test
  void aSplitAtTheFirstTimelineLeavesAnEmptyPartThatTakesWrites() {
    long whole = create("ahead");
    leader.append("ahead", "m", "the first of all");
    var _ = split(whole);
    assertThat(leader.append("ahead", "m", "more")).isEqualTo(2);
    assertThat(leader.append("ahead", "a", "new")).isEqualTo(1);
  }

  /** Raft's term on the first node; a partition's status has none before it is led. */
  private static long term(long partitionId) {
    String group = new GroupNames(leader.server().info().clusterId()).of(partitionId);
    return NodeManager.getInstance().getNodesByGroupId(group).stream()
        .filter(node -> node.getNodeId().getPeerId().getIp().equals("n1"))
        .map(node -> NodeFacts.of((NodeImpl) node).term())
        .findFirst()
        .orElseThrow();
  }

  private static void assertRefused(long partitionId, @Nullable TimelineId point, String told) {
    SplitPartitionRequest.Builder split =
        SplitPartitionRequest.newBuilder().setPartitionId(partitionId);
    if (point != null) {
      split.setSplitPoint(point);
    }
    assertThatThrownBy(() -> leader.admin().splitPartition(split.build()))
        .hasMessageContaining(told);
  }

  /** Returns the store's only partition. */
  private static long create(String store) {
    leader.createStore(store, SequenceMode.SEQUENCE_MODE_DENSE);
    long id = leader.partitions(store).getFirst().getPartition().getPartitionId();
    lead(id);
    return id;
  }

  private static void lead(long partitionId) {
    await()
        .atMost(LONG)
        .ignoreExceptionsMatching(Transient.FAILOVER)
        .until(
            () ->
                leader
                    .admin()
                    .transferLeader(
                        TransferLeaderRequest.newBuilder()
                            .setPartitionId(partitionId)
                            .setTargetNodeId("n1")
                            .build())
                    .getLeaderNodeId()
                    .equals("n1"));
  }

  private static SplitPartitionResponse split(long partitionId) {
    return leader
        .admin()
        .splitPartition(
            SplitPartitionRequest.newBuilder()
                .setPartitionId(partitionId)
                .setSplitPoint(timeline("m"))
                .build());
  }
}
