package io.tideline.lab.torture;

import io.tideline.client.TidelineException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * Threads that each do one thing again and again. What fails although no trouble of nodes explains
 * it is a finding; the actor goes on.
 *
 * <p>Lifetime: {@link #close} waits for the steps under way.
 */
final class Actors implements AutoCloseable {

  interface Step {
    void take() throws IOException, InterruptedException;
  }

  private final Tally tally;
  private final List<Thread> threads = new ArrayList<>();
  private final CountDownLatch closed = new CountDownLatch(1);

  /** Shared by steps; who has it alone has quiet. */
  private final ReadWriteLock turn = new ReentrantReadWriteLock(true);

  Actors(Tally tally) {
    this.tally = tally;
  }

  void start(String name, Duration pause, Step step) {
    threads.add(Thread.ofVirtual().name(name).start(() -> repeat(name, pause, step)));
  }

  private void repeat(String name, Duration pause, Step step) {
    try {
      while (!closed.await(pause.toMillis(), TimeUnit.MILLISECONDS)) {
        try {
          holding(turn.readLock(), step);
        } catch (IOException | RuntimeException e) {
          if (e instanceof TidelineException failed && ChatCalls.isTrouble(failed)) {
            tally.add("calls_in_trouble", 1);
          } else {
            tally.find(name + ": " + e);
          }
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Takes a step while no actor does. */
  void inQuiet(Step step) throws IOException, InterruptedException {
    holding(turn.writeLock(), step);
  }

  private static void holding(Lock lock, Step step) throws IOException, InterruptedException {
    lock.lockInterruptibly();
    try {
      step.take();
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void close() {
    closed.countDown();
    try {
      for (Thread thread : threads) {
        thread.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
