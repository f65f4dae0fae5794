package io.tideline.server.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.tideline.lsm.MemoryOnly;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.manager.CatalogImage;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.BeginMerge;
import io.tideline.proto.internal.v1.BeginSplit;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.Changed;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.controller.Controller;
import io.tideline.server.controller.MergeSteps;
import io.tideline.server.replica.Freshness;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.ReadOutcome;
import io.tideline.server.replica.WriteOutcome;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Neighbours are merged while they are written to; nothing acknowledged is lost or there twice. */
class MergeTest {

  private static final Duration LONG = Duration.ofSeconds(60);

  @TempDir Path directory;
  private ClusterFixture cluster;
  private WrittenRows rows;

  /** The two partitions of the store. */
  private long left;

  private long right;

  @BeforeEach
  void start() throws Exception {
    cluster = new ClusterFixture(directory, 3, new RealFileSystem()).manual();
    rows = new WrittenRows(cluster);
    long first = rows.create();
    rows.write(0, "a", "z");
    noteParts(split(0, first, "m"));
    awaitForgotten(first);
    cluster.awaitSettled();
  }

  @AfterEach
  void stop() {
    cluster.close();
    assertThat(cluster.fatal).isEmpty();
  }

  @Tag("slow")
  @Test
  void writersOfThreeNodesFindTheMergedPartitionByThemselves() throws Exception {
    long merged;
    try (var _ = rows.keepWriting("b", "n", "y")) {
      merged = merge(1);
      rows.write(2, "a", "z");
    }
    assertThat(partitions(1)).hasSize(1);
    for (int node = 0; node < 3; node++) {
      rows.assertAllThere(node);
    }
    awaitForgotten(left);
    awaitForgotten(right);

    try (var _ = rows.keepWriting("b", "n", "y")) {
      noteParts(split(2, merged, "f"));
      awaitForgotten(merged);
      merge(0);
    }
    for (int node = 0; node < 3; node++) {
      cluster.stop(node);
    }
    cluster.startAll();
    rows.write(0, "a", "m", "z");
    for (int node = 0; node < 3; node++) {
      rows.assertAllThere(node);
    }
  }

  /** The node that merges them stops after each step; whoever leads the catalog sees to it. */
  @Tag("long")
  @Test
  void aMergeThatIsLeftByItsNodeIsGivenUpOrCarriedOut() throws Exception {
    for (int sealed = 0; sealed <= 2; sealed++) {
      MergeSteps steps = MergeSteps.plan(cluster.host(sealed), both());
      seal(steps, sealed);
      cluster.stop(sealed);
      cluster.takeOverMerges(true);
      int asked = (sealed + 1) % 3;
      rows.write(asked, "a", "z");
      cluster.start(sealed);
      rows.write(sealed, "a", "z");
      rows.assertAllThere(sealed);
      awaitTwo(steps);
    }
    MergeSteps steps = MergeSteps.plan(cluster.host(0), both());
    seal(steps, 2);
    steps.end();
    cluster.stop(0);
    rows.write(1, "a", "z");
    assertThat(partitions(1)).hasSize(1);
    cluster.start(0);
    rows.write(0, "a", "z");
    rows.assertAllThere(0);
    awaitForgotten(left);
  }

  @Tag("slow")
  @Test
  void allNodesMayStopAfterAnyStep() throws Exception {
    for (int sealed = 0; sealed <= 2; sealed++) {
      MergeSteps begun = MergeSteps.plan(cluster.host(0), both());
      seal(begun, sealed);
      restartAll();
      cluster.takeOverMerges(true);
      rows.write(0, "a", "z");
      awaitTwo(begun);
    }
    MergeSteps steps = MergeSteps.plan(cluster.host(0), both());
    seal(steps, 2);
    steps.end();
    restartAll();
    rows.write(0, "a", "z");
    for (int node = 0; node < 3; node++) {
      rows.assertAllThere(node);
    }
    awaitForgotten(left);
  }

  /** It has the sealed partitions, or copies them from the others, which keep them for it. */
  @Tag("long")
  @Test
  void aNodeThatWasAwayOrHasLostItsDiskMakesTheMergedPartitionLater() throws Exception {
    for (boolean isWiped : new boolean[] {false, true}) {
      cutLogs();
      MergeSteps steps = mergeAsTheThirdNodeStops();
      rows.write(1, "a", "n", "z");
      if (isWiped) {
        cluster.wipe(2);
      }
      cluster.start(2);
      rows.assertAllThere(2);
      awaitForgotten(right);
      cluster.stop(0);
      rows.write(2, "a", "n", "z");
      cluster.start(0);
      long merged = partitions(1).getFirst().partitionId();
      assertThat(merged).isEqualTo(steps.id());
      noteParts(split(1, merged, "f"));
      awaitForgotten(merged);
    }
  }

