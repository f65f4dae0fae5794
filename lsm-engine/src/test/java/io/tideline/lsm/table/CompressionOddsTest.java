package io.tideline.lsm.table;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

final class CompressionOddsTest {

  private static final int BLOCKS = 10_000;

  private final CompressionOdds odds = new CompressionOdds();

  private int tried(BooleanSupplier shrinks) {
    int tried = 0;
    for (int block = 0; block < BLOCKS; block++) {
      if (odds.isWorthTrying()) {
        odds.note(shrinks.getAsBoolean());
        tried++;
      }
    }
    return tried;
  }

  @Test
  void whatNeverShrinksIsSeldomTriedAndWhatFollowsItSoonAgain() {
    assertThat(tried(() -> false)).isBetween(BLOCKS / 16, BLOCKS / 14);
    assertThat(tried(() -> true)).isGreaterThanOrEqualTo(BLOCKS - CompressionOdds.SKIPS_MAX);
  }

  @Test
  void mixedDataIsNearlyAlwaysTried() {
    assertThat(tried(new Random(1)::nextBoolean)).isGreaterThan(BLOCKS * 9 / 10);
  }
}
