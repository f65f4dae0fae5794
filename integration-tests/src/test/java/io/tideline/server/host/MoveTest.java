package io.tideline.server.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.testing.DelegatingFileSystem;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.PartitionMembers;
import io.tideline.manager.ReplicaMove;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.BeginMove;
import io.tideline.proto.internal.v1.MoveStage;
import io.tideline.server.catalog.Changed;
import io.tideline.server.controller.MoveSteps;
import io.tideline.server.replica.PartitionStatus;
import io.tideline.server.replica.Replica;
import io.tideline.server.replica.WriteOutcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Copies move between four nodes while the partition is written to. */
class MoveTest {

  private static final Duration LONG = Duration.ofSeconds(60);

  @TempDir Path directory;
  private ClusterFixture cluster;
  private WrittenRows rows;
  private long partition;

  private void start() throws Exception {
    start(new ClusterFixture(directory, 4, new RealFileSystem()));
  }

  private void start(ClusterFixture nodes) throws Exception {
    cluster = nodes;
    rows = new WrittenRows(cluster);
    partition = rows.create();
    rows.write(0, "a", "m", "z");
    await().atMost(LONG).until(() -> holders().stream().allMatch(this::hasCopy));
  }

  @AfterEach
  void stop() {
    cluster.close();
    assertThat(cluster.fatal).isEmpty();
  }

  @Tag("slow")
  @Test
  void theLeadersCopyMovesAndComesBackWhileWritersGoOn() throws Exception {
    start();
    cutLogs();
    int leader = leader();
    int free = free();
    try (var _ = rows.keepWriting("b", "n")) {
      move(free, leader, free);
      assertThat(holders()).contains(free).doesNotContain(leader);
      rows.write(leader, "a");
      // As another member of the group: nothing that its first copy has promised holds for it.
      move(leader, free, leader);
    }
    assertThat(members().incarnation(name(leader))).isGreaterThan(1);
    holders().forEach(rows::assertAllThere);

    for (int node = 0; node < cluster.size(); node++) {
      cluster.stop(node);
    }
    cluster.startAll();
    rows.write(free, "a", "b");
    holders().forEach(rows::assertAllThere);
  }

  /** What it had is deleted, not used again, and it counts as another member. */
  @Tag("long")
  @Test
  void theCopyOfASilentNodeIsMadeElsewhereAndReturnsOnlyWhenTheNodeIsBack() throws Exception {
    start();
    int free = free();
    int dead = holders().stream().filter(node -> node != 0).findFirst().orElseThrow();
    int before = members().incarnation(name(dead));
    cluster.stop(dead);
    await().atMost(LONG).until(() -> holders().contains(free) && members().move() == null);
    rows.write(free, "a", "b");
    rows.assertAllThere(free);
    BeginMove back =
        BeginMove.newBuilder()
            .setPartitionId(partition)
            .setFrom(name(free))
            .setTo(name(dead))
            .build();
    Changed refused =
        HostFixture.applied(
            HostFixture.onceLed(() -> cluster.host(0).controller().moveReplica(back)));
    assertThat(refused.outcome().getInvalid().getProblem())
        .contains("has yet to delete an old copy; it does so once it is up");
    cluster.start(dead);
    awaitDeletedOn(dead);
    rows.write(dead, "a", "b");

    handTheCatalogTo(dead);
    move(free, free, dead);
    assertThat(members().incarnation(name(dead))).isGreaterThan(before);
    rows.write(dead, "a", "b");
    holders().forEach(rows::assertAllThere);
    rows.assertCopiesEqual();
  }

  /** How far a move has come when one of two copies has lost its disk. */
  private enum Meanwhile {
    NO_MOVE,
    CANCELLED,
    LOST_COPY_LEAVES,
    WHOLE_COPY_LEAVES
  }

