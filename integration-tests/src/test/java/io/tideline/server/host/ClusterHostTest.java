package io.tideline.server.host;

import static io.tideline.server.host.HostFixture.done;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.CreateStore;
import io.tideline.proto.internal.v1.DropStore;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.Changed;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.controller.Controller;
import io.tideline.server.replica.Freshness;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.ReadOutcome;
import io.tideline.server.replica.ReadSettings;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.Replica;
import io.tideline.server.replica.WriteOutcome;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three nodes, one process: placement, routing, reading anywhere, losing and getting back a node.
 * Each test has stores of its own.
 */
class ClusterHostTest {

  private static final Duration LONG = Duration.ofSeconds(30);

  /** No longer than a test can wait for. */
  private static final Duration SESSION_STALENESS = Duration.ofSeconds(6);

  @TempDir private static Path directory;
  private static ClusterFixture cluster;

  @BeforeAll
  static void start() throws Exception {
    cluster =
        new ClusterFixture(
            directory, 3, new RealFileSystem(), new ReadSettings(false, SESSION_STALENESS));
  }

  /** The test before may have stopped nodes, and whoever led. */
  @BeforeEach
  void allServe() throws Exception {
    cluster.startAll();
    cluster.awaitLeadersAnswer();
  }

  @AfterEach
  void nobodyFailed() {
    assertThat(cluster.fatal).isEmpty();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void anyNodeCreatesWritesAndReadsWhatAnyOtherDid() throws Exception {
    for (int i = 0; i < 3; i++) {
      create(i, "store" + i, "m");
      for (int writer = 0; writer < 3; writer++) {
        for (String timeline : new String[] {"a", "z"}) {
          append(writer, "store" + i, timeline, "from " + writer);
          for (int reader = 0; reader < 3; reader++) {
            assertThat(read(reader, "store" + i, timeline)).hasSize(writer + 1);
          }
        }
      }
      assertThat(read(0, "store" + i, "a")).containsExactly("1=from 0", "2=from 1", "3=from 2");
    }
  }

  @Test
  void leadersSpreadAndEveryNodeKnowsThem() throws Exception {
    StoreDescriptor store = create(0, "spread", "d", "h", "m", "r", "w");
    for (PartitionDescriptor partition : store.partitions()) {
      assertThat(partition.replicas()).containsExactlyInAnyOrder("n1", "n2", "n3");
      await()
          .atMost(LONG)
          .untilAsserted(
              () -> {
                List<Optional<String>> leaders = new ArrayList<>();
                for (int i = 0; i < 3; i++) {
                  leaders.add(
                      cluster
                          .host(i)
                          .localReplicas()
                          .partition(partition.partitionId())
                          .flatMap(Replica::leader));
                }
                assertThat(leaders.getFirst()).isPresent();
                assertThat(leaders).allMatch(leaders.getFirst()::equals);
              });
    }
  }

  /** A member starts before its partitions have leaders, and so before it applies anything. */
  @Tag("slow")
  @Test
  void aMemberKnowsAtItsStartHowMuchOfItsLogItAppliesAgain() throws Exception {
    long id = create(0, "replayed").partitions().getFirst().partitionId();
    append(0, "replayed", "a", "flushed");
    assertThat(read(2, "replayed", "a")).hasSize(1);
    cluster.host(2).localReplicas().partition(id).orElseThrow().flush().get();
    for (int i = 0; i < 20; i++) {
      append(0, "replayed", "a", "not flushed");
    }
    assertThat(read(2, "replayed", "a")).hasSize(21);
    cluster.stop(2);
    for (int i = 0; i < 40; i++) {
      append(0, "replayed", "a", "missed, so not applied again");
    }

    cluster.start(2);

    Replica replica = cluster.host(2).localReplicas().partition(id).orElseThrow();
    long replayed = replica.status().replayedEntries();
    // The last may have been applied before it was durable here; an append may have been repeated.
    assertThat(replayed).isBetween(15L, 39L);
    assertThat(cluster.host(2).replayedEntries()).isGreaterThanOrEqualTo(replayed);
    assertThat(read(2, "replayed", "a")).hasSize(61);
    assertThat(replica.status().replayedEntries()).isEqualTo(replayed);
  }

  @Tag("slow")
  @Test
  void aLostNodeStopsNobodyAndCatchesUpWhenItIsBack() throws Exception {
    create(0, "steady", "m");
    for (int i = 1; i <= 10; i++) {
      append(i % 3, "steady", "a", "before" + i);
    }
    for (int lost = 0; lost < 3; lost++) {
      cluster.stop(lost);
      int writer = (lost + 1) % 3;
      for (int i = 1; i <= 5; i++) {
        append(writer, "steady", "a", "without " + lost);
        append((lost + 2) % 3, "steady", "z", "without " + lost);
      }
      cluster.start(lost);
      int rows = 10 + 5 * (lost + 1);
      assertThat(read(lost, "steady", "a")).hasSize(rows);
      append(lost, "steady", "z", "back");
    }
    for (int i = 0; i < 3; i++) {
      List<String> rows = read(i, "steady", "a");
      assertThat(rows).hasSize(25);
      for (int id = 1; id <= rows.size(); id++) {
        assertThat(rows.get(id - 1)).startsWith(id + "=");
      }
      assertThat(read(i, "steady", "z")).hasSize(18);
    }
  }

  @Test
  void aStoreDroppedAndForgottenWhileANodeWasAwayGoesThereToo() throws Exception {
    StoreDescriptor store = create(0, "dropped", "m");
    append(0, "dropped", "a", "gone soon");
    long id = store.partitions().getFirst().partitionId();
    Path files = directory.resolve("n3").resolve("partitions").resolve(Long.toString(id));
    // Two of three nodes are enough to create a store and to append.
    await().atMost(LONG).until(() -> Files.exists(files));
    cluster.stop(2);
    await()
        .atMost(LONG)
        .until(
            () ->
                cluster
                        .host(0)
                        .controller()
                        .dropStore(HostFixture.dropping("dropped"))
                        .get(30, TimeUnit.SECONDS)
                    instanceof WriteOutcome.Applied);
    assertThat(cluster.host(0).catalog().find("dropped")).isEmpty();
    await().atMost(LONG).until(() -> cluster.host(1).catalog().find("dropped").isEmpty());
    cluster.start(2);
    assertThat(cluster.host(2).catalog().find("dropped")).isEmpty();
    assertThat(cluster.host(2).localReplicas().partition(id)).isEmpty();
    assertThat(Files.exists(files)).as("kept for the grace period").isTrue();
  }

  @Test
  void alteredOptionsReachEveryPartitionWhoeverLeadsIt() throws Exception {
    create(0, "altered", "m");
    append(1, "altered", "a", "short-lived");
    done(
        () ->
            cluster
                .host(1)
                .controller()
                .alterStore(
                    HostFixture.alteration(
                        "altered", StoreOptions.newBuilder().setTtlMs(1_000).build(), "ttl_ms")));
    for (int i = 0; i < 3; i++) {
      int reader = i;
      await().atMost(LONG).untilAsserted(() -> assertThat(read(reader, "altered", "a")).isEmpty());
    }
  }

  /**
   * A limit is lifted through the leader and through each other node, while others write: from the
   * answer on nobody goes back to it, whatever the nodes know of the change by then.
   */
  @Test
  void optionsStayAlteredFromTheAnswerOn() throws Exception {
    int[] rows = new int[3];
    int[] leaders = new int[3];
    for (int i = 0; i < 3; i++) {
      StoreOptions limited = HostFixture.THREE.toBuilder().setRetentionMaxEntries(1).build();
      String name = "lifted" + i;
      StoreDescriptor store =
          done(() -> cluster.host(0).controller().createStore(HostFixture.creation(name, limited)));
      leaders[i] = leaderOf(store.partitions().getFirst().partitionId());
    }
    for (int i = 0; i < 3; i++) {
      int through = (leaders[i] + i) % 3;
      String name = "lifted" + i;
      assertThat(cluster.host(through).catalog().current().get(10, TimeUnit.SECONDS)).isTrue();
      done(
          () ->
              cluster
                  .host(through)
                  .controller()
                  .alterStore(
                      HostFixture.alteration(
                          name, StoreOptions.getDefaultInstance(), "retention_max_entries")));
    }
    // Each node looks at the catalog once a second.
    long until = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(1_200);
    while (System.nanoTime() < until) {
      for (int i = 0; i < 3; i++) {
        append((i + 1) % 3, "lifted" + i, "a", "kept");
        rows[i]++;
      }
    }
    for (int i = 0; i < 3; i++) {
      assertThat(read(i, "lifted" + i, "a")).as("altered %d after the leader", i).hasSize(rows[i]);
    }
  }

  @Test
  void aRequestRepeatedThroughAnyNodeIsCarriedOutOnce() throws Exception {
    CreateStore create =
        HostFixture.creation("repeated", HostFixture.THREE).toBuilder().setRequestId("c1").build();
    List<CompletableFuture<WriteOutcome<Changed>>> attempts = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      attempts.add(cluster.host(i % 3).controller().createStore(create));
    }
    Set<Long> stores = new HashSet<>();
    for (CompletableFuture<WriteOutcome<Changed>> attempt : attempts) {
      StoreDescriptor store = done(attempt);
      assertThat(store.state()).isEqualTo(StoreState.LIVE);
      stores.add(store.storeId());
    }
    assertThat(stores).hasSize(1);
    DropStore drop = HostFixture.dropping("repeated").toBuilder().setRequestId("d1").build();
    for (int i = 0; i < 3; i++) {
      Controller controller = cluster.host(i).controller();
      assertThat(stores).contains(done(() -> controller.dropStore(drop)).storeId());
    }
  }

