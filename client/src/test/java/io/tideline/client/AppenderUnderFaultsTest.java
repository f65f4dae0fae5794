package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Context;
import io.grpc.Status;
import io.tideline.client.testing.FakeServer;
import io.tideline.client.testing.Fault;
import io.tideline.proto.v1.ErrorDetail;
import io.tideline.proto.v1.ErrorReason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Many threads add to one appender while calls are refused, answers are lost and the server is
 * killed, callers hang up, and callbacks block until all is over: every item is there once, in the
 * order of its timeline, and was acknowledged with its true id.
 */
@Timeout(120)
@Tag("slow")
class AppenderUnderFaultsTest {

  private static final int THREADS = 6;
  private static final int TIMELINES_PER_THREAD = 4;
  private static final int ITEMS_PER_THREAD = 2_000;
  private static final int CALLBACKS_BLOCK_EACH = 500;
  private static final int ROUNDS_WITH_A_STOP = 20;

  private final long seed = TestSeed.pick();

  /** What some callbacks wait for. */
  private final CountDownLatch over = new CountDownLatch(1);

  @Test
  void nothingIsLostDoubledOrReordered() throws Exception {
    Random chance = new Random(seed);
    try (FakeServer server = FakeServer.started();
        TidelineClient client =
            TidelineClient.builder()
                .addresses(server.address())
                .retryPolicy(
                    RetryPolicy.defaults().withBackoff(Duration.ofMillis(1), Duration.ofMillis(20)))
                .build();
        BatchingAppender appender =
            client.batchingAppender(
                BatchingOptions.defaults()
                    .withLinger(Duration.ofMillis(1))
                    .withMaxBatchItems(50)
                    .withMaxInFlight(5)
                    .withMaxPendingBytes(2 << 20))) {
      server.faults().always("BatchAppend", () -> fault(chance));
      List<Future<List<CompletableFuture<AppendResult>>>> writers = startWriters(appender);
      killSometimes(server, writers, chance);
      for (int thread = 0; thread < THREADS; thread++) {
        List<CompletableFuture<AppendResult>> results = writers.get(thread).get();
        assertWritten(server, thread, results);
      }
      AppenderMetrics metrics = appender.metrics();
      assertThat(metrics.acknowledgedItems()).isEqualTo((long) THREADS * ITEMS_PER_THREAD);
      assertThat(metrics.retriedItems()).as("faults happened; seed %s", seed).isPositive();
      assertThat(metrics.duplicateItems()).as("answers were lost; seed %s", seed).isPositive();
    } finally {
      over.countDown();
    }
  }

  /**
   * What a stopped appender leaves can be added again in order: nothing is written behind a gap.
   */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFailureLeavesAPrefixOfEachTimeline(boolean stopsAll) throws Exception {
    BatchingOptions options = BatchingOptions.defaults().withMaxBatchItems(20);
    Random chance = new Random(seed);
    int stops = 0;
    for (int round = 0; round < ROUNDS_WITH_A_STOP; round++) {
      try (FakeServer server = FakeServer.started();
          TidelineClient client = TidelineClient.builder().addresses(server.address()).build();
          BatchingAppender appender =
              client.batchingAppender(stopsAll ? options.withStopAtFailure() : options)) {
        server.faults().always("BatchAppend", () -> finalFault(chance));
        List<CompletableFuture<AppendResult>> results = new ArrayList<>();
        for (int i = 0; i < ITEMS_PER_THREAD; i++) {
          results.add(appender.add(timeline(0, i), Message.of("n", text(0, i))));
        }
        appender.flush();

        stops += results.stream().anyMatch(CompletableFuture::isCompletedExceptionally) ? 1 : 0;
        for (int line = 0; line < TIMELINES_PER_THREAD; line++) {
          List<String> stored = stored(server, 0, line);
          assertThat(stored)
              .as("timeline %s, round %s, seed %s", line, round, seed)
              .containsExactlyElementsOf(added(0, line).subList(0, stored.size()));
        }
      }
    }
    assertThat(stops).as("rounds that met a failure; seed %s", seed).isPositive();
  }

  @ParameterizedTest
  @EnumSource(names = {"BUFFER_FULL", "CANCELLED"})
  void oneThatStopsAtAFailureTakesNothingBehindAnItemWithoutRoom(ErrorCode why) throws Exception {
    BatchingOptions small =
        BatchingOptions.defaults()
            .withLinger(Duration.ofSeconds(10))
            .withMaxBatchBytes(1 << 10)
            .withMaxPendingBytes(1 << 10)
            .withStopAtFailure();
    try (FakeServer server = FakeServer.started();
        TidelineClient client = TidelineClient.builder().addresses(server.address()).build();
        BatchingAppender appender =
            client.batchingAppender(why == ErrorCode.BUFFER_FULL ? small.withFailFast() : small)) {
      CompletableFuture<AppendResult> first = appender.add(timeline(0, 0), Message.of("n", "1"));
      if (why == ErrorCode.CANCELLED) {
        Thread.currentThread().interrupt();
      }
      CompletableFuture<AppendResult> large =
          appender.add(timeline(0, 0), Message.of("n", "2".repeat(1 << 10)));
      assertThat(Thread.interrupted()).isEqualTo(why == ErrorCode.CANCELLED);
      CompletableFuture<AppendResult> behind = appender.add(timeline(0, 0), Message.of("n", "3"));
      appender.flush();

      assertThat(stored(server, 0, 0)).isEmpty();
      for (CompletableFuture<AppendResult> result : List.of(first, large, behind)) {
        assertThatThrownBy(result::join)
            .cause()
            .isInstanceOfSatisfying(
                TidelineException.class, failure -> assertThat(failure.code()).isEqualTo(why));
      }
    }
  }

