package io.tideline.server.transfer;

import com.google.common.base.Ticker;
import io.tideline.server.clock.MonotonicClock;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Lets bytes pass at a steady rate: each caller waits for those before it.
 *
 * <p>Threading: safe for many threads.
 */
public final class RateLimit {

  /** Time that was not used may be made up for, since sleeps and syncs take longer than asked. */
  private static final long CREDIT_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final MonotonicClock clock;
  private final LongSupplier bytesPerSecond;

  /** When everything let through so far has passed. Guarded by this. */
  private long freeAtNanos;

  /**
   * @param bytesPerSecond the present rate, 0 for no limit; asked by one thread at a time
   */
  public RateLimit(MonotonicClock clock, LongSupplier bytesPerSecond) {
    this.clock = clock;
    this.bytesPerSecond = bytesPerSecond;
    this.freeAtNanos = clock.nanos();
  }

  /** Of a fixed rate. */
  RateLimit(Ticker ticker, long bytesPerSecond) {
    this(MonotonicClock.ofNanos(ticker::read), () -> bytesPerSecond);
  }

  /** Returns when the bytes may pass. */
  public void pass(long bytes) throws InterruptedException {
    TimeUnit.NANOSECONDS.sleep(reserve(bytes));
  }

  /** Nanoseconds until the bytes may pass. */
  public synchronized long reserve(long bytes) {
    long rate = bytesPerSecond.getAsLong();
    if (rate == 0) {
      return 0;
    }
    long now = clock.nanos();
    long wait = Math.max(-CREDIT_NANOS, freeAtNanos - now);
    freeAtNanos = now + wait + Math.round(bytes * 1e9 / rate);
    return Math.max(0, wait);
  }
}
