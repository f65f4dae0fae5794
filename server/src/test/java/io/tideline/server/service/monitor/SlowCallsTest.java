package io.tideline.server.service.monitor;

import static io.tideline.server.node.TestNode.appending;
import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.service.multiplex.TestStream.append;
import static io.tideline.server.service.multiplex.TestStream.scan;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.testing.GatedFileSystem;
import io.tideline.proto.v1.EraseRequest;
import io.tideline.proto.v1.ErasureServiceGrpc;
import io.tideline.proto.v1.FlushPartitionsRequest;
import io.tideline.proto.v1.ListSlowCallsRequest;
import io.tideline.proto.v1.ListSlowCallsResponse;
import io.tideline.proto.v1.MultiplexReply;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SlowCall;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.multiplex.TestStream;
import io.tideline.server.slowlog.SlowLogWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node that takes every call for slow. */
@Tag("slow")
final class SlowCallsTest {

  private static final Duration LONG = Duration.ofSeconds(60);
  private static final GatedFileSystem DISK = new GatedFileSystem(new RealFileSystem());

  @TempDir private static Path directory;
  private static TestCluster cluster;
  private static TestNode node;

  @BeforeAll
  static void start() throws Exception {
    cluster =
        TestCluster.start(
            directory,
            1,
            _ -> new TestCluster.Machine(InstantSource.system(), MonotonicClock.SYSTEM, DISK),
            "slow_log.read_ms=0",
            "slow_log.write_ms=0");
    node = cluster.node(0);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static void create(String store) {
    node.createStore(store, SequenceMode.SEQUENCE_MODE_DENSE);
    node.append(store, "first", "secret content");
  }

  private static ListSlowCallsRequest.Builder of(String store) {
    return ListSlowCallsRequest.newBuilder().setStore(store);
  }

  private static ListSlowCallsResponse list(ListSlowCallsRequest.Builder request) {
    return node.admin().listSlowCalls(request.build());
  }

  private static SlowCall newest(String store, String timeline) {
    SlowCall call =
        list(of(store)).getCallsList().stream()
            .filter(one -> one.getTimeline().equals(timeline(timeline)))
            .findFirst()
            .orElseThrow();
    assertThat(
            call.getPhases().getAllFields().values().stream().mapToDouble(Double.class::cast).sum())
        .isCloseTo(call.getDurationMs(), within(0.01));
    return call;
  }

  private static GatedFileSystem.Gate holdTheLog() {
    return DISK.holdNextForce(_ -> Thread.currentThread().getName().startsWith("log-writer"));
  }

  /** Has a write run into its deadline behind a held sync, and returns how long that took. */
  private static double timeOut(TestStream stream, String store) {
    long start = System.nanoTime();
    assertThat(stream.call(append(store, "late", "m").toBuilder().setTimeoutMs(100).build()))
        .matches(MultiplexReply::hasError);
    return (System.nanoTime() - start) / 1e6;
  }

  @Test
  void heldSyncIsReplicationForItsWriteAndQueueForTheNext() throws Exception {
    create("held");
    double heldMillis;
    try (TestStream stream = TestStream.open(node.channel())) {
      Future<?> first;
      CompletableFuture<MultiplexReply> next;
      try (GatedFileSystem.Gate gate = holdTheLog()) {
        first =
            TimelineServiceGrpc.newFutureStub(node.channel()).append(appending("held", "a", "m"));
        await().atMost(LONG).until(gate::isHolding);
        next = stream.send(List.of(append("held", "b", "m"))).getFirst();
        assertThat(stream.call(scan("held", "first")).hasScan()).isTrue();
        heldMillis = timeOut(stream, "held");
      }
      first.get();
      next.get();
    }

    SlowCall first = newest("held", "a");
    assertThat(first.getMethod()).isEqualTo("TimelineService/Append");
    assertThat(first.getStatus()).isEqualTo("OK");
    assertThat(first.getPartitionId()).isPositive();
    assertThat(first.getRequestBytes()).isEqualTo(appending("held", "a", "m").getSerializedSize());
    assertThat(first.getPhases().getReplicationMs()).isGreaterThanOrEqualTo(heldMillis);
    assertThat(first.getPhases().getApplyMs()).isPositive();
    assertThat(newest("held", "b").getPhases().getQueueMs()).isGreaterThanOrEqualTo(heldMillis);
    assertThat(newest("held", "b").getPhases().getReplicationMs()).isPositive();
    assertThat(newest("held", "first").getRowsReturned()).isOne();
    assertThat(list(of("held").setMethod("append")).getCallsList())
        .anyMatch(
            call ->
                call.getStatus().equals("DEADLINE_EXCEEDED")
                    && call.getPhases().getReplicationMs() == 0);
  }

  @Test
  void onlyTheFirstReadOfATableGoesToTheDisk() {
    create("cold");
    for (int i = 0; i < 5; i++) {
      node.append("cold", "a", "m");
    }
    var _ = node.admin().flushPartitions(FlushPartitionsRequest.getDefaultInstance());
    ScanRequest scan = scan("cold", "a").getScan().toBuilder().setLimit(3).build();

    var _ = node.timelines().scan(scan);
    SlowCall cold = newest("cold", "a");
    var _ = node.timelines().scan(scan);
    SlowCall warm = newest("cold", "a");

    assertThat(cold.getBlocksRead()).isPositive();
    assertThat(cold.getPhases().getDiskMs()).isPositive();
    assertThat(cold.getRowsReturned()).isEqualTo(3);
    assertThat(cold.getRowsExamined()).isGreaterThan(3);
    assertThat(warm.getBlocksRead()).isZero();
    assertThat(warm.getPhases().getDiskMs()).isZero();
  }

  @Test
  void listIsFilteredOrderedAndCut() throws Exception {
    create("listed");
    node.scanned("listed", "first");
    node.scanned("listed", "first");

    assertThat(list(of("listed").setMethod("TimelineService/Scan")).getCallsList()).hasSize(2);
    assertThat(list(of("listed").setMethod("scan").setLimit(1)).getHasMore()).isTrue();
    assertThat(list(of("listed").setDurationMsMin(3_600_000)).getCallsList()).isEmpty();
    assertThat(list(of("listed").setTraceId("a".repeat(32))).getCallsList()).isEmpty();
    assertThat(list(of("").setMethod("CreateStore")).getCallsList()).isEmpty();
    assertThat(list(of("").setSlowestFirst(true)).getCallsList())
        .isSortedAccordingTo(Comparator.comparingDouble(SlowCall::getDurationMs).reversed());
    assertThat(node.metrics()).containsPattern("\ntideline_calls_slow_total [1-9]");
    assertThatThrownBy(() -> list(of("").setLimit(1_001))).hasMessageContaining("limit");
    assertThatThrownBy(() -> list(of("").setTraceId("x"))).hasMessageContaining("trace_id");
    assertThatThrownBy(() -> list(of("a b"))).hasMessageContaining("INVALID_ARGUMENT");
    assertThatThrownBy(() -> list(of("").setDurationMsMin(-1)))
        .hasMessageContaining("duration_ms_min");
  }

  @Test
  void erasedTimelineLeavesTheListAndWasNeverInTheFile() throws Exception {
    create("erased");
    node.append("erased", "somebody", "secret content");
    long number = newest("erased", "somebody").getNumber();

    var _ =
        ErasureServiceGrpc.newBlockingStub(node.channel())
            .erase(
                EraseRequest.newBuilder()
                    .setStore("erased")
                    .addTimelines(timeline("somebody"))
                    .build());

    assertThat(list(of("erased")).getCallsList()).isNotEmpty().noneMatch(SlowCall::hasTimeline);
    Path file =
        cluster.config(0).dataDirectory().resolve(SlowLogWriter.DIRECTORY).resolve("calls.jsonl");
    await()
        .atMost(LONG)
        .until(
            () ->
                Files.exists(file) && Files.readString(file).contains(":" + number + ",\"method"));
    assertThat(Files.readString(file)).doesNotContain("somebody", "secret");
  }
}