  @Test
  void aLeaderHandsOverAndWritesGoOn() throws Exception {
    StoreDescriptor store = create(0, "handed");
    append(0, "handed", "a", "one");
    long id = store.partitions().getFirst().partitionId();
    int leader = leaderOf(id);
    int target = (leader + 1) % 3;
    cluster
        .host(leader)
        .localReplicas()
        .partition(id)
        .orElseThrow()
        .transferLeader(Optional.of(cluster.member(target).nodeId()))
        .get(10, TimeUnit.SECONDS);
    append(leader, "handed", "a", "two");
    await().atMost(LONG).until(() -> leaderOf(id) == target);
    assertThat(read(leader, "handed", "a")).containsExactly("1=one", "2=two");
  }

  @Test
  void aSessionReadsWhatItHasSeenOnEveryReplica() throws Exception {
    create(0, "session");
    for (int i = 1; i <= 10; i++) {
      long seen = append(i % 3, "session", "a", "row " + i);
      for (int reader = 0; reader < 3; reader++) {
        assertThat(read(reader, "session", "a", new Freshness.Applied(seen))).hasSize(i);
      }
    }
  }

  @Tag("slow")
  @Test
  void aSessionIsServedWithoutALeaderUntilTheReplicaIsTooOld() throws Exception {
    StoreDescriptor store = create(0, "alone");
    Freshness seen = new Freshness.Applied(append(0, "alone", "a", "one"));
    long partition = store.partitions().getFirst().partitionId();
    int leader = leaderOf(partition);
    int alone = (leader + 1) % 3;
    // A leader says with its heartbeats how much there is.
    await()
        .atMost(LONG)
        .until(
            () ->
                cluster
                    .host(alone)
                    .localReplicas()
                    .partition(partition)
                    .filter(follower -> follower.behindMillis() < 2_000)
                    .isPresent());
    // In this order nobody can elect the one that stays: it follows to the end.
    cluster.stop((leader + 2) % 3);
    assertThat(read(alone, "alone", "a", seen)).containsExactly("1=one");
    cluster.stop(leader);
    assertThat(isRefused(alone, Freshness.LINEARIZABLE)).isTrue();
    assertThat(isRefused(alone, seen)).isFalse();
    await().atMost(Duration.ofSeconds(10)).until(() -> isRefused(alone, seen));
  }

