package io.tideline.server.clock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class SchedulerTest {

  private final ManualScheduler scheduler = new ManualScheduler();
  private final Thread.Builder thread = Thread.ofVirtual().name("periodic");
  private final List<Long> runEndMillis = new CopyOnWriteArrayList<>();

  @Test
  void aRealPauseEndsWithItsTimeOrItsLatch() throws Exception {
    Timeout timeout = Scheduler.REAL.after(2, TimeUnit.MILLISECONDS);

    assertThat(Scheduler.REAL.await(new CountDownLatch(1), 2)).isFalse();

    assertThat(timeout.isExpired()).isTrue();
    assertThat(Scheduler.REAL.await(new CountDownLatch(0), Long.MAX_VALUE)).isTrue();
  }

  @Test
  void theDelayCountsFromTheEndOfARun() {
    try (Periodic _ = scheduler.repeat(thread, 5, 100, this::runFor30Millis)) {
      for (int i = 0; i < 4; i++) {
        scheduler.skipPause();
      }
    }

    assertThat(runEndMillis).containsExactly(35L, 165L);
  }

  @Test
  void aRunThatFailsIsNotTheLast() {
    Periodic.Task failing =
        () -> {
          runEndMillis.add(scheduler.millis());
          throw new IllegalStateException("planted");
        };
    try (Periodic _ = scheduler.repeat(thread, 0, 100, failing)) {
      scheduler.skipPause();
      scheduler.awaitPauses(1);
    }

    assertThat(runEndMillis).containsExactly(0L, 100L);
  }

  @Test
  void closeWaitsForTheRunUnderWay() throws Exception {
    Periodic periodic = scheduler.repeat(thread, 0, 100, this::runFor30Millis);
    scheduler.awaitPauses(1);
    Thread closer = thread.start(periodic::close);
    await().until(() -> closer.getState() == Thread.State.WAITING);

    scheduler.advance(30);
    closer.join();

    assertThat(runEndMillis).containsExactly(30L);
  }

  @Test
  void cancelInterruptsTheRunUnderWay() throws Exception {
    Periodic periodic = scheduler.repeat(thread, 0, 100, this::runFor30Millis);
    scheduler.awaitPauses(1);

    periodic.cancel();

    assertThat(periodic.awaitEnd(Duration.ofMinutes(1))).isTrue();
    assertThat(runEndMillis).isEmpty();
  }

  @Test
  void aCallerOfCloseThatIsInterruptedPassesThatOnAndKeepsIt() {
    Periodic periodic = scheduler.repeat(thread, 0, 100, this::runFor30Millis);
    scheduler.awaitPauses(1);

    Thread.currentThread().interrupt();
    periodic.close();

    assertThat(Thread.interrupted()).isTrue();
    assertThat(runEndMillis).isEmpty();
  }

  private void runFor30Millis() throws InterruptedException {
    scheduler.sleep(30);
    runEndMillis.add(scheduler.millis());
  }
}
