package io.tideline.server.clock;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A clock that threads can wait on. Pauses, periodic tasks and timeouts all follow its one time, so
 * a test that advances a manual scheduler drives them together.
 *
 * <p>Threading: safe for many threads.
 */
public interface Scheduler extends MonotonicClock {

  /** Waits in real time, on {@link MonotonicClock#SYSTEM}. */
  Scheduler REAL = new RealScheduler();

  /** Waits until the latch opens or the time has passed, and returns whether it is open. */
  boolean await(CountDownLatch latch, long millis) throws InterruptedException;

  /** As {@link CompletableFuture#get(long, TimeUnit)}. */
  default <T> T await(CompletableFuture<T> future, long millis)
      throws InterruptedException, ExecutionException, TimeoutException {
    CountDownLatch done = new CountDownLatch(1);
    var _ = future.whenComplete((_, _) -> done.countDown());
    await(done, millis);
    return future.get(0, TimeUnit.MILLISECONDS);
  }

  /** Waits until the time has passed. Retries and polls use a {@link Backoff}. */
  default void sleep(long millis) throws InterruptedException {
    await(new CountDownLatch(1), millis);
  }

  /**
   * Runs a task again and again, on a thread of its own.
   *
   * @param thread gives that thread its name and kind
   * @param firstMillis until the first run
   * @param delayMillis from the end of one run to the start of the next
   */
  default Periodic repeat(
      Thread.Builder thread, long firstMillis, long delayMillis, Periodic.Task task) {
    return Periodic.start(this, thread, firstMillis, delayMillis, task);
  }
}