  private boolean isRefused(int node, Freshness freshness) throws Exception {
    return switch (route(node, "alone", "a").read(freshness).get(10, TimeUnit.SECONDS)) {
      case ReadOutcome.Ready(ReadView view) -> {
        view.close();
        yield false;
      }
      case ReadOutcome.Refused(Refusal refusal) -> refusal.reason() == Refusal.Reason.UNAVAILABLE;
    };
  }

  private int leaderOf(long partitionId) {
    String address =
        await()
            .atMost(LONG)
            .until(
                () ->
                    cluster.host(0).localReplicas().partition(partitionId).flatMap(Replica::leader),
                Optional::isPresent)
            .orElseThrow();
    for (int i = 0; i < cluster.size(); i++) {
      if (cluster.member(i).nodeId().equals(address)) {
        return i;
      }
    }
    throw new AssertionError("no member " + address);
  }

  private StoreDescriptor create(int node, String name, String... splitPoints) throws Exception {
    StoreDescriptor store =
        done(
            () ->
                cluster
                    .host(node)
                    .controller()
                    .createStore(HostFixture.creation(name, HostFixture.THREE, splitPoints)));
    for (int i = 0; i < cluster.size(); i++) {
      if (cluster.runs(i)) {
        assertThat(cluster.host(i).catalog().current().get(10, TimeUnit.SECONDS)).isTrue();
        assertThat(cluster.host(i).catalog().find(name)).contains(store);
      }
    }
    return store;
  }