  /** As between the second and the third copy of a store that grows. */
  @Tag("long")
  @ParameterizedTest
  @EnumSource
  void ofTwoCopiesOneGoesOnWhenTheOtherHasLostItsDisk(Meanwhile meanwhile) throws Exception {
    start(ClusterFixture.withShortElections(directory, 4, new RealFileSystem()));
    stopBalancing();
    rows = new WrittenRows(cluster, "pair");
    partition = rows.create(HostFixture.DENSE.toBuilder().setReplicas(2).build());
    int kept = holders().getFirst();
    int lost = holders().getLast();
    int free = free();
    rows.write(kept, "a", "b");
    cluster.stop(lost);
    cluster.wipe(lost);
    await().atMost(LONG).until(() -> !leads(kept, partition));
    if (meanwhile != Meanwhile.NO_MOVE) {
      await().atMost(LONG).until(() -> cluster.host(kept).catalog().current().get());
      begin(kept, meanwhile == Meanwhile.LOST_COPY_LEAVES ? lost : kept, free);
      await().atMost(LONG).until(() -> hasCopy(free));
      PartitionDescriptor moving = rows.store(kept).partition(partition).orElseThrow();
      // The balancer cancels a move that nobody leads. A leader outlasts the other copy by a
      // second, in which the new one may get everything.
      MoveStage stage = meanwhile == Meanwhile.CANCELLED ? MoveStage.CANCELLED : MoveStage.SERVING;
      await()
          .atMost(LONG)
          .until(() -> MoveSteps.tell(cluster.host(kept).controller(), moving, stage));
    }
    cluster.start(lost);
    rows.write(kept, "a");
    rows.write(lost, "b");
    await().atMost(LONG).until(() -> members().move() == null);
    rows.assertAllThereOn(this::holders); // A node that was away for long may lose its copy.
  }

  @Tag("slow")
  @Test
  void aMoveWaitsForItsTargetAndCanBeCancelled() throws Exception {
    start();
    int free = free();
    int asked = leader();
    int from = holders().stream().filter(node -> node != asked).findFirst().orElseThrow();
    cluster.stop(free);
    begin(asked, from, free);
    rows.write(asked, "a");
    // If that is not done in time, the target is taken for dead, and the move is cancelled by
    // itself.
    PartitionDescriptor moving = rows.store(asked).partition(partition).orElseThrow();
    if (moving.members().move() != null) {
      HostFixture.done(() -> cluster.host(asked).controller().cancelMove(moving));
    }
    await().atMost(LONG).until(() -> members().move() == null && holders().contains(from));
    cluster.start(free);
    awaitDeletedOn(free);

    handTheCatalogTo(free);
    move(asked, from, free);
    rows.write(asked, "a");
    holders().forEach(rows::assertAllThere);
  }

  /** It is too late then. If the old copy just went, the new one would never have a majority. */
  @Tag("slow")
  @Test
  void aMoveOfAnOnlyCopyThatIsCancelledWhileBothCopiesVoteGoesForward() throws Exception {
    start();
    stopBalancing();
    rows = new WrittenRows(cluster, "single");
    partition = rows.create(HostFixture.DENSE.toBuilder().setReplicas(1).build());
    int from = holders().getFirst();
    int to = (from + 1) % cluster.size();
    rows.write(from, "a");
    Replica old = cluster.host(from).localReplicas().partition(partition).orElseThrow();
    begin(from, from, to);
    PartitionDescriptor moving = rows.store(from).partition(partition).orElseThrow();
    await()
        .atMost(LONG)
        .pollInterval(Duration.ofMillis(1))
        .until(() -> old.voters().contains(name(to)));
    HostFixture.done(() -> cluster.host(from).controller().cancelMove(moving));

    awaitDeletedOn(from);
    assertThat(cluster.host(to).localReplicas().partition(partition).orElseThrow().voters())
        .containsExactly(name(to));
    rows.write(to, "a");
    rows.assertAllThere(to);
  }

  @Tag("slow")
  @Test
  void aDrainedNodeGivesItsCopiesAwayAndGetsNoNewOnes() throws Exception {
    start();
    int drained = leader();
    assertThat(
            HostFixture.onceLed(() -> cluster.host(drained).controller().drain(name(drained), true))
                .get())
        .isInstanceOf(WriteOutcome.Applied.class);
    try (var _ = rows.keepWriting("b", "n")) {
      awaitDeletedOn(drained);
    }
    StoreDescriptor next =
        HostFixture.done(
            () ->
                cluster
                    .host(0)
                    .controller()
                    .createStore(HostFixture.creation("next", HostFixture.THREE, "h", "p")));
    assertThat(next.partitions()).noneMatch(part -> part.isOn(name(drained)));
    holders().forEach(rows::assertAllThere);
  }

  /** Erasures wait for moves, so a move must not wait for space. */
  @Tag("slow")
  @Test
  void aMoveIsCancelledWhenItsTargetHasNoRoomAnyMore() throws Exception {
    FillingDisk disk = new FillingDisk();
    start(new ClusterFixture(directory, 4, disk));
    stopBalancing();
    cutLogs();
    List<Integer> before = holders();
    int leader = leader();
    int free = free();
    disk.target = cluster.data(free);

    begin(leader, leader, free);

    await()
        .atMost(LONG)
        .until(
            () -> rows.store(leader).partition(partition).orElseThrow().members().move() == null);
    assertThat(rows.store(leader).partition(partition).orElseThrow().members().nodes())
        .containsExactlyInAnyOrderElementsOf(before.stream().map(this::name).toList());
    rows.write(leader, "a");
  }

