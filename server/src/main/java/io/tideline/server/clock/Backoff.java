package io.tideline.server.clock;

import java.util.function.LongUnaryOperator;

/**
 * The pauses between the attempts of one retry or poll.
 *
 * <p>Threading: confined to one thread at a time.
 */
public final class Backoff {

  /** An attempt, or a question; true ends the wait. */
  @FunctionalInterface
  public interface Condition<E extends Exception> {
    boolean holds() throws E, InterruptedException;
  }

  private final Scheduler scheduler;
  private final long firstMillis;
  private final long millisMax;
  private final LongUnaryOperator increment;
  private long millis;

  private Backoff(
      Scheduler scheduler, long firstMillis, long millisMax, LongUnaryOperator increment) {
    if (firstMillis < 1 || firstMillis > millisMax) {
      throw new IllegalArgumentException(
          "firstMillis is %d; it must be from 1 to %d".formatted(firstMillis, millisMax));
    }
    this.scheduler = scheduler;
    this.firstMillis = firstMillis;
    this.millisMax = millisMax;
    this.increment = increment;
    this.millis = firstMillis;
  }

  /** Pauses of one length. */
  public static Backoff fixed(Scheduler scheduler, long millis) {
    return new Backoff(scheduler, millis, millis, _ -> 0);
  }

  /** Pauses of one step, two steps and so on, up to a limit. */
  public static Backoff linear(Scheduler scheduler, long stepMillis, long millisMax) {
    return new Backoff(scheduler, stepMillis, millisMax, _ -> stepMillis);
  }

  /** Pauses that double, up to a limit. */
  public static Backoff exponential(Scheduler scheduler, long firstMillis, long millisMax) {
    return new Backoff(scheduler, firstMillis, millisMax, last -> last);
  }

  /**
   * Tries at once, and again after each pause. The last attempt ends after the timeout has expired,
   * since no pause is cut short.
   *
   * @return whether the condition has held
   */
  public <E extends Exception> boolean until(Timeout timeout, Condition<E> condition)
      throws E, InterruptedException {
    while (!condition.holds()) {
      if (timeout.isExpired()) {
        return false;
      }
      pause();
    }
    return true;
  }

  /** Waits for the length of the next pause. */
  public void pause() throws InterruptedException {
    scheduler.sleep(nextMillis());
  }

  /** Uses up the next pause and returns its length, for a caller that must not block. */
  public long nextMillis() {
    long next = millis;
    millis += Math.min(increment.applyAsLong(next), millisMax - next);
    return next;
  }

  /** Starts again with the first pause. */
  public void reset() {
    millis = firstMillis;
  }
}