  @Tag("long")
  @Test
  void withoutAllCopiesNothingIsMergedAndWritersGoOn() throws Exception {
    cluster.stop(2);
    cluster.awaitSettled();
    WriteOutcome<Changed> outcome =
        cluster.host(0).controller().mergePartitions(both()).get(10, TimeUnit.SECONDS);
    assertThat(outcome).isInstanceOf(WriteOutcome.Refused.class);
    assertThat(((WriteOutcome.Refused<Changed>) outcome).refusal().detail()).contains("n3");
    rows.write(0, "a", "z");

    // One that stops later is noticed when it should say that it is sealed.
    MergeSteps steps = MergeSteps.plan(cluster.host(0), both());
    seal(steps, 2);
    assertThat(append(0, "a")).isInstanceOf(WriteOutcome.Refused.class);
    cluster.takeOverMerges(true);
    rows.write(0, "a", "z");
    awaitTheyStay();
    assertThat(steps.seal(left)).as("it comes late").isInstanceOf(CommandResult.NotSealed.class);
    rows.write(1, "a", "z");

    cluster.start(2);
    rows.assertAllThere(2);
    merge(2);
    rows.write(2, "a", "z");
  }

  /** Else both would be kept from splits and moves for as long as the node is full. */
  @Tag("long")
  @Test
  void aMergeIsGivenUpIfTheNodeOfTheOtherCopyHasTooManyPartitions() throws Exception {
    Catalog catalog = cluster.host(0).catalog();
    StoreDescriptor apart =
        HostFixture.done(
            () ->
                cluster
                    .host(0)
                    .controller()
                    .createStore(HostFixture.creation("apart", HostFixture.DENSE, "m")));
    PartitionDescriptor staying = apart.partitions().getFirst();
    String full = staying.replicas().getFirst();
    int room = CatalogImage.NODE_PARTITIONS_MAX - catalog.image().on(full).size();
    for (int half = 0; half < 2; half++) {
      String[] points =
          IntStream.range(1, (room + half) / 2).mapToObj("%04d"::formatted).toArray(String[]::new);
      MergeSteps.createDropped(
          cluster.host(0),
          HostFixture.creation("gone" + half, HostFixture.DENSE, points).toBuilder()
              .addNodes(full)
              .build());
    }
    var _ =
        MergeSteps.plan(
            cluster.host(0),
            BeginMerge.newBuilder()
                .setLeftPartitionId(staying.partitionId())
                .setRightPartitionId(apart.partitions().getLast().partitionId())
                .build());
    await()
        .atMost(LONG)
        .until(
            () ->
                catalog.find("apart").orElseThrow().partitions().stream()
                    .allMatch(partition -> partition.merge() == null));
  }

  /** The log of a sealed partition does not tell that it was merged. */
  @Tag("slow")
  @Test
  void aSealedPartitionIsReadUntilTheMergeIsDecidedAndNeverAfter() throws Exception {
    List<Partition> before = new ArrayList<>();
    for (int node = 0; node < 3; node++) {
      before.add(cluster.host(node).router().route(partitions(node).getFirst()).orElseThrow());
    }
    MergeSteps steps = MergeSteps.plan(cluster.host(0), both());
    seal(steps, 2);
    for (Partition partition : before) {
      for (Freshness freshness : List.of(Freshness.LINEARIZABLE, new Freshness.Applied(0))) {
        // A follower may not have heard from its leader yet.
        await().atMost(LONG).pollDelay(Duration.ZERO).until(() -> isReadable(partition, freshness));
      }
    }
    steps.end();
    for (Partition partition : before) {
      assertThat(isReadable(partition, Freshness.LINEARIZABLE)).isFalse();
      assertThat(isReadable(partition, new Freshness.Applied(0))).isFalse();
    }
    for (int node = 0; node < 3; node++) {
      rows.assertAllThere(node);
    }
  }

  private static boolean isReadable(Partition partition, Freshness freshness) throws Exception {
    ReadOutcome outcome;
    try {
      // As the services do. A view that is not closed then fails the stop of the cluster.
      outcome = new MemoryOnly().call(() -> partition.read(freshness).resultNow());
    } catch (MemoryOnly.Miss wouldWait) {
      outcome = partition.read(freshness).get(10, TimeUnit.SECONDS);
    }
    if (outcome instanceof ReadOutcome.Ready(var view)) {
      view.close();
      return true;
    }
    return false;
  }

  private WriteOutcome<AppendResult> append(int node, String timeline) throws Exception {
    return cluster
        .host(node)
        .router()
        .route(rows.store(node), HostFixture.bytes(timeline))
        .orElseThrow()
        .write(HostFixture.append(timeline, "", "refused"))
        .get(10, TimeUnit.SECONDS);
  }