  /** One node's disk fills when a replica is opened there. */
  private static final class FillingDisk extends DelegatingFileSystem {
    private final FileSystem real = new RealFileSystem();
    volatile Path target = Path.of("nowhere");
    private volatile boolean isFull;

    @Override
    protected FileSystem delegate() {
      return real;
    }

    @Override
    public void createDirectories(Path made) throws IOException {
      if (made.startsWith(target.resolve("partitions"))) {
        isFull = true;
      }
      real.createDirectories(made);
    }

    @Override
    public long usableBytes(Path asked) throws IOException {
      return isFull && asked.startsWith(target) ? 0 : real.usableBytes(asked);
    }
  }

  /** A leader that saw the node silent would keep copies away from it for half a minute. */
  private void handTheCatalogTo(int node) {
    await()
        .atMost(LONG)
        .ignoreException(ExecutionException.class)
        .until(
            () -> {
              int leader = leader(0, List.of(0, 1, 2, 3));
              if (leader != node) {
                Replica catalog = cluster.host(leader).localReplicas().partition(0).orElseThrow();
                var _ = catalog.transferLeader(Optional.of(name(node))).get();
              }
              return leads(node, 0);
            });
    cluster.awaitLeadersAnswer();
  }

  /** Or the balancer may move a copy before the test does, to the node that has none. */
  private void stopBalancing() {
    await()
        .atMost(LONG)
        .until(
            () ->
                cluster.host(0).controller().balance(false).get() instanceof WriteOutcome.Applied);
  }

  private void begin(int asked, int from, int to) throws Exception {
    StoreDescriptor store =
        HostFixture.done(
            () ->
                cluster
                    .host(asked)
                    .controller()
                    .moveReplica(
                        BeginMove.newBuilder()
                            .setPartitionId(partition)
                            .setFrom(name(from))
                            .setTo(name(to))
                            .build()));
    ReplicaMove move = store.partition(partition).orElseThrow().members().move();
    assertThat(move).isEqualTo(new ReplicaMove(name(from), name(to), MoveStage.COPYING));
  }

  /** Returns when nothing is left of the old copy. */
  private void move(int asked, int from, int to) throws Exception {
    begin(asked, from, to);
    awaitDeletedOn(from);
    assertThat(holders()).contains(to).doesNotContain(from);
  }

  private void awaitDeletedOn(int node) {
    Path files = cluster.data(node).resolve("partitions").resolve(Long.toString(partition));
    await()
        .atMost(LONG)
        .untilAsserted(
            () -> {
              assertThat(members().move()).isNull();
              assertThat(members().left()).isEmpty();
              assertThat(hasCopy(node)).isFalse();
              assertThat(Files.exists(files)).isFalse();
            });
  }

  /** Twice, so that the log has nothing from before, and a new member needs the files. */
  private void cutLogs() throws Exception {
    for (int round = 0; round < 2; round++) {
      rows.write(0, "a");
      for (int node : holders()) {
        replica(node).flushAndCutLog().get(30, TimeUnit.SECONDS);
      }
    }
  }

  private Replica replica(int node) {
    return cluster.host(node).localReplicas().partition(partition).orElseThrow();
  }

  private boolean hasCopy(int node) {
    return cluster.host(node).localReplicas().partition(partition).isPresent();
  }

  private PartitionDescriptor descriptor() {
    int asked = cluster.runs(0) ? 0 : 1;
    return rows.store(asked).partition(partition).orElseThrow();
  }

  private PartitionMembers members() {
    return descriptor().members();
  }

  private List<Integer> holders() {
    return members().nodes().stream().map(this::node).toList();
  }

  private int free() {
    List<Integer> holders = holders();
    return List.of(0, 1, 2, 3).stream().filter(n -> !holders.contains(n)).findFirst().orElseThrow();
  }

  private int leader() {
    return leader(partition, holders());
  }

  private int leader(long id, List<Integer> nodes) {
    return await()
        .atMost(LONG)
        .until(
            () -> nodes.stream().filter(node -> leads(node, id)).findFirst(), Optional::isPresent)
        .orElseThrow();
  }

  private boolean leads(int node, long id) {
    Replica replica = cluster.host(node).localReplicas().partition(id).orElseThrow();
    return replica.status().role() == PartitionStatus.Role.LEADER;
  }

  private String name(int node) {
    return cluster.member(node).nodeId();
  }

  private int node(String name) {
    return Integer.parseInt(name.substring(1)) - 1;
  }
}
