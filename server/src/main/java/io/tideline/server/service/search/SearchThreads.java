package io.tideline.server.service.search;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_SEARCH_BUSY;

import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.clock.Timeout;
import io.tideline.server.search.query.NeedsHddException;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.RightOfWay;
import io.tideline.server.service.error.Failure;
import io.tideline.server.slowlog.CallWatch;
import io.tideline.server.slowlog.Phase;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/**
 * The threads that search indexes. They are few, so that searches leave processors to reads and
 * writes; and they are platform threads, which are preempted and keep their analyzers.
 *
 * <p>A search that looks short runs on its caller's thread, which saves two changes of threads. It
 * yields that thread's carrier after each time slice. Others begin in the quick lane. One that
 * turns out to be long is given up and begins again in the next lane, so that short searches never
 * wait for all of it. In both lanes it respects the {@link RightOfWay} of short calls.
 *
 * <p>A search that needs an HDD stops before it reads it, and begins again in a second pair of
 * lanes.
 *
 * <p>Threading: safe for many threads.
 */
final class SearchThreads implements AutoCloseable {

  /** In each lane. Each holds a view of an engine; short ones are a fraction of a second's work. */
  private static final int WAITING_MAX = 1_000;

  /** Processor time that makes a search long: a hundred times that of an ordinary one. */
  private static final long QUICK_CPU_MILLIS = 50;

  /** The same for one that waits for an SSD. */
  private static final long QUICK_MILLIS = 1_000;

  /** For so long a search may keep the carrier of a virtual thread, which nothing preempts. */
  private static final long SLICE_MILLIS = 5;

  /**
   * Time slices that make a search long. A pause of the thread uses up one, whatever its length.
   */
  private static final long SLICES_MAX = QUICK_CPU_MILLIS / SLICE_MILLIS;

  /** They mostly wait. An HDD gains little from a longer queue. */
  static final int HDD_THREADS = 8;

  private static final long RETRY_AFTER_MILLIS = 100;

  private static final ThreadMXBean CPU = ManagementFactory.getThreadMXBean();

  /** A search that can be begun again. */
  interface Search<T> {
    /**
     * @throws TimeoutException once {@code isOver} says so
     * @throws NeedsHddException only if it may not read one
     */
    T run(BooleanSupplier isOver, boolean mayReadHdd) throws Exception;
  }

  private interface Attempt {
    void run(BooleanSupplier isOver) throws Exception;
  }

  private record Lanes(SearchLane quick, SearchLane slow, boolean mayReadHdd) {}

  private final int processors = Runtime.getRuntime().availableProcessors();
  private final Lanes ssd =
      new Lanes(
          new SearchLane("search-", Math.max(2, processors / 2), WAITING_MAX),
          new SearchLane("search-slow-", Math.max(1, processors / 2), WAITING_MAX),
          false);
  private final Lanes hdd =
      new Lanes(
          new SearchLane("search-hdd-", Math.max(HDD_THREADS, processors / 2), WAITING_MAX),
          new SearchLane("search-hdd-slow-", Math.max(2, processors / 2), WAITING_MAX),
          true);

  /** A search only ever moves to a later one. */
  private final List<SearchLane> allLanes = List.of(ssd.quick, ssd.slow, hdd.quick, hdd.slow);

  private final Semaphore direct = new Semaphore(Math.max(2, processors / 2));
  private final RightOfWay rightOfWay;
  private final MonotonicClock monotonic;

  SearchThreads(RightOfWay rightOfWay, MonotonicClock monotonic) {
    this.monotonic = monotonic;
    this.rightOfWay = rightOfWay;
  }

  /** As {@link #run}, but tries it on this thread first. */
  <T> CompletableFuture<T> runShort(
      Search<T> search, CallContext context, CompletionStage<?> left) {
    if (!direct.tryAcquire()) {
      return run(search, context, left);
    }
    CompletableFuture<T> result = new CompletableFuture<>();
    try {
      TimeSlices slices = new TimeSlices();
      result.complete(search.run(() -> slices.areUsedUp() || context.isOver(), false));
    } catch (NeedsHddException e) {
      begin(hdd, search, context, left, result);
    } catch (TimeoutException isLonger) {
      return run(search, context, left);
    } catch (Throwable e) {
      result.completeExceptionally(e);
    } finally {
      direct.release();
    }
    return result;
  }

  /** The time slices of a search on its caller's thread. Confined to that thread. */
  private final class TimeSlices {
    private Timeout end = monotonic.after(SLICE_MILLIS, TimeUnit.MILLISECONDS);
    private int used;

