package io.tideline.server.service.tail;

import static io.tideline.server.node.TestNode.message;
import static io.tideline.server.node.TestNode.timeline;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.testing.GatedFileSystem;
import io.tideline.proto.v1.BatchAppendItem;
import io.tideline.proto.v1.BatchAppendRequest;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.DropStoreRequest;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.MergePartitionsRequest;
import io.tideline.proto.v1.MoveReplicaRequest;
import io.tideline.proto.v1.PartitionDescriptor;
import io.tideline.proto.v1.PartitionStatus;
import io.tideline.proto.v1.RecallRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.proto.v1.SplitPartitionResponse;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.SyncPosition;
import io.tideline.proto.v1.SyncResult;
import io.tideline.proto.v1.TailHeartbeat;
import io.tideline.proto.v1.TailRequest;
import io.tideline.proto.v1.TailResponse;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.proto.v1.TrimRequest;
import io.tideline.server.Transient;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.Refusals;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tail through real gRPC on real nodes. */
final class TailEndToEndTest {

  private static final Duration LONG = Duration.ofSeconds(60);

  /** Long before a tail without news looks by itself. */
  private static final Duration SOON = Duration.ofSeconds(15);

  private static final StoreOptions ONE_COPY =
      StoreOptions.newBuilder()
          .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
          .setReplicas(1)
          .build();

  @TempDir private Path directory;

