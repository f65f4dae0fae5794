package io.tideline.server.clock;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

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
}
