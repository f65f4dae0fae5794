package io.tideline.server.round;

import com.sun.management.OperatingSystemMXBean;
import io.tideline.server.clock.MonotonicClock;
import java.lang.management.ManagementFactory;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.DoubleSupplier;

/**
 * Whether the processors of this machine, or of its container, are nearly used up. Calls then queue
 * for them anyway, so gathering work shortens their wait. It is measured only while somebody asks.
 *
 * <p>Threading: safe for many threads; never blocks.
 */
public final class ProcessorLoad {
  public static final ProcessorLoad MACHINE =
      new ProcessorLoad(
          () -> ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getCpuLoad(),
          Thread::startVirtualThread,
          MonotonicClock.SYSTEM);

  static final long SAMPLE_MILLIS = 250;

  /** An older sample says nothing of the present. */
  static final long VALID_MILLIS = 1_000;

  private static final double BUSY_LOAD = 0.75;

  private final DoubleSupplier load;
  private final Executor threads;
  private final MonotonicClock monotonic;
  private final AtomicLong sampleDueMillis = new AtomicLong(Long.MIN_VALUE);
  private volatile long busyUntilMillis = Long.MIN_VALUE;

  /**
   * @param load since it was last asked, from 0 to 1; may read files
   */
  ProcessorLoad(DoubleSupplier load, Executor threads, MonotonicClock monotonic) {
    this.load = load;
    this.threads = threads;
    this.monotonic = monotonic;
  }

  public boolean isBusy() {
    long now = monotonic.millis();
    long due = sampleDueMillis.get();
    if (now >= due && sampleDueMillis.compareAndSet(due, now + SAMPLE_MILLIS)) {
      threads.execute(
          () -> busyUntilMillis = load.getAsDouble() >= BUSY_LOAD ? now + VALID_MILLIS : now);
    }
    return now < busyUntilMillis;
  }
}
