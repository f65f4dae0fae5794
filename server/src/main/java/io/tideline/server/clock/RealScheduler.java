package io.tideline.server.clock;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** See {@link Scheduler#REAL}. */
final class RealScheduler implements Scheduler {

  @Override
  public long millis() {
    return MonotonicClock.SYSTEM.millis();
  }

  @Override
  public long nanos() {
    return MonotonicClock.SYSTEM.nanos();
  }

  @Override
  public boolean await(CountDownLatch latch, long millis) throws InterruptedException {
    return latch.await(millis, TimeUnit.MILLISECONDS);
  }

  @Override
  public <T> T await(CompletableFuture<T> future, long millis)
      throws InterruptedException, ExecutionException, TimeoutException {
    if (millis > 0) {
      CountDownLatch over = new CountDownLatch(1);
      Future<?> timeout = Timeouts.TIMER.schedule(over::countDown, millis, TimeUnit.MILLISECONDS);
      var _ = future.whenComplete((_, _) -> over.countDown());
      try {
        over.await();
      } finally {
        timeout.cancel(false);
      }
    }
    return future.get(0, TimeUnit.MILLISECONDS);
  }

  /**
   * A virtual thread's own timed wait wakes the JVM's timer thread twice: to set the timer and to
   * cancel it. This timer wakes only for a new earliest timeout.
   */
  private static final class Timeouts {
    static final ScheduledThreadPoolExecutor TIMER =
        new ScheduledThreadPoolExecutor(1, Thread.ofPlatform().name("timeouts").daemon().factory());

    static {
      TIMER.setRemoveOnCancelPolicy(true);
      // Comes before nearly all timeouts, so that they are not the earliest.
      var _ = TIMER.scheduleWithFixedDelay(() -> {}, 1, 1, TimeUnit.SECONDS);
    }

    private Timeouts() {}
  }
}
