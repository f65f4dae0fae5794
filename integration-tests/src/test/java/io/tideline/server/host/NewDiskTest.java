package io.tideline.server.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.manager.PartitionMembers;
import io.tideline.proto.internal.v1.BeginSplit;
import io.tideline.server.catalog.Changed;
import io.tideline.server.replica.PartitionStatus.Role;
import io.tideline.server.replica.Replica;
import io.tideline.server.replica.WriteOutcome;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One of five nodes comes back with an empty disk, while balance is off. */
@Tag("long")
class NewDiskTest {

  private static final Duration LONG = Duration.ofSeconds(60);

  // Node 0 runs all the time.
  private static final int WIPED = 1;
  private static final int DOWN = 2;

  @TempDir Path directory;
  private ClusterFixture cluster;
  private WrittenRows rows;
  private long partition;

  @BeforeEach
  void start() throws Exception {
    cluster = new ClusterFixture(directory, 5, new RealFileSystem());
    rows = new WrittenRows(cluster);
    change(() -> cluster.host(0).controller().balance(false));
    await().atMost(LONG).until(() -> !cluster.host(0).catalog().image().diskOf("n2").isEmpty());
  }

  @AfterEach
  void stop() {
    cluster.close();
    assertThat(cluster.fatal).isEmpty();
  }

  @Test
  void itsCopyVotesAsANewMemberWhileAnotherNodeIsDownAndItsOldDiskIsRefused() throws Exception {
    partition = rows.create(HostFixture.DENSE.toBuilder().setReplicas(5).build());
    // Twice, so that the log has nothing from before, and a new member needs the files.
    for (int round = 0; round < 2; round++) {
      rows.write(0, "a", "z");
      for (int node = 0; node < cluster.size(); node++) {
        replica(node, partition).flushAndCutLog().get(30, TimeUnit.SECONDS);
      }
    }
    cluster.stop(DOWN);
    cluster.stop(WIPED);
    Path old = Files.move(cluster.data(WIPED), directory.resolve("old"));
    String oldId = cluster.dataIds.remove(WIPED);
    rows.write(0, "a");

    cluster.start(WIPED);
    awaitVote(WIPED, partition);
    awaitVote(WIPED, 0);
    assertThat(members().incarnation("n2")).isGreaterThan(PartitionMembers.FIRST_INCARNATION);
    await().atMost(LONG).until(() -> members().renewing().isEmpty());
    cluster.stop(3);
    rows.write(WIPED, "a", "z");
    rows.assertAllThere(WIPED);

    // Only the catalog remembers the newer disk then.
    cluster.close();
    cluster.wipe(WIPED);
    Files.move(old, cluster.data(WIPED));
    cluster.dataIds.put(WIPED, oldId);
    assertThatThrownBy(cluster::startAll).hasMessageContaining("has run on another disk since");
    cluster.stop(WIPED);
    rows.write(DOWN, "a");
    rows.assertAllThere(DOWN);
  }

  /** The lost member needs a snapshot, too, and would turn each one down. */
  @Test
  void theLostMemberDoesNotKeepSnapshotsFromTheNewOne() throws Exception {
    for (String node : List.of("n4", "n5")) {
      change(() -> cluster.host(0).controller().drain(node, true));
    }
    Map<Long, WrittenRows> stores = new HashMap<>();
    for (int i = 0; i < 8; i++) {
      WrittenRows store = new WrittenRows(cluster, "s" + i);
      stores.put(store.create(), store);
    }
    cluster.stop(WIPED);
    cluster.wipe(WIPED);
    for (int round = 0; round < 3; round++) {
      for (Map.Entry<Long, WrittenRows> store : stores.entrySet()) {
        store.getValue().write(0, "a");
        for (int node : List.of(0, 2)) {
          replica(node, store.getKey()).flushAndCutLog().get(30, TimeUnit.SECONDS);
        }
      }
    }

    cluster.start(WIPED);
    for (Map.Entry<Long, WrittenRows> store : stores.entrySet()) {
      awaitVote(WIPED, store.getKey());
      store.getValue().assertAllThere(WIPED);
    }
  }

