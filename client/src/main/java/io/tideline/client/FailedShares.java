package io.tideline.client;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The shares of a worker whose handler has failed, by lease id. For one thread. */
final class FailedShares {

  private static final long PAUSE_NANOS_MIN = TimeUnit.SECONDS.toNanos(1);
  private static final long PAUSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

  private static final class Trouble {
    /** So many events are still read one by one. */
    int singles;

    long pauseNanos = PAUSE_NANOS_MIN;
    long retryNanoTime;

    /** The call for one event that the worker no longer waits for. It gives the next position. */
    @Nullable CompletableFuture<ChangePosition> late;
  }

  private final ClientClock clock;
  private final Map<Long, Trouble> troubles = new HashMap<>();

  FailedShares(ClientClock clock) {
    this.clock = clock;
  }

  /**
   * @param call failed, or still running
   */
  void failed(long leaseId, int events, CompletableFuture<ChangePosition> call) {
    Trouble trouble = troubles.computeIfAbsent(leaseId, id -> new Trouble());
    trouble.singles = Math.max(trouble.singles, events);
    trouble.retryNanoTime = clock.nanoTime();
    if (events == 1) {
      trouble.late = call;
      trouble.retryNanoTime += trouble.pauseNanos;
      trouble.pauseNanos = Math.min(2 * trouble.pauseNanos, PAUSE_NANOS_MAX);
    }
  }

  void handled(long leaseId) {
    Trouble trouble = troubles.get(leaseId);
    if (trouble != null && --trouble.singles <= 0) {
      troubles.remove(leaseId);
    } else if (trouble != null) {
      trouble.pauseNanos = PAUSE_NANOS_MIN;
    }
  }

  /** Tells of the calls that have succeeded after all. */
  void collectLate(BiConsumer<Long, ChangePosition> succeeded) {
    troubles.forEach(
        (id, trouble) -> {
          if (trouble.late != null && trouble.late.isDone()) {
            if (!trouble.late.isCompletedExceptionally()) {
              succeeded.accept(id, trouble.late.join());
            }
            trouble.late = null;
          }
        });
  }

  /** Those of a worker's shares that are to be read now. Forgets the ones that it has lost. */
  Map<Long, ChangePosition> readable(Map<Long, ChangePosition> shares) {
    troubles.keySet().retainAll(shares.keySet());
    Map<Long, ChangePosition> readable = new LinkedHashMap<>(shares);
    troubles.forEach(
        (id, trouble) -> {
          if (trouble.late != null || clock.nanoTime() - trouble.retryNanoTime < 0) {
            readable.remove(id);
          }
        });
    return readable;
  }

  /** The events in a share's next page. */
  int limit(long leaseId) {
    return troubles.containsKey(leaseId) ? 1 : ChangeReads.LIMIT;
  }

  boolean isEmpty() {
    return troubles.isEmpty();
  }
}
