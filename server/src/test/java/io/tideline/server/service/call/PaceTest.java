package io.tideline.server.service.call;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.grpc.Context;
import io.grpc.Deadline;
import io.tideline.lsm.prefetch.SlowReads;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.FanOutRequest;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.service.error.FailureException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

final class PaceTest {

  private static final int MANY = 2 * Runtime.getRuntime().availableProcessors();

  private final CallMemory memory = new CallMemory(1 << 20, MonotonicClock.SYSTEM);

  @Test
  void lightWorkRunsBesideAnyAmountOfHeavyWork() throws Exception {
    AtomicBoolean over = new AtomicBoolean();
    CountDownLatch heavy = new CountDownLatch(MANY);
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < MANY; i++) {
      threads.add(Thread.startVirtualThread(() -> workUntil(over, heavy)));
    }
    assertThat(heavy.await(20, TimeUnit.SECONDS)).as("each has had a turn").isTrue();
    CountDownLatch light = new CountDownLatch(1);
    Thread.startVirtualThread(light::countDown);
    assertThat(light.await(20, TimeUnit.SECONDS)).isTrue();
    over.set(true);
    for (Thread thread : threads) {
      thread.join();
    }
  }

  private void workUntil(AtomicBoolean over, CountDownLatch begun) {
    boolean first = true;
    try (Pace pace = new Pace(new CallContext(null, 1_000, memory))) {
      while (!over.get()) {
        pace.work(Pace.SLICE_BYTES);
        if (first) {
          begun.countDown();
          first = false;
        }
      }
    } catch (InterruptedException e) {
      throw new AssertionError("nobody interrupts it", e);
    }
  }

  @Test
  void aCallKeepsTheTurnForItsLargeRequestUntilItWaits() throws Exception {
    List<CallContext> calls = new ArrayList<>();
    try {
      for (int i = 0; i < Math.max(1, Runtime.getRuntime().availableProcessors() - 1); i++) {
        calls.add(new CallContext(null, 60_000, memory));
        calls.getLast().beginHeavyWork();
      }
      CallContext late =
          new CallContext(Deadline.after(100, TimeUnit.MILLISECONDS), 60_000, memory);
      FailureException thrown = catchThrowableOfType(FailureException.class, late::beginHeavyWork);
      assertThat(thrown).isNotNull();
      assertThat(thrown.failure().reason()).isEqualTo(ErrorReason.ERROR_REASON_DEADLINE_EXCEEDED);
      assertThat(calls.getFirst().awaitRead(CompletableFuture.completedFuture("read")))
          .isEqualTo("read");
      calls.add(new CallContext(null, 60_000, memory));
      calls.getLast().beginHeavyWork();
    } finally {
      calls.forEach(CallContext::releaseAll);
    }
  }

  @Test
  void theLargestFanOutTakesATurnEvenWithTheSmallestIds() throws Exception {
    assertThat(turnsOfAFanOut(1_000)).isZero();
    assertThat(turnsOfAFanOut(10_000)).isOne();
  }

  private static int turnsOfAFanOut(int inboxes) throws InterruptedException {
    FanOutRequest.Builder request = FanOutRequest.newBuilder();
    for (int user = 0; user < inboxes; user++) {
      request.addInboxesBuilder().addFieldsBuilder().setInt64Value(user);
    }
    int free = Pace.TURNS.availablePermits();
    CallContext call =
        new CallContext(null, 60_000, new CallMemory(64 << 20, MonotonicClock.SYSTEM));
    try {
      var _ =
          RequestReader.of(FanOutRequest.getDefaultInstance())
              .read(request.build().toByteArray(), call);
      return free - Pace.TURNS.availablePermits();
    } finally {
      call.releaseAll();
    }
  }

  @Test
  void aSlowReadGivesItsTurnBack() throws Exception {
    int free = Pace.TURNS.availablePermits();
    try (Pace pace = new Pace(new CallContext(null, 60_000, memory))) {
      pace.work(Pace.SLICE_BYTES);
      assertThat(Pace.TURNS.availablePermits()).isEqualTo(free - 1);
      SlowReads.announce();
      assertThat(Pace.TURNS.availablePermits()).isEqualTo(free);
    }
    assertThat(Pace.TURNS.availablePermits()).isEqualTo(free);
  }

  /** As by a read of a disk that hangs. */
  @Test
  void aTurnThatIsNotGivenBackHoldsUpNobodyForLong() throws Exception {
    List<CallContext> calls = new ArrayList<>();
    try {
      for (int i = 0; i < Math.max(2, Runtime.getRuntime().availableProcessors()); i++) {
        calls.add(new CallContext(null, 60_000, memory));
        calls.getLast().beginHeavyWork();
      }
    } finally {
      calls.forEach(CallContext::releaseAll);
    }
    lightWorkRunsBesideAnyAmountOfHeavyWork();
  }

  @Test
  void workEndsWithItsDeadlineAndWithItsCaller() throws Exception {
    assertEnds(new CallContext(Deadline.after(-1, TimeUnit.SECONDS), 1_000, memory));
    try (Context.CancellableContext call = Context.current().withCancellation()) {
      CallContext context = call.call(() -> new CallContext(null, 1_000, memory));
      try (Pace pace = new Pace(context)) {
        pace.work(Pace.SLICE_BYTES);
      }
      call.cancel(null);
      assertEnds(context);
    }
  }

  private static void assertEnds(CallContext context) {
    try (Pace pace = new Pace(context)) {
      FailureException thrown =
          catchThrowableOfType(FailureException.class, () -> pace.work(Pace.SLICE_BYTES));
      assertThat(thrown).isNotNull();
      assertThat(thrown.failure().reason()).isEqualTo(ErrorReason.ERROR_REASON_DEADLINE_EXCEEDED);
    }
  }
}
