package io.tideline.server.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.server.pacing.UnstoredEntries;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class AdmissionTest {

  private static final long NO_LIMIT = 1L << 40;

  @Test
  void bytesInFlightAreBoundedAndComeBack() {
    Admission admission = new Admission(1_000, 0, NO_LIMIT);
    assertThat(admission.tryAcquire(600)).isNull();
    Refusal refusal = admission.tryAcquire(500);
    assertThat(refusal).isNotNull();
    assertThat(refusal.reason()).isEqualTo(Refusal.Reason.IN_FLIGHT_BYTES);
    assertThat(refusal.used()).isEqualTo(600);
    assertThat(refusal.limit()).isEqualTo(1_000);
    assertThat(refusal.retryAfterMillis()).isPositive();
    assertThat(admission.tryAcquire(400)).isNull();
    admission.release(600);
    assertThat(admission.inFlightBytes()).isEqualTo(400);
  }

  @Test
  void aLogThatHangsRefusesWritesButAPauseOfTheProcessDoesNot() {
    Admission admission = new Admission(NO_LIMIT, 0, NO_LIMIT);
    for (long hungMillis : new long[] {60_000, 0, 60_000}) {
      admission.sampledLog(hungMillis);
      assertThat(admission.nodeRefusal()).isNull();
      assertThat(admission.lastingRefusal()).isNull();
    }
    admission.sampledLog(61_000);
    Refusal refusal = admission.tryAcquire(1);
    assertThat(refusal).isNotNull().isEqualTo(admission.lastingRefusal());
    assertThat(refusal.detail()).contains("61 s");
    admission.sampledLog(0);
    assertThat(admission.tryAcquire(1)).isNull();
    assertThat(admission.lastingRefusal()).isNull();
  }

  @Test
  void aLogThatFallsBehindAgainAndAgainLastsThoughNoSampleFindsItSo() {
    Admission admission = new Admission(1_000, 0, NO_LIMIT);
    AtomicLong stored = new AtomicLong();
    UnstoredEntries.Group group = admission.unstored().join(stored::get);
    for (int index = 1; index <= Admission.LASTING_SAMPLES; index++) {
      assertThat(admission.lastingRefusal()).isNull();
      group.applied(index, 501);
      assertThat(admission.tryAcquire(1)).isNotNull();
      stored.set(index);
      assertThat(admission.tryAcquire(1)).isNull();
      admission.sampledLog(0);
    }
    assertThat(admission.lastingRefusal()).isNotNull();

    group.applied(stored.get() + 1, 501);
    group.leave();
    admission.sampledLog(0);
    assertThat(admission.lastingRefusal()).isNull();
  }

  @Test
  void aWriteAboveTheLimitGetsInAlone() {
    Admission admission = new Admission(1_000, 0, NO_LIMIT);
    assertThat(admission.tryAcquire(5_000)).isNull();
    assertThat(admission.tryAcquire(1)).isNotNull();
    admission.release(5_000);
    assertThat(admission.tryAcquire(1)).isNull();
  }

  @Test
  void aFullDiskIsNamedWithWhatIsLeftAndWhatIsKept() {
    Admission admission = new Admission(NO_LIMIT, 1_000, NO_LIMIT);
    admission.sampled(999, 0, false);
    Refusal refusal = admission.tryAcquire(1);
    assertThat(refusal).isNotNull();
    assertThat(refusal.reason()).isEqualTo(Refusal.Reason.DISK_FULL);
    assertThat(refusal.used()).isEqualTo(999);
    assertThat(refusal.limit()).isEqualTo(1_000);
    admission.sampled(2_000, 0, false);
    assertThat(admission.tryAcquire(1)).isNull();
    admission.sampled(NO_LIMIT, 0, true);
    assertThat(admission.tryAcquire(1)).isNotNull();
  }

  @Test
  void whatIsLeftOfADiskIsNeverLessThanNothing() {
    Admission admission = new Admission(NO_LIMIT, 1_000, NO_LIMIT);
    admission.sampled(2_000, 0, false);
    Refusal refusal = admission.tryAcquire(100_000);
    assertThat(refusal).isNotNull();
    assertThat(refusal.used()).isZero();
    assertThat(refusal.detail()).startsWith("the disk has 0 bytes left");
  }

  /** Others may lead then, but not after each burst of writes. */
  @Test
  void aFullDiskLastsAndALongLogDoesSoAfterSomeSeconds() {
    Admission admission = new Admission(NO_LIMIT, 1_000, 500);
    admission.sampled(999, 0, false);
    assertThat(admission.lastingRefusal()).isEqualTo(admission.nodeRefusal()).isNotNull();
    for (int burst = 0; burst < 2; burst++) {
      admission.sampled(NO_LIMIT, 500, false);
      assertThat(admission.nodeRefusal()).isNull();
      for (int second = 1; second <= 6; second++) {
        admission.sampled(NO_LIMIT, 501, false);
        assertThat(admission.nodeRefusal()).isNotNull();
        assertThat(admission.lastingRefusal() != null).isEqualTo(second >= 5);
      }
    }
    admission.sampled(NO_LIMIT, 500, false);
    assertThat(admission.lastingRefusal()).isNull();
  }

  @Test
  void aDiskThatIsTooFullForAFlushIsToldInBytesToo() {
    Admission admission = new Admission(NO_LIMIT, 1_000, NO_LIMIT);
    admission.sampled(5_000, 0, false);
    Refusal refusal = admission.diskFull();
    assertThat(refusal.reason()).isEqualTo(Refusal.Reason.DISK_FULL);
    assertThat(refusal.used()).isEqualTo(5_000);
    assertThat(refusal.limit()).isEqualTo(1_000);
    assertThat(refusal.detail()).contains("too few").doesNotContain("are kept");
  }

  @Test
  void whatWasAdmittedSinceTheLastSampleCountsAgainstTheReserve() {
    Admission admission = new Admission(NO_LIMIT, 1_000, NO_LIMIT);
    admission.sampled(3_000, 0, false);
    assertThat(admission.tryAcquire(900)).isNull();
    admission.release(900);
    assertThat(admission.tryAcquire(900)).isNotNull();
    admission.sampled(3_000, 0, false);
    assertThat(admission.tryAcquire(900)).isNull();
  }

  @Test
  void whatIsRefusedTakesNoSpace() {
    Admission admission = new Admission(1_000, 1_000, NO_LIMIT);
    admission.sampled(10_000, 0, false);
    assertThat(admission.tryAcquire(900)).isNull();
    for (int i = 0; i < 100; i++) {
      assertThat(admission.tryAcquire(900))
          .isNotNull()
          .extracting(Refusal::reason)
          .isEqualTo(Refusal.Reason.IN_FLIGHT_BYTES);
    }
  }

  @Test
  void aLogBacklogRefusesUntilItIsFlushed() {
    Admission admission = new Admission(NO_LIMIT, 0, 1_000);
    admission.sampled(NO_LIMIT, 1_001, false);
    Refusal refusal = admission.tryAcquire(1);
    assertThat(refusal).isNotNull();
    assertThat(refusal.reason()).isEqualTo(Refusal.Reason.LOG_BACKLOG);
    admission.sampled(NO_LIMIT, 999, false);
    assertThat(admission.tryAcquire(1)).isNull();
  }

  @Test
  void removalsMayUseThreeQuartersOfTheReserveWhileTheLogHasRoom() {
    Admission admission = new Admission(NO_LIMIT, 4_000, NO_LIMIT);
    admission.sampled(1_200, 0, false);
    assertThat(admission.tryAcquire(1).detail()).contains("trim or delete");
    assertThat(admission.tryAcquireForRemoval(100)).isNull();
    assertThat(admission.tryAcquireForRemoval(1).detail())
        .contains("free space")
        .doesNotContain("trim");

    admission.sampled(3_000, 0, true);
    assertThat(admission.tryAcquireForRemoval(1).reason()).isEqualTo(Refusal.Reason.DISK_FULL);
  }
}
