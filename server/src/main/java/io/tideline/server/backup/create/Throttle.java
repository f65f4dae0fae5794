package io.tideline.server.backup.create;

import io.tideline.server.clock.MonotonicClock;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Paces the tables that a node's backups copy. The automatic limit protects writers, and so holds
 * only while there are some.
 *
 * <p>Threading: safe for many threads.
 */
final class Throttle {

  static final long AUTOMATIC_BYTES_PER_SECOND = 64 << 20;

  private static final long SAMPLE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** Syncs of the log a second that mean writers. An idle cluster's own entries cause fewer. */
  private static final long BUSY_SYNCS_PER_SECOND = 50;

  /** Time that was not used may be made up for, since sleeps and syncs take longer than asked. */
  private static final long CREDIT_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final LongSupplier setting;
  private final LongSupplier logSyncs;
  private final MonotonicClock clock;

  // Guarded by this.
  private long freeAtNanos;
  private long sampledAtNanos;
  private long sampledSyncs;
  private boolean hasWriters;

  /**
   * @param setting bytes a second; 0 for automatic
   * @param logSyncs counts the syncs of this node's log
   */
  Throttle(LongSupplier setting, LongSupplier logSyncs, MonotonicClock clock) {
    this.setting = setting;
    this.logSyncs = logSyncs;
    this.clock = clock;
    this.freeAtNanos = clock.nanos();
    this.sampledAtNanos = freeAtNanos;
    this.sampledSyncs = logSyncs.getAsLong();
  }

  void pass(int bytes) throws InterruptedException {
    TimeUnit.NANOSECONDS.sleep(reserve(bytes));
  }

  /** Nanoseconds until the bytes may pass. */
  synchronized long reserve(int bytes) {
    long now = clock.nanos();
    long limit = setting.getAsLong();
    if (limit == 0 && !hasWriters(now)) {
      return 0;
    }
    long wait = Math.max(-CREDIT_NANOS, freeAtNanos - now);
    double perSecond = limit == 0 ? AUTOMATIC_BYTES_PER_SECOND : limit;
    freeAtNanos = now + wait + Math.round(bytes * 1e9 / perSecond);
    return Math.max(0, wait);
  }

  private boolean hasWriters(long now) {
    long elapsed = now - sampledAtNanos;
    if (elapsed >= SAMPLE_NANOS) {
      long syncs = logSyncs.getAsLong();
      // Writers that the copy slows down sync less often, so it takes far fewer to stay busy.
      double needed = hasWriters ? 1 : BUSY_SYNCS_PER_SECOND * (elapsed / 1e9);
      hasWriters = syncs - sampledSyncs >= needed;
      sampledSyncs = syncs;
      sampledAtNanos = now;
    }
    return hasWriters;
  }
}
