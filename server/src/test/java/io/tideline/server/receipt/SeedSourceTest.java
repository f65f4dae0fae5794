package io.tideline.server.receipt;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class SeedSourceTest {

  private long misses = 500;
  private final SeedSource seeds = new SeedSource(1_000, () -> misses, 10);

  @Test
  void noTimelineIsTooIdleWhileTheCacheHoldsAllSecrets() {
    misses += 9;

    assertThat(seeds.next(1_001).idleMillisMax()).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void theLimitFollowsThePaceOfMisses() {
    misses += 10;
    assertThat(seeds.next(2_000).idleMillisMax()).isEqualTo(1_000);

    misses += 100;
    assertThat(seeds.next(2_100).idleMillisMax()).isEqualTo(10);

    assertThat(seeds.next(62_000).idleMillisMax()).isEqualTo(6_000);
  }

  @Test
  void aClockThatStepsBackGivesNoNegativeLimit() {
    misses += 10;

    assertThat(seeds.next(0).idleMillisMax()).isZero();
  }

  @Test
  void eachSeedHasOtherBits() {
    assertThat(seeds.next(1_000)).isNotEqualTo(seeds.next(1_000));
  }
}
