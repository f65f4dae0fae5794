package io.tideline.server.replica;

import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.command.result.AppendResult;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Holds one timeline to a number of entries a second. What comes beyond that is refused, and told
 * when its turn would be: so callers come back one after the other, and not all at once.
 *
 * <p>Threading: safe for many threads.
 */
final class TimelineLimit {

  /** What may come early, so that callers who wait a little too long do not lower the rate. */
  private static final long EARLY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * The longest wait that is asked for. A call mostly has ten seconds, and may be refused twice.
   */
  private static final long WAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

  /** After so many seconds in which the timeline would have kept to its limit it is let go. */
  private static final int CALM_SECONDS = 10;

  private final byte[] timeline;
  private final long perSecondMax;
  private final MonotonicClock monotonic;

  // Guarded by this. Times are nanoseconds of the clock above.

  /** When all entries that were taken have had their time. */
  private long takenUntil;

  /** When all those that were refused would have had it too, if each came in its turn. */
  private long turnsUntil;

  private long asked;
  private long refused;
  private long askedPerSecond;
  private long refusedPerSecond;
  private int calmSeconds;

  TimelineLimit(byte[] timeline, long perSecondMax, MonotonicClock monotonic) {
    this.timeline = timeline;
    this.perSecondMax = perSecondMax;
    this.monotonic = monotonic;
  }

  byte[] timeline() {
    return timeline;
  }

  boolean isOf(byte[] other) {
    return Arrays.equals(timeline, other);
  }

  /**
   * Takes entries, all or none: their order would be lost otherwise. A batch may be larger than
   * what is left of the limit, and the next one waits longer for it.
   *
   * @param entries at least 1
   * @return null if they are taken, else why not
   */
  synchronized AppendResult.@Nullable TooManyEntries take(int entries) {
    long now = TimeUnit.MILLISECONDS.toNanos(monotonic.millis());
    long nanos = Math.min(WAIT_NANOS_MAX, entries * TimeUnit.SECONDS.toNanos(1) / perSecondMax);
    asked += entries;
    if (takenUntil <= now + EARLY_NANOS) {
      takenUntil = Math.max(takenUntil, now) + nanos;
      return null;
    }
    refused += entries;
    long turn = Math.max(takenUntil, turnsUntil);
    turnsUntil = Math.min(turn + nanos, now + WAIT_NANOS_MAX);
    return new AppendResult.TooManyEntries(
        Math.max(askedPerSecond, perSecondMax + 1),
        perSecondMax,
        Math.max(1, TimeUnit.NANOSECONDS.toMillis(turn - now - EARLY_NANOS)));
  }

  /**
   * Ends a second or so.
   *
   * @param millis how long it was
   * @return whether the timeline still has to be held
   */
  synchronized boolean endSecond(long millis) {
    askedPerSecond = asked * TimeUnit.SECONDS.toMillis(1) / millis;
    refusedPerSecond = refused * TimeUnit.SECONDS.toMillis(1) / millis;
    calmSeconds = askedPerSecond > perSecondMax ? 0 : calmSeconds + 1;
    asked = 0;
    refused = 0;
    return calmSeconds < CALM_SECONDS;
  }

  /** Entries that came in the last second, those that were refused and came again included. */
  synchronized long askedPerSecond() {
    return askedPerSecond;
  }

  synchronized long refusedPerSecond() {
    return refusedPerSecond;
  }

  long perSecondMax() {
    return perSecondMax;
  }
}
