package io.tideline.lab.bench.peers;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.HdrHistogram.AtomicHistogram;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * Callers that each have one call under way, for a time. A turn lasts from the first call to the
 * last answer, so all its work is counted and nothing else.
 *
 * <p>Threading: the thread that a client completes a call on makes the next one. The benchmark adds
 * no thread of its own, whose waking would be counted as the client's.
 */
public final class Turn {

  /** Makes calls, one after the other. */
  public interface Caller {
    /** Null if it has no more to do. */
    @Nullable Call next();
  }

  /**
   * @param done completes when the reply is checked
   */
  public record Call(int operations, CompletableFuture<?> done) {}

  /**
   * @param latencyMicros of calls, from building the request until the reply is checked
   */
  public record Result(long operations, long nanos, Histogram latencyMicros) {}

  /** A call is given up after this long. Cold servers on a busy machine need seconds. */
  public static final Duration CALL_MAX = Duration.ofSeconds(60);

  private static final long LATENCY_MICROS_MAX = TimeUnit.MICROSECONDS.convert(CALL_MAX);

  private final LongSupplier nanoClock;
  private final long startNanos;
  private final long lengthNanos;
  private final AtomicInteger calling;
  private final LongAdder operations = new LongAdder();
  private final Histogram latencyMicros = new AtomicHistogram(LATENCY_MICROS_MAX, 3);
  private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();

  private Turn(int callers, Duration length, LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.calling = new AtomicInteger(callers);
    this.lengthNanos = TimeUnit.NANOSECONDS.convert(length);
    this.startNanos = nanoClock.getAsLong();
  }

  /**
   * @param length after which no further call begins; each caller makes one at least
   * @throws ExecutionException with the first call that failed
   */
  static Result run(List<Caller> callers, Duration length, LongSupplier nanoClock)
      throws InterruptedException, ExecutionException {
    return run(callers, length, nanoClock, Runnable::run);
  }

  /** The same for callers that block, each of which needs one of these threads. */
  public static Result run(
      List<Caller> callers, Duration length, LongSupplier nanoClock, Executor threads)
      throws InterruptedException, ExecutionException {
    Turn turn = new Turn(callers.size(), length, nanoClock);
    callers.forEach(caller -> threads.execute(() -> turn.keepCalling(caller)));
    turn.awaitEnd();
    return new Result(
        turn.operations.sum(), nanoClock.getAsLong() - turn.startNanos, turn.latencyMicros);
  }

  private void awaitEnd() throws InterruptedException, ExecutionException {
    while (true) {
      long before = operations.sum();
      try {
        ended.get(CALL_MAX.toSeconds(), TimeUnit.SECONDS);
        return;
      } catch (TimeoutException notYet) {
        if (operations.sum() == before) {
          ended.completeExceptionally(
              new TimeoutException("no answer for " + CALL_MAX.toSeconds() + " s"));
        }
      }
    }
  }

  /** Loops over calls that are answered at once: callbacks alone would grow the stack. */
  private void keepCalling(Caller caller) {
    try {
      while (true) {
        long called = nanoClock.getAsLong();
        Call call = caller.next();
        if (call == null) {
          leave();
          return;
        }
        if (!call.done().isDone()) {
          var _ =
              call.done()
                  .whenComplete(
                      (_, _) -> {
                        if (goesOnAfter(call, called)) {
                          keepCalling(caller);
                        }
                      });
          return;
        }
        if (!goesOnAfter(call, called)) {
          return;
        }
      }
    } catch (RuntimeException | Error e) {
      // In a callback nobody else would hear of it, and the turn would never end.
      ended.completeExceptionally(e);
    }
  }

  private boolean goesOnAfter(Call call, long calledNanos) {
    try {
      var _ = call.done().join();
    } catch (RuntimeException failed) {
      ended.completeExceptionally(failed);
      return false;
    }
    long now = nanoClock.getAsLong();
    operations.add(call.operations());
    latencyMicros.recordValue(
        Math.min(LATENCY_MICROS_MAX, TimeUnit.NANOSECONDS.toMicros(now - calledNanos)));
    if (now - startNanos < lengthNanos && !ended.isDone()) {
      return true;
    }
    leave();
    return false;
  }

  private void leave() {
    if (calling.decrementAndGet() == 0) {
      ended.complete(null);
    }
  }
}
