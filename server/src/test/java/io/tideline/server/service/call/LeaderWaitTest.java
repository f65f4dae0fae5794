package io.tideline.server.service.call;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.service.error.Failure;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

/** How long a call waits for a hand-over. */
final class LeaderWaitTest {

  private static final Failure ELECTING =
      Failure.of(ERROR_REASON_PARTITION_UNAVAILABLE, "electing")
          .withRetryAfterMillis(CallContext.MOMENT_MILLIS);

  private long now;

  @Test
  void aListThatHasQueuedStillOutlastsASlowHandOver() throws InterruptedException {
    CallContext context =
        new CallContext(null, 60_000, new CallMemory(1 << 20, MonotonicClock.SYSTEM));
    context.pauseBy(
        new Scheduler() {
          @Override
          public long millis() {
            return now;
          }

          @Override
          public boolean await(CountDownLatch latch, long millis) {
            now += millis;
            return false;
          }
        });
    context.accepted();
    now += 3_000;
    assertThat(context.retriesAfterPause(ELECTING)).as("another call").isFalse();

    context.failsByRow();
    assertThat(context.retriesAfterPause(ELECTING)).isTrue();
    now += 1_500;
    assertThat(context.retriesAfterPause(ELECTING)).isTrue();
    now += 600;
    assertThat(context.retriesAfterPause(ELECTING)).isFalse();
  }
}
