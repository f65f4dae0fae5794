package io.tideline.client;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The shares of a worker whose handler has failed, by lease id. For one thread. */
final class FailedShares {

  private static final long PAUSE_SECONDS_MAX = 30;

  /** A call that never returns keeps its thread, so the pause grows further with such calls. */
  private static final long HANGING_PAUSE_SECONDS_MAX = 600;

  /** What a share knows of the event at its position. */
  private static final class Trouble {
    /** So many events are still read one by one, this one included. */
    int singles;

    int failures;
    long failedNanoTime;

    /** Whether a call has outlasted the patience. The worker waits for no further one then. */
    boolean hasHung;

    /** The calls that count as failed, but may still succeed. */
    final List<HandlerCall> late = new ArrayList<>();

    /** The call that runs beside the worker, and is not decided yet. */
    @Nullable HandlerCall retry;

    Optional<HandlerCall> decided() {
      late.removeIf(call -> !call.isRunning() && !call.hasSucceeded());
      return late.stream()
          .filter(HandlerCall::hasSucceeded)
          .findAny()
          .or(() -> Optional.ofNullable(retry).filter(HandlerCall::isDecided));
    }

    boolean isWaiting(long nanoTime) {
      long pauseSeconds =
          Math.max(
              doubled(failures, PAUSE_SECONDS_MAX),
              doubled(late.size(), HANGING_PAUSE_SECONDS_MAX));
      return retry != null
          || (failures > 0 && nanoTime - failedNanoTime < TimeUnit.SECONDS.toNanos(pauseSeconds));
    }

    /** 1, 2, 4 … for a count of 1, 2, 3 … */
    private static long doubled(int count, long max) {
      return (long) Math.min(Math.pow(2, count - 1), (double) max);
    }
  }

  private final ClientClock clock;
  private final Map<Long, Trouble> troubles = new HashMap<>();

  FailedShares(ClientClock clock) {
    this.clock = clock;
  }

  /**
   * @param call has thrown, or is still running
   */
  void failed(HandlerCall call) {
    Trouble trouble = troubles.computeIfAbsent(call.leaseId, id -> new Trouble());
    int events = call.page.events().size();
    trouble.singles = Math.max(trouble.singles, events);
    trouble.retry = null;
    if (events == 1) {
      trouble.failures++;
      trouble.failedNanoTime = clock.nanoTime();
      trouble.hasHung |= call.isRunning();
      trouble.late.add(call);
    }
  }

  /** Forgets the calls for the share's old position, so that none of them takes it back there. */
  void handled(long leaseId) {
    Trouble trouble = troubles.remove(leaseId);
    if (trouble != null && trouble.singles > 1) {
      Trouble next = new Trouble();
      next.singles = trouble.singles - 1;
      troubles.put(leaseId, next);
    }
  }

  /** Whether the handler has hung on the share's next event. */
  boolean hasHung(long leaseId) {
    Trouble trouble = troubles.get(leaseId);
    return trouble != null && trouble.hasHung;
  }

  /** Notes a call for an event on which the handler {@link #hasHung}. */
  void retrying(HandlerCall call) {
    Objects.requireNonNull(troubles.get(call.leaseId)).retry = call;
  }

  boolean isRetrying() {
    return troubles.values().stream().anyMatch(trouble -> trouble.retry != null);
  }

  /** For each share at most one call: a late one that has succeeded, or else its decided retry. */
  List<HandlerCall> decided() {
    return troubles.values().stream().flatMap(trouble -> trouble.decided().stream()).toList();
  }

  /** Those of a worker's shares that are to be read now. Forgets the ones that it has lost. */
  Map<Long, ChangePosition> readable(Map<Long, ChangePosition> shares) {
    troubles.keySet().retainAll(shares.keySet());
    Map<Long, ChangePosition> readable = new LinkedHashMap<>(shares);
    troubles.forEach(
        (id, trouble) -> {
          if (trouble.isWaiting(clock.nanoTime())) {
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