  @Test
  void historyComesFirstThenAHeartbeatThenWhatIsWritten() throws Exception {
    try (TestNode node = TestNode.start(directory)) {
      node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE, "m");
      appendAtOnce(node, "a", 250);
      try (Reader reader = Reader.of(node, "im", Map.of("a", 20L, "z", 0L))) {
        await().atMost(LONG).until(() -> reader.ids("a").size() == 230);
        await().atMost(LONG).until(() -> !reader.heartbeats.isEmpty());
        assertThat(reader.heartbeats.getFirst().getCoveragesList())
            .extracting(coverage -> coverage.getLastSequenceId())
            .containsExactlyInAnyOrder(250L, 0L);
        node.append("im", "z", "first");
        node.append("im", "a", "more");
        await().atMost(LONG).until(() -> reader.ids("a").size() == 231);
        await().atMost(LONG).until(() -> reader.ids("z").equals(List.of(1L)));
        assertThat(reader.ids("a").getFirst()).isEqualTo(21);
        reader.assertDense();
      }
    }
  }

  @Test
  void concurrentWritersGiveEachTailEveryIdOnceAndInOrder() throws Exception {
    int perWriter = 150;
    try (TestNode node = TestNode.start(directory);
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE, "m");
      List<Reader> readers = new ArrayList<>();
      List<Future<?>> writers = new ArrayList<>();
      for (int w = 0; w < 4; w++) {
        writers.add(
            threads.submit(
                () -> {
                  for (int i = 0; i < perWriter; i++) {
                    node.append("im", i % 2 == 0 ? "a" : "z", "text");
                  }
                }));
        readers.add(Reader.of(node, "im", Map.of("a", 0L, "z", 0L)));
      }
      for (Future<?> writer : writers) {
        writer.get(60, TimeUnit.SECONDS);
      }
      for (Reader reader : readers) {
        await().atMost(LONG).until(() -> reader.ids("a").size() == 2 * perWriter);
        await().atMost(LONG).until(() -> reader.ids("z").size() == 2 * perWriter);
        reader.assertDense();
        reader.close();
      }
    }
  }

  /** Though each of its entries is newer. */
  @Test
  void aTimelineWithOneEntryDoesNotWaitForTheBacklogOfAnother() throws Exception {
    try (TestNode node = TestNode.start(directory)) {
      node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
      node.append("im", "friend", "hello");
      appendAtOnce(node, "busy", 350);
      try (Reader reader = Reader.of(node, "im", Map.of("busy", 0L, "friend", 0L))) {
        await().atMost(LONG).until(() -> reader.ids("busy").size() == 350);
        await().atMost(LONG).until(() -> reader.ids("friend").size() == 1);
        assertThat(reader.results.get(1).getTimeline()).isEqualTo(timeline("friend"));
        reader.assertDense();
      }
    }
  }

  @Tag("slow")
  @Test
  void aReaderThatTakesNothingMissesNothingWhenItGoesOn() throws Exception {
    String text = "x".repeat(50_000);
    try (TestNode node = TestNode.start(directory)) {
      node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
      try (Reader reader = Reader.paused(node, "im", Map.of("a", 0L))) {
        for (int i = 0; i < 200; i++) {
          node.append("im", "a", text);
        }
        reader.take(Integer.MAX_VALUE);
        await().atMost(LONG).until(() -> reader.ids("a").size() == 200);
        reader.assertDense();
      }
    }
  }

  /** On nodes with a copy, and on one without. */
  @Tag("slow")
  @Test
  void tailsGoOnWhenTheirPartitionsAreSplitAndMerged() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 4).manual()) {
      TestNode node = cluster.node(0);
      node.createStore(
          "im",
          StoreOptions.newBuilder()
              .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
              .setReplicas(3)
              .build());

      List<Reader> readers = new ArrayList<>();
      for (int i = 0; i < 4; i++) {
        readers.add(Reader.of(cluster.node(i), "im", Map.of("a", 0L, "z", 0L)));
      }
      awaitNews(cluster, readers, 1);
      SplitPartitionResponse parts =
          node.admin()
              .splitPartition(
                  SplitPartitionRequest.newBuilder()
                      .setPartitionId(1)
                      .setSplitPoint(timeline("m"))
                      .build());
      awaitNews(cluster, readers, 2);
      MergePartitionsRequest both =
          MergePartitionsRequest.newBuilder()
              .setLeftPartitionId(parts.getLeft().getPartitionId())
              .setRightPartitionId(parts.getRight().getPartitionId())
              .build();
      await()
          .atMost(LONG)
          .ignoreExceptionsMatching(Transient.RESHAPING)
          .until(() -> node.admin().mergePartitions(both).hasMerged());
      awaitNews(cluster, readers, 3);
      for (Reader reader : readers) {
        reader.assertDense();
        assertThat(reader.ended).hasNullValue();
        reader.close();
      }
    }
  }

  /** Soon, not when a tail looks by itself. */
  private static void awaitNews(TestCluster cluster, List<Reader> readers, int count) {
    for (String name : List.of("a", "z")) {
      assertThat(
              cluster
                  .node(count % cluster.nodes().size())
                  .appendDespite(Transient.FAILOVER, "im", name, "news"))
          .isEqualTo(count);
    }
    for (Reader reader : readers) {
      for (String name : List.of("a", "z")) {
        await()
            .atMost(SOON)
            .untilAsserted(
                () ->
                    assertThat(reader.ids(name))
                        .as("%s of %d, %s", name, readers.indexOf(reader), reader.ended)
                        .hasSize(count));
      }
    }
  }

  /** A heartbeat is due every second, and a tail without news is not read for a minute. */
  @Test
  void aTailEndsWhenItsStoreIsDropped() throws Exception {
    try (TestNode node = TestNode.start(directory)) {
      node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
      Iterator<TailResponse> events =
          node.timelines()
              .tail(Reader.request("im", Map.of("a", 0L)).setHeartbeatIntervalMs(1_000).build());
      assertThat(events.next().hasHeartbeat()).isTrue();
      var _ = node.stores().dropStore(DropStoreRequest.newBuilder().setName("im").build());
      long dropped = System.currentTimeMillis();

      // One may have been on its way.
      assertThatThrownBy(
              () -> {
                int later = 0;
                while (later < 2) {
                  later += events.next().getHeartbeat().getTimeMs() > dropped ? 1 : 0;
                }
              })
          .isInstanceOfSatisfying(
              StatusRuntimeException.class,
              ended ->
                  assertThat(Refusals.detail(ended).getReason())
                      .isEqualTo(ErrorReason.ERROR_REASON_STORE_NOT_FOUND));
    }
  }

  /** Its ids mean something else there. */
  @Test
  void aTailDoesNotGoOnInAnotherStoreOfTheSameName() throws Exception {
    ManagedChannel channel = null;
    try (TestNode node =
        TestNode.start(
            TestNode.config(directory).with("store.drop_grace_ms=0"), InstantSource.system())) {
      node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
      for (int i = 0; i < 4; i++) {
        node.append("im", "a", "x".repeat(60_000));
      }
      channel = narrow(node);
      try (Reader reader = Reader.paused(channel, "im", Map.of("a", 0L))) {
        // The reader takes nothing, so the tail asks for nothing either.
        await().atMost(LONG).during(Duration.ofMillis(500)).until(() -> untaken(node) > 0);
        var _ = node.stores().dropStore(DropStoreRequest.newBuilder().setName("im").build());
        await()
            .atMost(LONG)
            .ignoreExceptionsMatching(
                Transient.reasons(
                    ErrorReason
                        .ERROR_REASON_STORE_ALREADY_EXISTS)) // It has its name until its data is
            // deleted.
            .until(
                () -> {
                  node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
                  return true;
                });
        for (int i = 0; i < 10; i++) {
          node.append("im", "a", "another store's");
        }
        reader.take(Integer.MAX_VALUE);
        await()
            .atMost(LONG)
            .until(() -> reader.ended.get() != null || reader.ids("a").contains(10L));
        assertThat(reader.ended.get())
            .isInstanceOfSatisfying(
                StatusRuntimeException.class,
                ended ->
                    assertThat(Refusals.detail(ended).getReason())
                        .isEqualTo(ErrorReason.ERROR_REASON_STORE_NOT_FOUND));
      }
    } finally {
      if (channel != null) {
        channel.shutdownNow();
      }
    }
  }

  /** Their processes hang, say; each has taken what fits into its window. */
  @Tag("slow")
  @Test
  void whatIsSentAndNotTakenIsBounded() throws Exception {
    int entries = 4;
    ManagedChannel channel = null;
    try (TestNode node = TestNode.start(directory)) {
      node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
      for (int i = 0; i < entries; i++) {
        node.append("im", "a", "x".repeat(60_000));
      }
      channel = narrow(node);
      List<Reader> readers = new ArrayList<>();
      for (int i = 0; i < 150; i++) {
        readers.add(Reader.paused(channel, "im", Map.of("a", 0L)));
      }
      // A quarter of the network's 32 MiB; those that send at the same moment may exceed it.
      await().atMost(LONG).until(() -> untaken(node) >= 8 << 20);
      assertThat(untaken(node)).isLessThan(10 << 20);
      readers.forEach(reader -> reader.take(Integer.MAX_VALUE));
      await()
          .atMost(LONG)
          .until(() -> readers.stream().allMatch(r -> r.ids("a").size() == entries));
      readers.forEach(Reader::assertDense);
      readers.forEach(Reader::close);
      await().atMost(LONG).until(() -> node.metrics().contains("tideline_tails 0.0"));
      assertThat(untaken(node)).isZero();
    } finally {
      if (channel != null) {
        channel.shutdownNow();
      }
    }
  }

  private static void appendAtOnce(TestNode node, String name, int count) {
    BatchAppendItem item =
        BatchAppendItem.newBuilder()
            .setTimeline(timeline(name))
            .setMessage(message("text"))
            .build();
    BatchAppendRequest batch =
        BatchAppendRequest.newBuilder()
            .setStore("im")
            .addAllItems(Collections.nCopies(count, item))
            .build();
    assertThat(node.timelines().batchAppend(batch).getResults(count - 1).getOk().getSequenceId())
        .isEqualTo(count);
  }

  /** Its readers leave on the node what is more than an entry or two. */
  private static ManagedChannel narrow(TestNode node) {
    return NettyChannelBuilder.forTarget(node.server().info().address().grpcAddress())
        .usePlaintext()
        .flowControlWindow(65_535)
        .build();
  }

  private static long untaken(TestNode node) throws Exception {
    return node.metrics()
        .lines()
        .filter(line -> line.startsWith("tideline_tails_untaken_bytes "))
        .mapToLong(line -> (long) Double.parseDouble(line.substring(line.indexOf(' '))))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void trimsAndChangesAreTold() throws Exception {
    try (TestNode node = TestNode.start(directory)) {
      node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
      for (int i = 0; i < 10; i++) {
        node.append("im", "a", "text");
      }
      var _ =
          node.timelines()
              .trim(
                  TrimRequest.newBuilder()
                      .setStore("im")
                      .setTimeline(timeline("a"))
                      .setThroughSequenceId(4)
                      .build());
      try (Reader reader = Reader.of(node, "im", Map.of("a", 1L))) {
        await().atMost(LONG).until(() -> reader.ids("a").size() == 6);
        assertThat(reader.results.getFirst().getCoverage().getStatus())
            .isEqualTo(CoverageStatus.COVERAGE_STATUS_TRIMMED);
        assertThat(reader.results.getFirst().getCoverage().getFirstRetainedSequenceId())
            .isEqualTo(5);
        var _ =
            node.timelines()
                .recall(
                    RecallRequest.newBuilder()
                        .setStore("im")
                        .setTimeline(timeline("a"))
                        .setSequenceId(7)
                        .setAnnounce(true)
                        .build());
        await().atMost(LONG).until(() -> reader.ids("a").size() == 7);
        Entry change = reader.results.getLast().getEntries(0);
        assertThat(change.getKind()).isEqualTo(EntryKind.ENTRY_KIND_CHANGE);
        assertThat(change.getTargetSequenceId()).isEqualTo(7);
      }
    }
  }

  @Tag("slow")
  @Test
  void heartbeatsComeWhileNothingElseDoes() throws Exception {
    try (TestNode node = TestNode.start(directory)) {
      node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
      node.append("im", "a", "text");
      Iterator<TailResponse> tail =
          node.timelines()
              .tail(Reader.request("im", Map.of("a", 1L)).setHeartbeatIntervalMs(1_000).build());
      for (int i = 0; i < 3; i++) {
        TailHeartbeat heartbeat = tail.next().getHeartbeat();
        assertThat(heartbeat.getTimeMs()).isPositive();
        assertThat(heartbeat.getCoverages(0).getLastSequenceId()).isEqualTo(1);
        assertThat(heartbeat.getCoverages(0).getNextSequenceId()).isEqualTo(2);
      }
    }
  }

  @Test
  void aNodeThatStopsEndsItsTailsWithAWordThatMayBeRetried() throws Exception {
    Reader reader;
    try (TestNode node = TestNode.start(directory)) {
      node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
      reader = Reader.of(node, "im", Map.of("a", 0L));
      await().atMost(LONG).until(() -> !reader.heartbeats.isEmpty());
      node.server().stop();
    }
    await().atMost(LONG).until(() -> reader.ended.get() != null);
    assertThatThrownBy(
            () -> {
              throw reader.ended.get();
            })
        .isInstanceOf(StatusRuntimeException.class)
        .hasMessageContaining("UNAVAILABLE");
  }

  /** Each partition has one copy: most of what a node tails is elsewhere. */
  @Tag("slow")
  @Test
  void everyNodeTailsWhatOthersHave() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3)) {
      cluster.node(0).createStore("spread", ONE_COPY, "h", "p");
      Map<String, Long> all = Map.of("a", 0L, "h", 0L, "p", 0L);
      List<Reader> readers = new ArrayList<>();
      for (TestNode node : cluster.nodes()) {
        readers.add(Reader.of(node, "spread", all));
      }
      for (int i = 0; i < 20; i++) {
        for (String name : all.keySet()) {
          cluster.node(i % 3).append("spread", name, "text");
        }
      }
      for (Reader reader : readers) {
        for (String name : all.keySet()) {
          await().atMost(LONG).until(() -> reader.ids(name).size() == 20);
        }
        reader.assertDense();
        reader.close();
      }
    }
  }

  /** Together the tails name more partitions of another node than fit calls on a connection. */
  @Tag("slow")
  @Test
  void tailsOfWhatOthersHaveLeaveRoomForOtherCalls() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3)) {
      TestNode node = cluster.node(0);
      List<String> names = createSpread(node);
      List<Reader> readers = new ArrayList<>();
      for (int i = 0; i < 40; i++) {
        readers.add(Reader.of(node, "spread", fromTheStart(names)));
      }
      await().atMost(LONG).until(() -> readers.stream().noneMatch(r -> r.heartbeats.isEmpty()));
      for (String name : names) {
        assertThat(node.append("spread", name, "text")).isEqualTo(1);
      }
      await()
          .atMost(LONG)
          .until(() -> readers.stream().allMatch(r -> r.ids.size() == names.size()));
      readers.forEach(Reader::close);
    }
  }

  /**
   * A node with the only copy of some partitions goes, is missed by nobody else, and comes back.
   */
  @Tag("slow")
  @Test
  void whatIsAwayKeepsNothingElseFromTheReaderAndComesByItself() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3).manual()) {
      TestNode node = cluster.node(0);
      List<String> names = createSpread(node);
      for (String name : names) {
        assertThat(node.append("spread", name, "text")).isEqualTo(1);
      }
      List<String> away =
          names.stream()
              .filter(
                  name ->
                      cluster.node(2).partitions("spread").stream()
                          .anyMatch(status -> beginsWith(status, name)))
              .toList();
      assertThat(away).isNotEmpty().hasSizeLessThan(names.size());
      try (Reader before = Reader.of(node, "spread", fromTheStart(names))) {
        await().atMost(LONG).until(() -> before.ids.size() == names.size());
        cluster.stop(2);
        try (Reader meanwhile = Reader.of(node, "spread", fromTheStart(names))) {
          for (String name : names) {
            if (!away.contains(name)) {
              assertThat(node.append("spread", name, "news")).isEqualTo(2);
              await().atMost(LONG).until(() -> before.ids(name).equals(List.of(1L, 2L)));
              await().atMost(LONG).until(() -> meanwhile.ids(name).equals(List.of(1L, 2L)));
            }
          }
          await().atMost(LONG).until(() -> !meanwhile.heartbeats.isEmpty());
          assertThat(meanwhile.heartbeats.getFirst().getCoveragesList())
              .filteredOn(c -> c.getStatus() == CoverageStatus.COVERAGE_STATUS_ERROR)
              .hasSameSizeAs(away);
          var _ = cluster.beginStart(2).get(60, TimeUnit.SECONDS);
          for (String name : away) {
            assertThat(node.appendDespite(Transient.FAILOVER, "spread", name, "")).isEqualTo(2);
            for (Reader reader : List.of(before, meanwhile)) {
              await().atMost(SOON).until(() -> reader.ids(name).containsAll(List.of(1L, 2L)));
              assertThat(reader.ended.get()).isNull();
              reader.assertDense();
            }
          }
        }
      }
    }
  }

  /** Nothing is new there, while its readers could have it from the others. */
  @Tag("long")
  @Test
  void aTailEndsOnANodeWhosePartitionStandsStillWhileOthersGoOn() throws Exception {
    List<GatedFileSystem> disks =
        IntStream.range(0, 3).mapToObj(i -> new GatedFileSystem(new RealFileSystem())).toList();
    try (TestCluster cluster =
        TestCluster.start(
            directory,
            3,
            i ->
                new TestCluster.Machine(
                    InstantSource.system(), MonotonicClock.SYSTEM, disks.get(i)),
            "reads.session_staleness_ms=1s")) {
      cluster.node(0).createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
      cluster.node(0).append("im", "a", "before");
      int follower =
          await()
              .atMost(LONG)
              .until(
                  () ->
                      IntStream.range(0, 3)
                          .filter(i -> isFollower(cluster.node(i).partitions("im").getFirst()))
                          .findFirst(),
                  OptionalInt::isPresent)
              .orElseThrow();
      try (Reader reader = Reader.of(cluster.node(follower), "im", Map.of("a", 0L));
          GatedFileSystem.Gate gate =
              disks.get(follower).holdNextForce(file -> file.toString().contains("/log/"))) {
        await().atMost(LONG).until(() -> !reader.heartbeats.isEmpty());
        cluster.node((follower + 1) % 3).append("im", "a", "news");
        await().atMost(LONG).until(gate::isHolding);
        await().atMost(LONG).until(() -> reader.ended.get() != null);
        assertThat(reader.ended.get())
            .isInstanceOfSatisfying(
                StatusRuntimeException.class,
                ended ->
                    assertThat(Refusals.detail(ended).getReason())
                        .isEqualTo(ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE));
      }
    }
  }

  /** There is no other copy whose news would show what this node misses. */
  @Tag("slow")
  @Test
  void aTailEndsWhereTheOnlyCopyOfItsPartitionWasMovedAway() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3).manual()) {
      TestNode node = cluster.node(0);

      node.createStore("im", ONE_COPY);
      int from = holder(node, "a");
      try (Reader reader = Reader.of(cluster.node(from), "im", Map.of("a", 0L))) {
        await().atMost(LONG).until(() -> !reader.heartbeats.isEmpty());
        move(node, "a", (from + 1) % 3);
        await().atMost(SOON).until(() -> reader.ended.get() != null);
        assertThat(reader.ended.get()).hasMessageContaining("moved away");
      }
    }
  }

  /** A tail of both, on a node that has neither, was opened before. */
  @Tag("slow")
  @Test
  void partsThatHaveNoNodeInCommonAreBothHeardElsewhere() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3).manual()) {
      TestNode node = cluster.node(0);

      node.createStore("im", ONE_COPY);
      int left = holder(node, "a");
      TestNode without = cluster.node((left + 1) % 3);
      try (Reader reader = Reader.of(without, "im", Map.of("a", 0L, "z", 0L))) {
        await().atMost(LONG).until(() -> !reader.heartbeats.isEmpty());
        var _ =
            node.admin()
                .splitPartition(
                    SplitPartitionRequest.newBuilder()
                        .setPartitionId(partition(node, "a").getPartitionId())
                        .setSplitPoint(timeline("m"))
                        .build());
        int count = 0;
        for (int to : new int[] {left + 2, left + 1}) { // The last one is the tail's own.
          move(node, "z", to % 3);
          for (int i = 0; i < 3; i++) {
            awaitNews(cluster, List.of(reader), ++count);
          }
        }
      }
    }
  }

  /** Moves the only copy of a timeline's partition; returns when it is there. */
  private static void move(TestNode asked, String name, int to) {
    MoveReplicaRequest move =
        MoveReplicaRequest.newBuilder()
            .setPartitionId(partition(asked, name).getPartitionId())
            .setFromNodeId("n" + (holder(asked, name) + 1))
            .setToNodeId("n" + (to + 1))
            .build();
    await() // Parts of a split that was not carried out yet stay where they are.
        .atMost(LONG)
        .ignoreExceptionsMatching(
            Transient.RESHAPING.or(Transient.reasons(ErrorReason.ERROR_REASON_PARTITION_NOT_FOUND)))
        .until(() -> asked.admin().moveReplica(move).hasPartition());
    await()
        .atMost(LONG)
        .until(() -> partition(asked, name).getReplicasCount() == 1 && holder(asked, name) == to);
  }

  /** Which node has the first copy of a timeline's partition. */
  private static int holder(TestNode asked, String name) {
    return Integer.parseInt(partition(asked, name).getReplicas(0).getNodeId().substring(1)) - 1;
  }

  /** One of the first two partitions of the store {@code im}. */
  private static PartitionDescriptor partition(TestNode asked, String name) {
    List<PartitionDescriptor> all =
        asked
            .stores()
            .describeStore(DescribeStoreRequest.newBuilder().setName("im").build())
            .getPartitionsList();
    return name.equals("a") ? all.getFirst() : all.getLast();
  }

  private static boolean isFollower(PartitionStatus status) {
    return status.getRole().equals("FOLLOWER");
  }

  private static boolean beginsWith(PartitionStatus status, String name) {
    ByteString start = status.getPartition().getStartKey();
    return name.equals("a") ? start.isEmpty() : start.toStringUtf8().contains(name);
  }

  /** A store of one copy in a dozen partitions, and the name of a timeline in each. */
  private static List<String> createSpread(TestNode node) {
    List<String> names = IntStream.range(0, 12).mapToObj(i -> "" + (char) ('a' + i)).toList();
    node.createStore("spread", ONE_COPY, names.subList(1, names.size()).toArray(String[]::new));
    return names;
  }

  private static Map<String, Long> fromTheStart(List<String> names) {
    return names.stream().collect(Collectors.toMap(name -> name, name -> 0L));
  }

  /** Takes a tail's messages, at once or when it is told to. */
  private static final class Reader implements AutoCloseable {
    final List<SyncResult> results = new CopyOnWriteArrayList<>();
    final List<TailHeartbeat> heartbeats = new CopyOnWriteArrayList<>();
    final AtomicReference<@Nullable Throwable> ended = new AtomicReference<>();
    private final Map<String, List<Long>> ids = new ConcurrentHashMap<>();
    private final Context.CancellableContext context = Context.current().withCancellation();
    private final AtomicReference<@Nullable ClientCallStreamObserver<TailRequest>> call =
        new AtomicReference<>();

    static Reader of(TestNode node, String store, Map<String, Long> positions) {
      Reader reader = paused(node, store, positions);
      reader.take(Integer.MAX_VALUE);
      return reader;
    }

    static Reader paused(TestNode node, String store, Map<String, Long> positions) {
      return paused(node.channel(), store, positions);
    }

    static Reader paused(Channel channel, String store, Map<String, Long> positions) {
      Reader reader = new Reader();
      reader.context.run(
          () ->
              TimelineServiceGrpc.newStub(channel)
                  .tail(request(store, positions).build(), reader.observer()));
      return reader;
    }

    static TailRequest.Builder request(String store, Map<String, Long> positions) {
      TailRequest.Builder request = TailRequest.newBuilder().setStore(store);
      positions.forEach(
          (name, after) ->
              request.addPositions(
                  SyncPosition.newBuilder().setTimeline(timeline(name)).setAfterSequenceId(after)));
      return request;
    }

    void take(int messages) {
      ClientCallStreamObserver<TailRequest> present = call.get();
      if (present == null) {
        throw new IllegalStateException("the call has not begun");
      }
      present.request(messages);
    }

    List<Long> ids(String name) {
      return ids.getOrDefault(name, List.of());
    }

    void assertDense() {
      ids.forEach(
          (name, given) -> {
            for (int i = 1; i < given.size(); i++) {
              assertThat(given.get(i)).as(name).isEqualTo(given.get(i - 1) + 1);
            }
          });
    }

    private ClientResponseObserver<TailRequest, TailResponse> observer() {
      return new ClientResponseObserver<>() {
        @Override
        public void beforeStart(ClientCallStreamObserver<TailRequest> stream) {
          stream.disableAutoRequestWithInitial(0);
          call.set(stream);
        }

        @Override
        public void onNext(TailResponse response) {
          switch (response.getEventCase()) {
            case ENTRIES -> {
              SyncResult result = response.getEntries();
              String name = result.getTimeline().getFields(0).getStringValue();
              List<Long> given = ids.computeIfAbsent(name, n -> new CopyOnWriteArrayList<>());
              result.getEntriesList().forEach(entry -> given.add(entry.getSequenceId()));
              results.add(result);
            }
            case HEARTBEAT -> heartbeats.add(response.getHeartbeat());
            case FELL_BEHIND, EVENT_NOT_SET -> throw new AssertionError(response);
          }
        }

        @Override
        public void onError(Throwable error) {
          ended.set(error);
        }

        @Override
        public void onCompleted() {
          ended.set(new AssertionError("a tail does not end by itself"));
        }
      };
    }

    @Override
    public void close() {
      context.cancel(null);
    }
  }
}
