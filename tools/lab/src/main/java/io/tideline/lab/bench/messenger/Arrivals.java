package io.tideline.lab.bench.messenger;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import org.HdrHistogram.Recorder;

/** When messages reach devices through their tails. Thread-safe. */
final class Arrivals {
  private static final Duration WAIT_MAX = Duration.ofMinutes(1);

  private record Copy(int user, Line line) {}

  private final LongSupplier nanoClock;
  private final Recorder micros;

  /** A message may arrive before its send is answered. */
  private final Map<Copy, CompletableFuture<Long>> arrivedNanos = new ConcurrentHashMap<>();

  private final Map<Copy, Long> sentNanos = new ConcurrentHashMap<>();

  Arrivals(LongSupplier nanoClock, Recorder micros) {
    this.nanoClock = nanoClock;
    this.micros = micros;
  }

  void arrived(int user, Line line) {
    arrival(new Copy(user, line)).complete(nanoClock.getAsLong());
  }

  void expect(int user, Line line, long startNanos) {
    sentNanos.put(new Copy(user, line), startNanos);
  }

  private CompletableFuture<Long> arrival(Copy copy) {
    return arrivedNanos.computeIfAbsent(copy, _ -> new CompletableFuture<>());
  }

  /** Waits for all that is expected, and records its times. No send may be under way. */
  void record() throws InterruptedException {
    for (Map.Entry<Copy, Long> sent : sentNanos.entrySet()) {
      try {
        long nanos = arrival(sent.getKey()).get(WAIT_MAX.toSeconds(), TimeUnit.SECONDS);
        micros.recordValue(TimeUnit.NANOSECONDS.toMicros(nanos - sent.getValue()));
      } catch (ExecutionException | TimeoutException _) {
        throw new WrongAnswerException("no tail has got %s", sent.getKey());
      }
    }
    sentNanos.clear();
    arrivedNanos.clear();
  }
}
