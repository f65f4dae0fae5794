package io.tideline.server.clock;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A task that a {@link Scheduler} repeats. A run that throws an unchecked exception is logged, and
 * the next one still takes place.
 *
 * <p>Threading: safe for many threads, but the task must not wait for its own end.
 */
public final class Periodic implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Periodic.class);

  /** One run. An interrupt ends all runs. */
  @FunctionalInterface
  public interface Task {
    void run() throws InterruptedException;
  }

  private final CountDownLatch stopped;
  private final Thread thread;

  private Periodic(CountDownLatch stopped, Thread thread) {
    this.stopped = stopped;
    this.thread = thread;
  }

  static Periodic start(
      Scheduler scheduler, Thread.Builder thread, long firstMillis, long delayMillis, Task task) {
    if (delayMillis < 1) {
      throw new IllegalArgumentException("delayMillis is " + delayMillis + "; the minimum is 1");
    }
    CountDownLatch stopped = new CountDownLatch(1);
    Runnable loop =
        () -> {
          try {
            long millis = firstMillis;
            while (!scheduler.await(stopped, millis)) {
              runOnce(task);
              millis = delayMillis;
            }
          } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
          }
        };
    return new Periodic(stopped, thread.start(loop));
  }

  private static void runOnce(Task task) throws InterruptedException {
    try {
      task.run();
    } catch (RuntimeException e) {
      LOG.error("the periodic task {} has failed", Thread.currentThread().getName(), e);
    }
  }

  /** Starts no further run, and interrupts the one under way. Returns at once. */
  public void cancel() {
    stopped.countDown();
    thread.interrupt();
  }

  /** After {@link #cancel}: whether the last run has ended within so much real time. */
  public boolean awaitEnd(Duration timeout) throws InterruptedException {
    return thread.join(timeout);
  }

  /**
   * Starts no further run, and waits for the one under way. That run is interrupted only if the
   * caller is.
   */
  @Override
  public void close() {
    stopped.countDown();
    boolean isInterrupted = false;
    while (thread.isAlive()) {
      try {
        thread.join();
      } catch (InterruptedException _) {
        isInterrupted = true;
        thread.interrupt();
      }
    }
    if (isInterrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
