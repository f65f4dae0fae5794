package io.tideline.server.clock;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;

/**
 * A scheduler whose time stands still until a test advances it. A pause counts from the moment its
 * thread begins it, so call {@link #awaitPauses} before {@link #advance}.
 *
 * <p>Threading: safe for many threads.
 */
public final class ManualScheduler implements Scheduler {

  /** A latch cannot notify this monitor, so waiting threads poll it. */
  private static final long POLL_MILLIS = 5;

  // Guarded by this.
  private final Map<Thread, Long> pauseEnds = new HashMap<>();
  private long nowMillis;

  @Override
  public synchronized long millis() {
    return nowMillis;
  }

  @Override
  public synchronized boolean await(CountDownLatch latch, long millis) throws InterruptedException {
    long endMillis = nowMillis + Math.min(millis, Long.MAX_VALUE - nowMillis);
    pauseEnds.put(Thread.currentThread(), endMillis);
    try {
      while (latch.getCount() > 0 && nowMillis < endMillis) {
        wait(POLL_MILLIS);
      }
      return latch.await(0, TimeUnit.MILLISECONDS);
    } finally {
      pauseEnds.remove(Thread.currentThread());
    }
  }

  /** Moves the time, and wakes the threads whose pause is over. It does not wait for them. */
  public synchronized void advance(long millis) {
    nowMillis += millis;
    notifyAll();
  }

  /** Waits until so many threads pause; returns the milliseconds they have left, shortest first. */
  public List<Long> awaitPauses(int threads) {
    return Awaitility.await()
        .pollInSameThread()
        .pollInterval(POLL_MILLIS, TimeUnit.MILLISECONDS)
        .atMost(1, TimeUnit.MINUTES)
        .until(this::pauses, pauses -> pauses.size() >= threads);
  }

  /** Waits until a thread pauses, and advances to the end of that pause; returns by how much. */
  public long skipPause() {
    long millis = awaitPauses(1).getFirst();
    advance(millis);
    return millis;
  }

  private synchronized List<Long> pauses() {
    return pauseEnds.values().stream()
        .map(end -> end - nowMillis)
        .filter(left -> left > 0)
        .sorted()
        .toList();
  }
}
