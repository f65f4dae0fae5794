package io.tideline.server.backup.create;

import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.transfer.RateLimit;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Decides how fast a node's backups copy tables. The automatic limit protects writers, and so holds
 * only while there are some.
 *
 * <p>Threading: its {@link RateLimit} asks it by one thread at a time.
 */
final class BackupRate {

  static final long AUTOMATIC_BYTES_PER_SECOND = 64 << 20;

  private static final long SAMPLE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** Syncs of the log a second that mean writers. An idle cluster's own entries cause fewer. */
  private static final long BUSY_SYNCS_PER_SECOND = 50;

  private final LongSupplier setting;
  private final LongSupplier logSyncs;
  private final MonotonicClock clock;

  private long sampledAtNanos;
  private long sampledSyncs;
  private boolean hasWriters;

  /**
   * @param setting bytes a second; 0 for automatic
   * @param logSyncs counts the syncs of this node's log
   */
  static RateLimit limit(LongSupplier setting, LongSupplier logSyncs, MonotonicClock clock) {
    return new RateLimit(clock, new BackupRate(setting, logSyncs, clock)::bytesPerSecond);
  }

  private BackupRate(LongSupplier setting, LongSupplier logSyncs, MonotonicClock clock) {
    this.setting = setting;
    this.logSyncs = logSyncs;
    this.clock = clock;
    this.sampledAtNanos = clock.nanos();
    this.sampledSyncs = logSyncs.getAsLong();
  }

  private long bytesPerSecond() {
    long set = setting.getAsLong();
    return set == 0 && hasWriters(clock.nanos()) ? AUTOMATIC_BYTES_PER_SECOND : set;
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