  /** It has promised nothing, and the only copy that is left needs its vote. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNodeThatMissedTheCreationOfAStoreElectsALeaderBesideALostDisk(boolean isSplit)
      throws Exception {
    for (String node : List.of("n4", "n5")) {
      change(() -> cluster.host(0).controller().drain(node, true));
    }
    await().atMost(LONG).until(() -> !cluster.host(0).catalog().image().diskOf("n3").isEmpty());
    cluster.stop(DOWN);
    partition = rows.create();
    rows.write(0, "a", "z");
    assertThat(members().nodes()).containsExactlyInAnyOrder("n1", "n2", "n3");
    if (isSplit) {
      BeginSplit split =
          BeginSplit.newBuilder()
              .setPartitionId(partition)
              .addSplitPoints(ByteString.copyFrom(HostFixture.bytes("m")))
              .build();
      partition =
          HostFixture.done(() -> cluster.host(0).controller().splitPartition(split))
              .partitions()
              .getFirst()
              .partitionId();
    }
    startOnNewDisk();
    await().atMost(LONG).until(() -> replica(0, partition).status().role() != Role.LEADER);

    cluster.start(DOWN);
    rows.write(0, "a");
    awaitVote(WIPED, partition);
    rows.assertAllThere(WIPED);
  }

  /** As long as the others are no majority, nothing comes of it. */
  @Test
  void aRestartKeepsTheNewNameAndASecondLossGivesAnother() throws Exception {
    wipeOneOfThreeWhileAnotherIsDown();
    int first = members().incarnation("n2");
    cluster.stop(WIPED);
    cluster.start(WIPED);
    assertThat(members().incarnation("n2")).isEqualTo(first);
    await().atMost(LONG).until(() -> replica(0, partition).status().role() != Role.LEADER);
    startOnNewDisk();
    assertThat(members().incarnation("n2")).isGreaterThan(first);
    assertThat(replica(WIPED, partition).voters()).as("it knows of no vote").isEmpty();

    cluster.start(DOWN);
    awaitVote(WIPED, partition);
    assertThat(replica(WIPED, partition).voters()).containsExactlyInAnyOrder("n1", "n2", "n3");
    cluster.stop(DOWN);
    rows.write(WIPED, "a");
    rows.assertAllThere(WIPED);
  }

  @Test
  void ifTheNodeIsLostBeforeItVotesItsOldMemberLeavesWithTheCopy() throws Exception {
    wipeOneOfThreeWhileAnotherIsDown();
    cluster.stop(WIPED);
    cluster.start(DOWN);
    rows.write(0, "a");
    change(() -> cluster.host(0).controller().drain("n4", false));
    change(() -> cluster.host(0).controller().drain("n5", false));
    await()
        .atMost(LONG)
        .until(this::members, members -> !members.isPlacedOn("n2") && members.move() == null);
    assertThat(members().renewing()).isEmpty();
    await()
        .atMost(LONG)
        .untilAsserted(
            () ->
                assertThat(replica(0, partition).voters())
                    .containsExactlyInAnyOrderElementsOf(members().nodes()));
    rows.write(0, "a");
    rows.assertAllThere(0);
  }

  private void wipeOneOfThreeWhileAnotherIsDown() throws Exception {
    // No copy is made elsewhere.
    for (String node : List.of("n4", "n5")) {
      change(() -> cluster.host(0).controller().drain(node, true));
    }
    partition = rows.create();
    rows.write(0, "a", "z");
    cluster.stop(DOWN);
    rows.write(0, "a");
    startOnNewDisk();
    assertThat(members().renewing()).containsExactly("n2");
  }

  private void startOnNewDisk() throws Exception {
    cluster.stop(WIPED);
    cluster.wipe(WIPED);
    cluster.start(WIPED);
    // It serves the catalog before it votes there.
    awaitVote(WIPED, 0);
  }

  private void awaitVote(int node, long id) {
    await()
        .atMost(LONG)
        .until(
            () -> replica(node, id).status().role(), Set.of(Role.FOLLOWER, Role.LEADER)::contains);
  }

  private static void change(Callable<CompletableFuture<WriteOutcome<Changed>>> change) {
    await().atMost(LONG).until(() -> change.call().get() instanceof WriteOutcome.Applied);
  }

  private Replica replica(int node, long id) {
    return cluster.host(node).localReplicas().partition(id).orElseThrow();
  }

  /** As the catalog has them now. */
  private PartitionMembers members() {
    await().atMost(LONG).until(() -> cluster.host(0).catalog().current().get());
    return rows.store(0).partition(partition).orElseThrow().members();
  }
}
