package io.tideline.lab.bench.cluster;

import io.tideline.client.AppendResult;
import io.tideline.client.BatchingAppender;
import io.tideline.client.BatchingOptions;
import io.tideline.client.Message;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/**
 * Appends as fast as they are acknowledged, with a fixed number in flight, through the client's
 * batching appender.
 */
final class Load {

  private static final Duration DEADLINE = Duration.ofSeconds(60);
  private static final long LATENCY_MICROS_MAX = 60_000_000;
  private static final int VALUES = 1_024;

  /** What was measured; latencies in microseconds, from the call to the acknowledgement. */
  record Measured(long appends, long failures, double seconds, Histogram latencyMicros) {
    double perSecond() {
      return appends / seconds;
    }
  }

  private final List<TimelineKey> timelines;
  private final ToIntFunction<Random> visits;
  private final int inFlight;
  private final BatchingOptions batching;
  private final boolean messageKeys;
  private final LongSupplier nanoClock;
  private final List<Message> messages;

  /**
   * @param visits the number of the timeline that is written to next
   * @param value draws something to write
   */
  Load(
      List<TimelineKey> timelines,
      ToIntFunction<Random> visits,
      Function<Random, byte[]> value,
      int inFlight,
      int batchItems,
      int batchesInFlight,
      boolean messageKeys,
      LongSupplier nanoClock) {
    this.timelines = List.copyOf(timelines);
    this.visits = visits;
    this.inFlight = inFlight;
    this.batching =
        BatchingOptions.defaults().withMaxBatchItems(batchItems).withMaxInFlight(batchesInFlight);
    this.messageKeys = messageKeys;
    this.nanoClock = nanoClock;
    Random random = new Random(1);
    this.messages =
        Stream.generate(() -> Message.builder().put("v", value.apply(random)).build())
            .limit(VALUES)
            .toList();
  }

  /**
   * Warms up, then measures.
   *
   * @param atStart called when measuring begins
   */
  Measured run(List<String> endpoints, Duration warmUp, Duration length, Runnable atStart)
      throws InterruptedException {
    Semaphore free = new Semaphore(inFlight);
    AtomicLong appends = new AtomicLong();
    AtomicLong failures = new AtomicLong();
    Histogram latency = new ConcurrentHistogram(LATENCY_MICROS_MAX, 3);
    Random random = new Random(2);
    try (TidelineClient client =
            TidelineClient.builder()
                .addresses(endpoints.toArray(String[]::new))
                .deadline(DEADLINE)
                .autoMessageKeys(messageKeys)
                .build();
        BatchingAppender appender = client.batchingAppender(batching)) {
      long warm = nanoClock.getAsLong() + warmUp.toNanos();
      boolean measuring = false;
      long begun = nanoClock.getAsLong();
      long now = begun;
      // Cold JVMs may need longer for their first answer than a short run is to take.
      while (!measuring || now - begun < length.toNanos() || appends.get() + failures.get() == 0) {
        if (!measuring && now >= warm && appends.get() + failures.get() > 0) {
          measuring = true;
          appends.set(0);
          failures.set(0);
          latency.reset();
          begun = now;
          atStart.run();
        }
        free.acquire();
        long called = nanoClock.getAsLong();
        CompletableFuture<AppendResult> append =
            appender.add(
                timelines.get(visits.applyAsInt(random)), messages.get(random.nextInt(VALUES)));
        var _ =
            append.whenComplete(
                (result, error) -> {
                  free.release();
                  if (error == null) {
                    appends.incrementAndGet();
                    latency.recordValue(
                        Math.min(
                            LATENCY_MICROS_MAX,
                            TimeUnit.NANOSECONDS.toMicros(nanoClock.getAsLong() - called)));
                  } else {
                    failures.incrementAndGet();
                  }
                });
        now = nanoClock.getAsLong();
      }
      return new Measured(appends.get(), failures.get(), (now - begun) / 1e9, latency.copy());
    }
  }
}