  /** One call in ten is refused for good, with its first item or as a whole. */
  private static @Nullable Fault finalFault(Random chance) {
    synchronized (chance) {
      return switch (chance.nextInt(20)) {
        case 0 -> Fault.refuse(Status.Code.INTERNAL, ErrorReason.ERROR_REASON_INTERNAL);
        case 1 ->
            Fault.refuse(
                Status.Code.INVALID_ARGUMENT,
                ErrorDetail.newBuilder()
                    .setReason(ErrorReason.ERROR_REASON_TOO_LARGE)
                    .setField("items[0].message")
                    .build());
        default -> null;
      };
    }
  }

  private static @Nullable Fault fault(Random chance) {
    synchronized (chance) {
      return switch (chance.nextInt(12)) {
        case 0 ->
            Fault.refuse(Status.Code.UNAVAILABLE, ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE);
        case 1 -> Fault.loseAnswer(Status.Code.UNAVAILABLE);
        case 2 -> Fault.refuse(Status.Code.UNKNOWN, ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN);
        default -> null;
      };
    }
  }

  private List<Future<List<CompletableFuture<AppendResult>>>> startWriters(
      BatchingAppender appender) {
    ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    List<Future<List<CompletableFuture<AppendResult>>>> writers = new ArrayList<>();
    for (int t = 0; t < THREADS; t++) {
      int thread = t;
      writers.add(
          threads.submit(
              () -> {
                List<CompletableFuture<AppendResult>> results = new ArrayList<>();
                for (int i = 0; i < ITEMS_PER_THREAD; i++) {
                  results.add(add(appender, thread, i));
                }
                appender.flush();
                assertThat(results)
                    .as("flushed; seed %s", seed)
                    .allMatch(CompletableFuture::isDone);
                return results;
              }));
    }
    threads.shutdown();
    return writers;
  }

  /** As a server does within a call of its own, whose caller may hang up any time. */
  private CompletableFuture<AppendResult> add(BatchingAppender appender, int thread, int item) {
    Context.CancellableContext call = Context.current().withCancellation();
    Context outside = call.attach();
    try {
      CompletableFuture<AppendResult> result =
          appender.add(timeline(thread, item), Message.of("n", text(thread, item)));
      if (item % CALLBACKS_BLOCK_EACH == 0) {
        // An item that is acknowledged already runs its callback here, and the end waits for us.
        Thread writer = Thread.currentThread();
        CompletableFuture<Void> unused =
            result.thenRun(
                () -> {
                  if (!Thread.currentThread().equals(writer)) {
                    awaitTheEnd();
                  }
                });
      }
      return result;
    } finally {
      call.detachAndCancel(outside, null);
    }
  }

  private void awaitTheEnd() {
    try {
      over.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static TimelineKey timeline(int thread, int item) {
    return TimelineKey.of("chat", "thread-" + thread, item % TIMELINES_PER_THREAD);
  }

  private static String text(int thread, int item) {
    return thread + "/" + item;
  }

  private static void killSometimes(
      FakeServer server, List<? extends Future<?>> writers, Random chance) throws Exception {
    for (int kill = 0; kill < 3; kill++) {
      for (Future<?> writer : writers) {
        if (!endsWithin(writer, chance.nextInt(200) + 1)) {
          break;
        }
      }
      server.kill();
      server.start();
    }
  }

  private static boolean endsWithin(Future<?> writer, long millis) throws Exception {
    try {
      writer.get(millis, TimeUnit.MILLISECONDS);
      return true;
    } catch (java.util.concurrent.TimeoutException stillWriting) {
      return false;
    }
  }

  private void assertWritten(
      FakeServer server, int thread, List<CompletableFuture<AppendResult>> results) {
    for (int line = 0; line < TIMELINES_PER_THREAD; line++) {
      List<String> expected = added(thread, line);
      List<Long> acknowledged = new ArrayList<>();
      for (int i = line; i < ITEMS_PER_THREAD; i += TIMELINES_PER_THREAD) {
        acknowledged.add(results.get(i).join().sequenceId());
      }
      assertThat(stored(server, thread, line))
          .as("timeline %s of thread %s, seed %s", line, thread, seed)
          .containsExactlyElementsOf(expected);
      assertThat(acknowledged)
          .as("ids of timeline %s of thread %s, seed %s", line, thread, seed)
          .containsExactlyElementsOf(LongStream.rangeClosed(1, expected.size()).boxed().toList());
    }
  }

  private static List<String> added(int thread, int line) {
    List<String> added = new ArrayList<>();
    for (int i = line; i < ITEMS_PER_THREAD; i += TIMELINES_PER_THREAD) {
      added.add(text(thread, i));
    }
    return added;
  }

  private static List<String> stored(FakeServer server, int thread, int line) {
    return server
        .services()
        .store("chat")
        .entries(WireValues.toWire(timeline(thread, line).identifier()))
        .stream()
        .map(entry -> entry.getMessage().getFieldsMap().get("n").getStringValue())
        .toList();
  }
}
