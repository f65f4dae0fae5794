package io.tideline.server.pacing;

import io.tideline.server.clock.MonotonicClock;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntSupplier;

/**
 * The part of its time that a partition gives to costly writes. One per node: when more partitions
 * have slow writes than half the processors, they divide what so many would get. The other half is
 * for the partitions that this node follows, whose leaders do the same.
 *
 * <p>Threading: safe for many threads.
 */
public final class ApplyShares {

  /** For so long after a slow write its partition counts. Longer than any pause between two. */
  private static final long COUNTED_MILLIS = 5_000;

  private final IntSupplier percent;
  private final int fullShares;
  private final MonotonicClock monotonic;

  /** By partition id, when it last had a slow write. Guarded by this. */
  private final Map<Long, Long> slowMillis = new HashMap<>();

  /**
   * @param percent of one partition's time, 1 to 100; may change
   */
  public ApplyShares(IntSupplier percent, int processors, MonotonicClock monotonic) {
    this.percent = percent;
    this.fullShares = Math.max(1, processors / 2);
    this.monotonic = monotonic;
  }

  public int percent() {
    return percent.getAsInt();
  }

  public boolean isUnlimited() {
    return percent() == 100;
  }

  public synchronized void noteSlow(long partitionId) {
    slowMillis.put(partitionId, monotonic.millis());
  }

  /** The time in which a partition earns so much work. */
  public synchronized long nanosToEarn(long workNanos) {
    long oldest = monotonic.millis() - COUNTED_MILLIS;
    slowMillis.values().removeIf(millis -> millis < oldest);
    return workNanos * 100 * Math.max(fullShares, slowMillis.size()) / fullShares / percent();
  }
}
