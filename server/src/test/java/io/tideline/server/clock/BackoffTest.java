package io.tideline.server.clock;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

final class BackoffTest {

  private final ManualScheduler scheduler = new ManualScheduler();
  private final List<Long> attemptMillis = new ArrayList<>();

  @AutoClose("shutdownNow")
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

  @Test
  void pausesGrowUpToTheirLimit() {
    assertThat(five(Backoff.fixed(scheduler, 7))).containsExactly(7L, 7L, 7L, 7L, 7L);
    assertThat(five(Backoff.linear(scheduler, 5, 18))).containsExactly(5L, 10L, 15L, 18L, 18L);
    assertThat(five(Backoff.exponential(scheduler, 2, 9))).containsExactly(2L, 4L, 8L, 9L, 9L);
    assertThat(five(Backoff.exponential(scheduler, 1L << 61, Long.MAX_VALUE)))
        .isSorted()
        .endsWith(Long.MAX_VALUE);
  }

  @Test
  void aResetStartsWithTheFirstPause() {
    Backoff backoff = Backoff.exponential(scheduler, 2, 100);
    List<Long> first = five(backoff);

    backoff.reset();

    assertThat(five(backoff)).isEqualTo(first);
  }

  @Test
  void aFirstPauseOutOfRangeIsRefused() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Backoff.exponential(scheduler, 0, 9))
        .withMessage("firstMillis is 0; it must be from 1 to 9");
    assertThatIllegalArgumentException().isThrownBy(() -> Backoff.linear(scheduler, 10, 9));
  }

  @Test
  void aPollEndsWhenItsConditionHolds() throws Exception {
    Future<Boolean> poll = poll(1_000, 2);

    scheduler.skipPause();

    assertThat(poll.get()).isTrue();
    assertThat(attemptMillis).containsExactly(0L, 10L);
  }

  @Test
  void aPollTriesOnceMoreAfterItsTimeout() throws Exception {
    Future<Boolean> poll = poll(25, Integer.MAX_VALUE);

    scheduler.skipPause();
    scheduler.skipPause();

    assertThat(poll.get()).isFalse();
    assertThat(attemptMillis).containsExactly(0L, 10L, 30L);
  }

  private Future<Boolean> poll(long timeoutMillis, int attemptsNeeded) {
    Timeout timeout = scheduler.after(timeoutMillis, MILLISECONDS);
    Backoff backoff = Backoff.exponential(scheduler, 10, 100);
    return threads.submit(
        () ->
            backoff.until(
                timeout,
                () -> {
                  attemptMillis.add(scheduler.millis());
                  return attemptMillis.size() == attemptsNeeded;
                }));
  }

  private static List<Long> five(Backoff backoff) {
    return Stream.generate(backoff::nextMillis).limit(5).toList();
  }
}