  private MergeSteps mergeAsTheThirdNodeStops() throws Exception {
    MergeSteps steps = MergeSteps.plan(cluster.host(0), both());
    seal(steps, 2);
    await().atMost(LONG).until(() -> isSealed(2, left) && isSealed(2, right));
    cluster.stop(2);
    steps.end();
    assertThat(partitions(0)).hasSize(1);
    return steps;
  }

  private void seal(MergeSteps steps, int count) throws Exception {
    for (long partition : List.of(left, right).subList(0, count)) {
      assertThat(steps.seal(partition)).isEqualTo(CommandResult.Done.INSTANCE);
    }
  }

  /** Whether a node's copy has applied the seal, which moves its files no further. */
  private boolean isSealed(int node, long partitionId) {
    return cluster.host(node).localReplicas().partition(partitionId).orElseThrow()
            instanceof PartitionReplica replica
        && replica.seal().isInForce();
  }

  /** Twice, so that the log has nothing from before. */
  private void cutLogs() throws Exception {
    for (int round = 0; round < 2; round++) {
      rows.write(0, "a", "z");
      for (int node = 0; node < 3; node++) {
        for (long partition : List.of(left, right)) {
          cluster
              .host(node)
              .localReplicas()
              .partition(partition)
              .orElseThrow()
              .flushAndCutLog()
              .get(30, TimeUnit.SECONDS);
        }
      }
    }
  }

  /**
   * Returns when there are two partitions again, and another merge may be begun. The one before was
   * given up if a copy did not answer, or is catching up.
   */
  private void awaitTwo(MergeSteps begun) throws Exception {
    await().atMost(LONG).until(() -> partitions(0).stream().allMatch(p -> p.merge() == null));
    cluster.takeOverMerges(false);
    if (partitions(0).size() == 1) {
      awaitForgotten(left);
      noteParts(split(0, begun.id(), "m"));
      awaitForgotten(begun.id());
    }
  }

  private void restartAll() throws Exception {
    for (int node = 0; node < 3; node++) {
      cluster.stop(node);
    }
    cluster.startAll();
  }

  /** Returns when a merge was given up, and another one may be begun. */
  private void awaitTheyStay() {
    int asked = cluster.runs(0) ? 0 : 1;
    await()
        .atMost(LONG)
        .untilAsserted(
            () ->
                assertThat(partitions(asked))
                    .hasSize(2)
                    .allMatch(partition -> partition.merge() == null));
  }

  private void noteParts(StoreDescriptor store) {
    left = store.partitions().getFirst().partitionId();
    right = store.partitions().getLast().partitionId();
  }

  /** Returns the id of the partition that has taken the place of the two. */
  private long merge(int node) throws Exception {
    Controller controller = cluster.host(node).controller();
    // An attempt whose outcome is unknown may leave its merge behind.
    cluster.takeOverMerges(true);
    // Refused while a copy is catching up.
    WriteOutcome<Changed> outcome =
        await()
            .atMost(LONG)
            .until(
                () -> controller.mergePartitions(both()).get(1, TimeUnit.MINUTES),
                WriteOutcome.Applied.class::isInstance);
    StoreDescriptor store = HostFixture.done(CompletableFuture.completedFuture(outcome));
    assertThat(store.partitions()).hasSize(1);
    return store.partitions().getFirst().partitionId();
  }

  private BeginMerge both() {
    return BeginMerge.newBuilder().setLeftPartitionId(left).setRightPartitionId(right).build();
  }

  private List<PartitionDescriptor> partitions(int node) {
    return List.copyOf(rows.store(node).partitions());
  }

  private StoreDescriptor split(int node, long partitionId, String point) throws Exception {
    BeginSplit split =
        BeginSplit.newBuilder()
            .setPartitionId(partitionId)
            .addSplitPoints(ByteString.copyFromUtf8(point))
            .build();
    return HostFixture.done(() -> cluster.host(node).controller().splitPartition(split));
  }

  /** Nothing of a partition that others have taken the place of is left on any disk. */
  private void awaitForgotten(long partitionId) {
    await()
        .atMost(LONG)
        .untilAsserted(
            () -> {
              for (int node = 0; node < 3; node++) {
                assertThat(cluster.host(node).catalog().image().storeOf(partitionId)).isEmpty();
                assertThat(cluster.host(node).localReplicas().partition(partitionId)).isEmpty();
                Path files =
                    cluster.data(node).resolve("partitions").resolve(Long.toString(partitionId));
                assertThat(Files.exists(files)).isFalse();
              }
            });
  }
}