    /** Yields to other virtual threads if the present slice has ended. */
    @SuppressWarnings("ThreadPriorityCheck") // Yielding is how a virtual thread frees its carrier.
    boolean areUsedUp() {
      if (end.isExpired() && ++used < SLICES_MAX) {
        Thread.yield();
        end = monotonic.after(SLICE_MILLIS, TimeUnit.MILLISECONDS);
      }
      return used >= SLICES_MAX;
    }
  }

  /**
   * Runs a search in a lane.
   *
   * @param left completes when the caller waits no longer. A search that waits is dropped then:
   *     nobody counts its memory any more
   * @return fails with SEARCH_BUSY, or with what the search throws
   */
  <T> CompletableFuture<T> run(Search<T> search, CallContext context, CompletionStage<?> left) {
    CompletableFuture<T> result = new CompletableFuture<>();
    begin(ssd, search, context, left, result);
    return result;
  }

  private <T> void begin(
      Lanes lanes,
      Search<T> search,
      CallContext context,
      CompletionStage<?> left,
      CompletableFuture<T> result) {
    Attempt attempt =
        isOver -> {
          try {
            result.complete(search.run(isOver, lanes.mayReadHdd));
          } catch (NeedsHddException e) {
            begin(hdd, search, context, left, result);
          }
        };
    execute(
        lanes.quick,
        context,
        left,
        result,
        () -> {
          BooleanSupplier isLong = isLong(lanes);
          BooleanSupplier isOver = givingWay(context, () -> lanes.quick.waiting() == 0);
          try {
            attempt.run(() -> isOver.getAsBoolean() || isLong.getAsBoolean());
          } catch (TimeoutException e) {
            if (context.isOver()) {
              throw e;
            }
            execute(
                lanes.slow,
                context,
                left,
                result,
                () -> {
                  attempt.run(givingWay(context, () -> true));
                  return null;
                });
          }
          return null;
        });
  }

  /** Whether nobody waits for the search that this thread begins now; may pause before it says. */
  private BooleanSupplier givingWay(CallContext context, BooleanSupplier mayPause) {
    RightOfWay.Search search = rightOfWay.begin(context::giveUpRightOfWay);
    return () -> {
      search.giveWay(mayPause);
      return context.isOver();
    };
  }

  /** Whether the search that this thread begins now has become long. */
  private BooleanSupplier isLong(Lanes lanes) {
    // The processor time is asked of the system, so not before it can be up.
    Timeout earliest = monotonic.after(QUICK_CPU_MILLIS, TimeUnit.MILLISECONDS);
    Timeout latest = monotonic.after(QUICK_MILLIS, TimeUnit.MILLISECONDS);
    long cpuEnd = CPU.getCurrentThreadCpuTime() + TimeUnit.MILLISECONDS.toNanos(QUICK_CPU_MILLIS);
    return () ->
        earliest.isExpired()
            && ((!lanes.mayReadHdd && latest.isExpired())
                || CPU.getCurrentThreadCpuTime() > cpuEnd);
  }

  private static void execute(
      SearchLane lane,
      CallContext context,
      CompletionStage<?> left,
      CompletableFuture<?> result,
      Callable<?> task) {
    CallWatch watch = context.watch();
    watch.begin(Phase.QUEUE);
    Runnable withdrawal =
        lane.execute(
            context,
            () -> {
              watch.end(Phase.QUEUE);
              try {
                watch.call(task::call);
              } catch (Throwable e) {
                result.completeExceptionally(e);
              }
            },
            () -> {
              watch.end(Phase.QUEUE);
              result.completeExceptionally(
                  busy(WAITING_MAX + " searches of partitions wait on this node")
                      .withLimit(Integer.toString(WAITING_MAX))
                      .toException());
            });
    var _ = left.thenRun(withdrawal);
  }

  /** Refuses a search whose time is nearly up if it waits for a thread: the node is at fault. */
  void refuseIfWaiting(CallContext context) {
    if (allLanes.stream().anyMatch(lane -> lane.holds(context))) {
      throw busy("other searches kept this node's threads until the deadline was near")
          .toException();
    }
  }

  private static Failure busy(String why) {
    return Failure.of(ERROR_REASON_SEARCH_BUSY, why + "; retry later, with fewer at once")
        .withRetryAfterMillis(RETRY_AFTER_MILLIS);
  }

  int waiting() {
    return allLanes.stream().mapToInt(SearchLane::waiting).sum();
  }

  /** After the calls have ended, which ends their searches; before the engines' memory is freed. */
  @Override
  public void close() {
    allLanes.forEach(SearchLane::close);
  }
}
