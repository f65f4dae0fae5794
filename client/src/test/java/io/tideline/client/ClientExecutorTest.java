package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class ClientExecutorTest {

  private final AtomicInteger threadsLeft = new AtomicInteger(2);

  /** As the JVM says it when the process may have no more threads. */
  private Thread thread(Runnable task) {
    if (threadsLeft.getAndDecrement() <= 0) {
      throw new OutOfMemoryError("unable to create native thread");
    }
    Thread thread = new Thread(task);
    thread.setDaemon(true);
    return thread;
  }

  @Test
  void noTaskIsLostWhileThereAreNoThreads() throws Exception {
    try (ClientExecutor executor = new ClientExecutor(this::thread, this::thread)) {
      CountDownLatch blocked = new CountDownLatch(1);
      CountDownLatch began = new CountDownLatch(1);
      CountDownLatch done = new CountDownLatch(100);
      executor.execute(
          () -> {
            began.countDown();
            awaitQuietly(blocked);
          });
      began.await();
      for (int i = 0; i < 100; i++) {
        executor.execute(done::countDown);
      }
      assertThat(done.getCount()).isEqualTo(100);
      blocked.countDown();
      assertThat(done.await(20, TimeUnit.SECONDS)).isTrue();
    }
  }

  @Test
  void noTaskWaitsForOneThatBlocksNorInheritsItsInterrupt() throws Exception {
    threadsLeft.set(Integer.MAX_VALUE);
    try (ClientExecutor executor = new ClientExecutor(this::thread, this::thread)) {
      for (int round = 0; round < 200; round++) {
        CountDownLatch all = new CountDownLatch(1 + round % 8);
        for (long left = all.getCount(); left > 0; left--) {
          executor.execute(() -> Thread.currentThread().interrupt());
          executor.execute(
              () -> {
                if (!Thread.currentThread().isInterrupted()) {
                  all.countDown();
                  awaitQuietly(all);
                }
              });
        }
        assertThat(all.await(20, TimeUnit.SECONDS)).isTrue();
      }
    }
  }

  @Test
  void noTaskOfABatchWaitsForAnother() throws Exception {
    threadsLeft.set(Integer.MAX_VALUE);
    try (ClientExecutor executor = new ClientExecutor(this::thread, this::thread)) {
      for (int round = 0; round < 100; round++) {
        int size = 1 + round % 8;
        CountDownLatch all = new CountDownLatch(size);
        executor.executeAll(
            Collections.nCopies(
                size,
                () -> {
                  all.countDown();
                  awaitQuietly(all);
                }));
        assertThat(all.await(20, TimeUnit.SECONDS)).isTrue();
      }
    }
  }

  @Test
  void aTaskThatBlocksDelaysNoTimer() throws Exception {
    threadsLeft.set(Integer.MAX_VALUE);
    try (ClientExecutor executor = new ClientExecutor(this::thread, this::thread)) {
      CountDownLatch second = new CountDownLatch(1);
      CountDownLatch both = new CountDownLatch(1);
      ClientClock.Timer unused =
          executor.schedule(
              0,
              () -> {
                awaitQuietly(second);
                both.countDown();
              });
      ClientClock.Timer unusedToo = executor.schedule(1_000_000, second::countDown);
      assertThat(both.await(20, TimeUnit.SECONDS)).isTrue();
    }
  }

  private static void awaitQuietly(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
