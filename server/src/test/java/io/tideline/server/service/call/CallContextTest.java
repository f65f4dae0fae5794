package io.tideline.server.service.call;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.grpc.Deadline;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

final class CallContextTest {

  private static final Deadline PAST = Deadline.after(-1, TimeUnit.SECONDS);

  private final CallMemory memory = new CallMemory(1_000_000, MonotonicClock.SYSTEM);
  private final InstantPauses time = new InstantPauses();

  @Test
  void callWhoseDeadlineHasPassedIsNotBegun() {
    CallContext context = new CallContext(PAST, 1_000, memory);
    assertThat(refusal(context::refuseIfExpired).reason())
        .isEqualTo(ErrorReason.ERROR_REASON_DEADLINE_EXCEEDED);
    new CallContext(Deadline.after(1, TimeUnit.HOURS), 1_000, memory).refuseIfExpired();
    new CallContext(null, 1_000, memory).refuseIfExpired();
  }

  @Test
  void writeThatIsGivenUpHasAnUnknownOutcome() {
    CompletableFuture<String> never = new CompletableFuture<>();
    Failure byCaller = refusal(() -> new CallContext(PAST, 1_000, memory).awaitWrite(never));
    assertThat(byCaller.reason()).isEqualTo(ErrorReason.ERROR_REASON_DEADLINE_EXCEEDED);
    assertThat(byCaller.message()).contains("may or may not have happened", "message_key");
    Failure byNode = refusal(() -> new CallContext(null, 1, memory).awaitWrite(never));
    assertThat(byNode.reason()).isEqualTo(ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN);
  }

  @Test
  void readThatIsGivenUpHasDoneNothing() {
    CompletableFuture<String> never = new CompletableFuture<>();
    Failure byCaller = refusal(() -> new CallContext(PAST, 1_000, memory).awaitRead(never));
    assertThat(byCaller.reason()).isEqualTo(ErrorReason.ERROR_REASON_DEADLINE_EXCEEDED);
    assertThat(byCaller.message()).contains("nothing was done");
    Failure byNode = refusal(() -> new CallContext(null, 1, memory).awaitRead(never));
    assertThat(byNode.reason()).isEqualTo(ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE);
    assertThat(byNode.retryAfterMillis()).isPositive();
  }

  @Test
  void answerInTimeIsPassedOn() throws Exception {
    CallContext context = new CallContext(null, 1_000, memory);
    assertThat(context.awaitRead(CompletableFuture.completedFuture("r"))).isEqualTo("r");
    assertThat(context.awaitWrite(CompletableFuture.completedFuture("w"))).isEqualTo("w");
  }

  @Test
  void partitionWithoutLeaderForMomentIsWaitedForAndMemoryOfAttemptGivenBack() throws Exception {
    CallContext context = context();
    context.reserve(1_000);
    accepted(context).reserve(5_000);

    // The moment is a quarter of the call's time.
    while (time.millis() < 250) {
      long before = time.millis();
      assertThat(context.retriesAfterPause(unavailable(CallContext.MOMENT_MILLIS))).isTrue();
      long longest = before == 0 ? 20 : 40;
      assertThat(time.millis() - before).isBetween(longest / 2, longest);
      assertThat(memory.usedBytes()).isEqualTo(1_000);
      context.reserve(5_000);
    }

    assertThat(context.retriesAfterPause(unavailable(CallContext.MOMENT_MILLIS))).isFalse();
    context.releaseAll();
    assertThat(memory.usedBytes()).isZero();
  }

  @Test
  void callerHearsAtOnceOfWhatTakesLonger() throws Exception {
    assertThat(accepted(context()).retriesAfterPause(unavailable(CallContext.MOMENT_MILLIS)))
        .isTrue();
    assertThat(accepted(context()).retriesAfterPause(unavailable(CallContext.MOMENT_MILLIS + 1)))
        .isFalse();
    assertThat(accepted(context()).retriesAfterPause(unavailable(0))).isFalse();
    assertThat(
            accepted(context())
                .retriesAfterPause(
                    Failure.of(ErrorReason.ERROR_REASON_SHUTTING_DOWN, "").withRetryAfterMillis(1)))
        .isFalse();
    assertThat(accepted(new CallContext(PAST, 1_000, memory)).retriesAfterPause(unavailable(1)))
        .isFalse();
    // The node that has passed it on knows better where to ask next.
    assertThat(
            accepted(new CallContext(null, 1_000, memory, true)).retriesAfterPause(unavailable(1)))
        .isFalse();
  }

  private CallContext accepted(CallContext context) {
    context.pauseBy(time);
    context.accepted();
    return context;
  }

  private static Failure unavailable(long retryAfterMillis) {
    return Failure.of(ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE, "")
        .withRetryAfterMillis(retryAfterMillis);
  }

  @Test
  void memoryIsRefusedWhenFullAndGivenBackOnce() {
    CallContext first = context();
    CallContext second = context();
    first.reserve(600_000);
    second.reserve(800_000);
    // The last one in gets what he needs.
    second.reserve(100_000);
    Failure full = refusal(() -> context().reserve(100_000));
    assertThat(full.reason()).isEqualTo(ErrorReason.ERROR_REASON_IN_FLIGHT_BYTES);
    assertThat(full.limit()).isEqualTo("1000000 bytes");
    assertThat(full.retryAfterMillis()).isPositive();
    assertThat(memory.usedBytes()).isEqualTo(1_500_000);

    first.releaseAll();
    first.releaseAll();
    assertThat(memory.usedBytes()).isEqualTo(900_000);
    second.releaseAll();
    assertThat(memory.usedBytes()).isZero();
  }

  @Test
  void whoNeedsLittleIsServedBesideThoseWhoNeedAll() {
    context().reserve(5_000_000);
    CallContext small = context();
    for (int i = 0; i < 25; i++) {
      small.reserve(10_000);
    }
    assertThat(refusal(() -> small.reserve(10_000)).reason())
        .isEqualTo(ErrorReason.ERROR_REASON_IN_FLIGHT_BYTES);
  }

  private CallContext context() {
    return new CallContext(null, 1_000, memory);
  }

  private static Failure refusal(ThrowingCallable call) {
    FailureException thrown = catchThrowableOfType(FailureException.class, call);
    assertThat(thrown).isNotNull();
    return thrown.failure();
  }

  /** A time that only pauses move, each at once to its end. */
  private static final class InstantPauses implements Scheduler {
    private long nowMillis;

    @Override
    public long millis() {
      return nowMillis;
    }

    @Override
    public boolean await(CountDownLatch latch, long millis) {
      nowMillis += millis;
      return latch.getCount() == 0;
    }
  }
}
