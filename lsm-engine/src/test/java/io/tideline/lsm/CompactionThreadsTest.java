package io.tideline.lsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.compaction.CompactionPicker.Urgency;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class CompactionThreadsTest {

  @Test
  void aPauseHoldsJobsBackAndCannotBeMadeLonger() {
    try (CompactionThreads threads = new CompactionThreads(1, Thread::new, new EngineClock())) {
      Duration pause = Duration.ofSeconds(1);
      long begun = System.nanoTime();
      threads.pause(pause.toMillis());
      threads.pause(Duration.ofMinutes(1).toMillis());
      CompletableFuture<Duration> waited = new CompletableFuture<>();
      threads.submit(
          Urgency.MERGE, () -> waited.complete(Duration.ofNanos(System.nanoTime() - begun)));

      assertThat(waited).succeedsWithin(Duration.ofSeconds(30));
      assertThat(waited.join()).isGreaterThanOrEqualTo(pause);
    }
  }
}
