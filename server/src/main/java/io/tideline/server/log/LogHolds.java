package io.tideline.server.log;

import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.clock.Timeout;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Keeps segments that no group needs for readers that copy the log elsewhere. Their entries stay
 * readable, also those of groups that were destroyed.
 *
 * <p>A hold never stands in the way for long. It ends unless it is renewed, it keeps only the
 * newest part of the log, and it yields to {@link #wantGone}. Holds do not survive a restart.
 *
 * <p>Threading: safe for many threads; {@code this} guards everything.
 */
public final class LogHolds {

  /** How long holders have to copy segments that are wanted gone; a sound one takes seconds. */
  static final long PATIENCE_MILLIS = 30_000;

  /**
   * What a holder learns when it renews.
   *
   * @param newestSegment once the holder has copied all that is committed now, it needs no earlier
   *     segment
   * @param isUrgent whether somebody waits for segments that this hold keeps
   */
  public record Renewed(long newestSegment, boolean isUrgent) {}

  private record Hold(long firstSegment, Timeout lease) {}

  private final Segments segments;
  private final MonotonicClock monotonic;
  private final Map<String, Hold> holds = new HashMap<>();

  /** By the last segment that is wanted gone: when holds stop keeping it. */
  private final TreeMap<Long, Timeout> wanted = new TreeMap<>();

  LogHolds(Segments segments, MonotonicClock monotonic) {
    this.segments = segments;
    this.monotonic = monotonic;
  }

  /**
   * Takes a hold, or renews it.
   *
   * @param firstSegment the holder needs no earlier one; 0 if it cannot say
   */
  public synchronized Renewed renew(String holder, long firstSegment, long leaseMillis) {
    long newest = segments.newest().number();
    Hold before = holds.get(holder);
    // A number beyond the newest is of the log that this node had before it lost its disk.
    long first =
        Math.max(
            firstSegment > newest ? 0 : firstSegment,
            before == null ? segments.oldest().number() : before.firstSegment());
    holds.put(holder, new Hold(first, monotonic.after(leaseMillis, TimeUnit.MILLISECONDS)));
    wanted.headMap(segments.oldest().number()).clear();
    return new Renewed(newest, wanted.ceilingKey(first) != null);
  }

  /** Ends a hold, if there is one of this name. */
  public synchronized void release(String holder) {
    holds.remove(holder);
  }

  /**
   * Asks holders to finish with all segments up to this one. After {@value #PATIENCE_MILLIS} ms
   * their holds no longer keep them.
   */
  public synchronized void wantGone(long lastSegment) {
    wanted.headMap(segments.oldest().number()).clear();
    if (wanted.ceilingKey(lastSegment) == null) {
      wanted.put(lastSegment, monotonic.after(PATIENCE_MILLIS, TimeUnit.MILLISECONDS));
    }
  }

  /** Whether a hold keeps a segment. */
  synchronized boolean keeps(long segment) {
    Map.Entry<Long, Timeout> want = wanted.ceilingEntry(segment);
    return isAnyTaken()
        && (want == null || !want.getValue().isExpired())
        && holds.values().stream().anyMatch(hold -> hold.firstSegment() <= segment);
  }

  synchronized boolean isAnyTaken() {
    holds.values().removeIf(hold -> hold.lease().isExpired());
    return !holds.isEmpty();
  }
}
