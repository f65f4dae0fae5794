package io.tideline.server.round;

import io.tideline.server.clock.MonotonicClock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Group commit across partitions. Entries that are proposed together share their wake-ups, writes
 * to sockets and syncs, on this node and on its followers.
 *
 * <p>Unless the machine is busy, every entry leaves at once. If it is, an entry waits until three
 * quarters of the round in flight are back, and then leaves with all that have waited. A slow
 * partition delays the others for at most {@link #WAIT_MILLIS_MAX}, and then no longer counts.
 *
 * <p>Threading: safe for many threads. No lock is held while calling back.
 */
public final class ProposalRounds {
  static final long WAIT_MILLIS_MAX = 20;

  /** An entry's place in a round. */
  public interface Round {
    /** The entry is back, or will not be proposed. Once for each time that this was given out. */
    void leave();
  }

  /** Of an entry that neither waits nor is waited for. */
  public static final Round NONE = () -> {};

  private final BooleanSupplier isBusy;
  private final ScheduledExecutorService timer;
  private final Executor threads;
  private final MonotonicClock monotonic;

  // Guarded by this.
  private List<Consumer<Round>> waiting = new ArrayList<>();
  private long number;
  private int awaited;
  private long endMillis;
  private boolean isTimerSet;

  public ProposalRounds(
      BooleanSupplier isBusy,
      ScheduledExecutorService timer,
      Executor threads,
      MonotonicClock monotonic) {
    this.isBusy = isBusy;
    this.timer = timer;
    this.threads = threads;
    this.monotonic = monotonic;
  }

  /**
   * The round of an entry that may leave now.
   *
   * @param later gets the round instead, on another thread, if this returns null
   */
  public @Nullable Round join(Consumer<Round> later) {
    if (!isBusy.getAsBoolean()) {
      return NONE;
    }
    synchronized (this) {
      if (waiting.isEmpty() && isOver()) {
        return begin(1);
      }
      setTimer();
      waiting.add(later);
      return null;
    }
  }

  private boolean isOver() {
    return awaited <= 0 || monotonic.millis() >= endMillis;
  }

  private Round begin(int entries) {
    long begun = ++number;
    awaited = entries - entries / 4;
    endMillis = monotonic.millis() + WAIT_MILLIS_MAX;
    return () -> leave(begun);
  }

  private void leave(long round) {
    synchronized (this) {
      awaited -= round == number ? 1 : 0;
    }
    releaseIfOver();
  }

  /** It is not moved when a round ends early, which would wake its thread each time. */
  private void setTimer() {
    if (!isTimerSet) {
      var _ =
          timer.schedule(this::timerEnded, endMillis - monotonic.millis(), TimeUnit.MILLISECONDS);
      isTimerSet = true;
    }
  }

  private void timerEnded() {
    releaseIfOver();
    synchronized (this) {
      isTimerSet = false;
      if (!waiting.isEmpty()) {
        setTimer();
      }
    }
  }

  private void releaseIfOver() {
    List<Consumer<Round>> released;
    Round next;
    synchronized (this) {
      if (waiting.isEmpty() || !isOver()) {
        return;
      }
      released = waiting;
      waiting = new ArrayList<>();
      next = begin(released.size());
    }
    threads.execute(() -> released.forEach(entry -> entry.accept(next)));
  }
}
