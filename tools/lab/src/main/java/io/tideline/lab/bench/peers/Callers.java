package io.tideline.lab.bench.peers;

import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.OptionalInt;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.HdrHistogram.Recorder;

/** Platform threads that make numbered, blocking calls. */
public final class Callers implements AutoCloseable {
  public static final int COUNT = 32;

  /** A peak is the better rate of {@link #COUNT} callers and so many. */
  public static final int MANY = 256;

  public static final Duration UNTIL_DONE = ChronoUnit.FOREVER.getDuration();

  private static final Turn.Call DONE = new Turn.Call(1, CompletableFuture.completedFuture(true));

  private final int threadCount;
  private final ExecutorService threads;
  private final LongSupplier nanoClock;

  public Callers(LongSupplier nanoClock) {
    this(COUNT, nanoClock);
  }

  public Callers(int threadCount, LongSupplier nanoClock) {
    this.threadCount = threadCount;
    this.threads =
        Executors.newCachedThreadPool(Thread.ofPlatform().name("caller-", 0).daemon().factory());
    this.nanoClock = nanoClock;
  }

  /** Calls with 0, 1, 2 and so on, until the count or the time is reached. */
  public Turn.Result run(long count, Duration length, LongConsumer call)
      throws InterruptedException {
    return run(OptionalInt.empty(), count, length, call);
  }

  /**
   * @param callers if not the usual number
   */
  public Turn.Result run(OptionalInt callers, long count, Duration length, LongConsumer call)
      throws InterruptedException {
    AtomicLong next = new AtomicLong();
    Turn.Caller caller =
        () -> {
          long number = next.getAndIncrement();
          if (number >= count) {
            return null;
          }
          call.accept(number);
          return DONE;
        };
    return run(Collections.nCopies(callers.orElse(threadCount), caller), length);
  }

  /** Gives each caller a thread. */
  Turn.Result run(List<Turn.Caller> callers, Duration length) throws InterruptedException {
    try {
      return Turn.run(callers, length, nanoClock, threads);
    } catch (ExecutionException failed) {
      throw new ToolException(
          ExitCode.FAILED,
          "a call failed: " + failed.getCause(),
          "Run again with --directory, which keeps the servers' logs.",
          failed);
    }
  }

  /**
   * Makes so many calls at random times, as independent users would. A call's latency counts from
   * when it was due. The times are the same in every run.
   */
  public Turn.Result atRate(int count, double perSecond, LongConsumer call)
      throws InterruptedException {
    RandomGenerator random = new SplittableRandom(count);
    long[] dueNanos = new long[count];
    long due = nanoClock.getAsLong();
    for (int i = 0; i < count; i++) {
      due += Math.round(random.nextExponential() * 1e9 / perSecond);
      dueNanos[i] = due;
    }
    Recorder latencyMicros = new Recorder(3);
    Turn.Result all =
        run(
            count,
            UNTIL_DONE,
            number -> {
              long start = dueNanos[(int) number];
              while (nanoClock.getAsLong() - start < 0) {
                LockSupport.parkNanos(start - nanoClock.getAsLong());
              }
              call.accept(number);
              latencyMicros.recordValue(
                  TimeUnit.NANOSECONDS.toMicros(nanoClock.getAsLong() - start));
            });
    return new Turn.Result(all.operations(), all.nanos(), latencyMicros.getIntervalHistogram());
  }

  public void forEach(int count, IntConsumer call) throws InterruptedException {
    var _ = run(count, UNTIL_DONE, number -> call.accept((int) number));
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
