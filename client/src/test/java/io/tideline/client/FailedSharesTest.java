package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.ReadChangesResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** When a share is read again after its handler has failed. */
class FailedSharesTest {

  private static final long SHARE = 1;

  private final ManualClock clock = ManualClock.stepped();
  private final FailedShares failed = new FailedShares(clock);

  @Test
  void pausesAfterThrowingCallsGrowToThirtySeconds() {
    List<Integer> pauses = new ArrayList<>();
    for (int i = 0; i < 7; i++) {
      HandlerCall call = call(1);
      call.end(new IllegalStateException("no push"));
      failed.failed(call);
      pauses.add(pauseSeconds());
    }

    assertThat(pauses).containsExactly(1, 2, 4, 8, 16, 30, 30);
    assertThat(failed.hasHung(SHARE)).isFalse();
  }

  @Test
  void pausesGrowToTenMinutesOnlyWhileCallsStillHang() {
    List<HandlerCall> calls = new ArrayList<>();
    List<Integer> pauses = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      calls.add(call(1));
      failed.failed(calls.get(i));
      pauses.add(pauseSeconds());
    }
    assertThat(pauses).containsExactly(1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 600, 600);

    failed.failed(call(1));
    calls.forEach(call -> call.end(new IllegalStateException("connection reset")));

    assertThat(pauseSeconds()).isEqualTo(30);
  }

  @Test
  void aLateSuccessCountsUntilTheShareHasMovedOn() {
    HandlerCall first = call(1);
    HandlerCall second = call(1);
    failed.failed(call(3));
    failed.failed(first);
    failed.retrying(second);

    first.end(null);
    assertThat(failed.decided()).containsExactly(first);
    failed.handled(SHARE);
    second.end(null);

    assertThat(failed.decided()).isEmpty();
    assertThat(pauseSeconds()).isZero();
  }

  @Test
  void aPageThatHangsIsRepeatedAtOnceOneByOneAndItsLateSuccessIsIgnored() {
    HandlerCall call = call(2);
    failed.failed(call);
    call.end(null);

    assertThat(failed.decided()).isEmpty();
    assertThat(pauseSeconds()).isZero();
    failed.handled(SHARE);
    assertThat(failed.limit(SHARE)).isEqualTo(1);
    failed.handled(SHARE);
    assertThat(failed.limit(SHARE)).isEqualTo(ChangeReads.LIMIT);
  }

  private HandlerCall call(int events) {
    ReadChangesResponse.Builder page =
        ReadChangesResponse.newBuilder().setPosition(ByteString.copyFromUtf8("x"));
    for (int i = 0; i < events; i++) {
      page.addEvents(io.tideline.proto.v1.ChangeEvent.getDefaultInstance());
    }
    return new HandlerCall(SHARE, new ChangePage(page.build()), Duration.ofSeconds(30), clock);
  }

  /** Lets time pass until the share is read again, or for an hour. */
  private int pauseSeconds() {
    assertThat(failed.decided()).isEmpty();
    int seconds = 0;
    while (seconds < 3_600 && failed.readable(Map.of(SHARE, ChangePosition.NOW)).isEmpty()) {
      clock.advance(Duration.ofSeconds(1).toNanos());
      seconds++;
    }
    return seconds;
  }
}
