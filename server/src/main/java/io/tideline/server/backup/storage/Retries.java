package io.tideline.server.backup.storage;

import io.tideline.server.clock.Backoff;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.clock.Timeout;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides how often the requests to one server are repeated after failures that may pass. Each gets
 * three attempts. It gets more until its timeout, but only once the server was reached, so that a
 * mistyped endpoint fails at once.
 *
 * <p>Threading: safe for many threads.
 */
public final class Retries {
  private static final int ATTEMPTS_MIN = 3;

  private static final long FIRST_PAUSE_MILLIS = 250;
  private static final long PAUSE_MILLIS_MAX = 5_000;
  private static final long WARNING_INTERVAL_SECONDS = 30;
  private static final ScopedValue<BooleanSupplier> CONDITION = ScopedValue.newInstance();
  private static final Logger LOG = LoggerFactory.getLogger(Retries.class);

  /** Calls of a store, by the current thread. */
  public interface Requests {
    void run() throws IOException;
  }

  private final Scheduler scheduler;
  private final long timeoutMillis;
  private volatile boolean wasReached;

  /** Guarded by this. */
  private Timeout nextWarning;

  Retries(Scheduler scheduler, long timeoutMillis) {
    this.scheduler = scheduler;
    this.timeoutMillis = timeoutMillis;
    this.nextWarning = scheduler.after(0, TimeUnit.SECONDS);
  }

  /** Runs requests that get more than three attempts only while a condition holds. */
  public static void onlyWhile(BooleanSupplier condition, Requests requests) throws IOException {
    var _ =
        ScopedValue.where(CONDITION, condition)
            .call(
                () -> {
                  requests.run();
                  return requests;
                });
  }

  /** Runs a clean-up, which must not hold up a job that has failed or was cancelled. */
  public static void briefly(Requests requests) throws IOException {
    onlyWhile(() -> false, requests);
  }

  /** The server has served a request, or said that it is busy. */
  void noteReached() {
    wasReached = true;
  }

  Attempts begin() {
    return new Attempts();
  }

  private synchronized void warn(TargetException failure) {
    if (nextWarning.isExpired()) {
      nextWarning = scheduler.after(WARNING_INTERVAL_SECONDS, TimeUnit.SECONDS);
      LOG.warn("retrying for up to {} s: {}", timeoutMillis / 1_000, failure.getMessage());
    }
  }

  /** Those of one request. Confined to its thread. */
  final class Attempts {
    private final Timeout timeout = scheduler.after(timeoutMillis, TimeUnit.MILLISECONDS);
    private final Backoff backoff =
        Backoff.exponential(scheduler, FIRST_PAUSE_MILLIS, PAUSE_MILLIS_MAX);
    private int failures;

    /** Waits until the next attempt is due, or throws the failure if there is none. */
    void awaitNext(TargetException failure) throws IOException {
      failures++;
      requireAnother(failure);
      if (failures >= ATTEMPTS_MIN) {
        warn(failure);
      }
      long millis = backoff.nextMillis();
      try {
        // With jitter, so that requests that were throttled together do not return together.
        scheduler.sleep(ThreadLocalRandom.current().nextLong(millis / 2, millis));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted before a retry: " + failure.getMessage());
      }
      requireAnother(failure);
    }

    private void requireAnother(TargetException failure) throws TargetException {
      if (failures >= ATTEMPTS_MIN
          && (!wasReached || timeout.isExpired() || !CONDITION.orElse(() -> true).getAsBoolean())) {
        throw failure;
      }
    }
  }
}
