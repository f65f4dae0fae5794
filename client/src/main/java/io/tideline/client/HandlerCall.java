package io.tideline.client;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One call of a worker's handler, which counts as failed when the worker's patience is over. It may
 * still succeed after that. Thread-safe.
 */
final class HandlerCall {

  final long leaseId;
  final ChangePage page;

  private final ClientClock clock;
  private final long patienceNanos;
  private final long beganNanoTime;
  private final CountDownLatch ended = new CountDownLatch(1);

  /** Written before {@link #ended} opens, and read after that. */
  private @Nullable Throwable thrown;

  HandlerCall(long leaseId, ChangePage page, Duration patience, ClientClock clock) {
    this.leaseId = leaseId;
    this.page = page;
    this.clock = clock;
    this.patienceNanos = TimeUnit.NANOSECONDS.convert(patience);
    this.beganNanoTime = clock.nanoTime();
  }

  /**
   * @param error null if the handler has returned
   */
  void end(@Nullable Throwable error) {
    thrown = error;
    ended.countDown();
  }

  /** Waits until the call has ended, or the patience is over. */
  void await() throws InterruptedException {
    boolean unused = ended.await(patienceNanos, TimeUnit.NANOSECONDS);
  }

  boolean isRunning() {
    return ended.getCount() > 0;
  }

  boolean hasSucceeded() {
    return !isRunning() && thrown == null;
  }

  /** Whether the call has ended, or the patience is over. */
  boolean isDecided() {
    return !isRunning() || clock.nanoTime() - beganNanoTime >= patienceNanos;
  }

  /** Why a decided call counts as failed; empty if it has succeeded. */
  Optional<String> error() {
    return isRunning()
        ? Optional.of(
            "the handler has not returned within %d ms"
                .formatted(TimeUnit.NANOSECONDS.toMillis(patienceNanos)))
        : Optional.ofNullable(thrown).map(Throwable::toString);
  }
}