  /**
   * The log index. Retries refusals, as clients do; an unknown outcome must not happen in these
   * tests.
   */
  private long append(int node, String store, String timeline, String value) throws Exception {
    Partition partition = route(node, store, timeline);
    AtomicLong position = new AtomicLong();
    await()
        .atMost(LONG)
        .pollDelay(Duration.ZERO)
        .until(
            () -> {
              WriteOutcome<AppendResult> outcome =
                  partition
                      .write(HostFixture.append(timeline, "", value))
                      .get(30, TimeUnit.SECONDS);
              assertThat(outcome).isNotInstanceOf(WriteOutcome.Unknown.class);
              if (outcome instanceof WriteOutcome.Applied<AppendResult> applied) {
                position.set(applied.position());
              }
              return outcome instanceof WriteOutcome.Applied;
            });
    return position.get();
  }

  private Partition route(int node, String store, String timeline) {
    Catalog catalog = cluster.host(node).catalog();
    return cluster
        .host(node)
        .router()
        .route(catalog.find(store).orElseThrow(), HostFixture.bytes(timeline))
        .orElseThrow();
  }

  private List<String> read(int node, String store, String timeline) throws Exception {
    return read(node, store, timeline, Freshness.LINEARIZABLE);
  }

  private List<String> read(int node, String store, String timeline, Freshness freshness)
      throws Exception {
    ReadOutcome.Ready ready =
        (ReadOutcome.Ready)
            await()
                .atMost(LONG)
                .pollDelay(Duration.ZERO)
                .until(
                    () -> route(node, store, timeline).read(freshness).get(30, TimeUnit.SECONDS),
                    ReadOutcome.Ready.class::isInstance);
    List<String> rows = new ArrayList<>();
    try (ReadView view = ready.view();
        RowCursor row =
            view.scan(
                HostFixture.bytes(timeline), Long.MIN_VALUE, Long.MAX_VALUE, Direction.FORWARD)) {
      while (row.next()) {
        rows.add(row.sequenceId() + "=" + new String(row.value(), StandardCharsets.UTF_8));
      }
    }
    return rows;
  }
}
