package io.tideline.server.controller;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class CopyProgressTest {

  private static final long SECOND = 1_000;

  private long now = 5 * SECOND;

  @Test
  void aCopyIsStuckWhenNothingIsSentForLongHoweverLongItTakesInAll() {
    CopyProgress copy = new CopyProgress(2, () -> now);
    for (int sent = 0; sent < 100; sent++) {
      now += 50 * SECOND;
      assertThat(copy.isStuck(sent)).isFalse();
    }
    long end = now + CopyProgress.STUCK_MILLIS;
    while (now + 10 * SECOND < end) {
      now += 10 * SECOND;
      assertThat(copy.isStuck(99)).isFalse();
    }
    now = end;
    assertThat(copy.isStuck(99)).isTrue();
  }

  @Test
  void timeInWhichAnotherNodeLedDoesNotCount() {
    CopyProgress copy = new CopyProgress(2, () -> now);
    now += CopyProgress.STUCK_MILLIS;
    assertThat(copy.isStuck(0)).isFalse();
  }

  @Test
  void onlyADiskThatStaysFullEndsACopy() {
    CopyProgress copy = new CopyProgress(2, () -> now);
    for (boolean isLastFull : new boolean[] {false, true}) {
      for (int i = 1; i < CopyProgress.FULL_ANSWERS_MAX; i++) {
        assertThat(copy.staysFull(true)).isFalse();
      }
      assertThat(copy.staysFull(isLastFull)).isEqualTo(isLastFull);
    }
  }
}
