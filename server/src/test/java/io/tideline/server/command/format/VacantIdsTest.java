package io.tideline.server.command.format;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.server.command.format.VacantIds.Range;
import org.junit.jupiter.api.Test;

final class VacantIdsTest {
  @Test
  void aRangeJoinsThoseThatItTouches() {
    VacantIds three =
        VacantIds.NONE.with(new Range(30, 40)).with(new Range(0, 10)).with(new Range(11, 20));

    assertThat(three.with(new Range(10, 11)).ranges())
        .containsExactly(new Range(0, 20), new Range(30, 40));
  }

  @Test
  void beyondTheLimitTheShortestOlderRangeIsForgotten() {
    VacantIds all = VacantIds.NONE;
    for (long i = 0; i < 32; i++) {
      all = all.with(new Range(100 * i, 100 * i + (i == 7 ? 20 : 50)));
    }

    assertThat(all.with(new Range(5_000, 5_001)).ranges())
        .hasSize(32)
        .endsWith(new Range(5_000, 5_001))
        .doesNotContain(new Range(700, 720));
  }
}
