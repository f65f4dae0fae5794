package io.tideline.lsm;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RestCheckTest {

  private static final long BYTES = 1L << 30;

  private final RestCheck rest = new RestCheck();

  private static EngineState at(long index) {
    return new EngineState(new LogPosition(index, 1), new byte[0], 0, 0);
  }

  /** Rewrites a single run until that is too much, or a thousand times. */
  private int rewrites(EngineState durable) {
    int rewrites = 0;
    for (; rewrites < 1_000 && !rest.isBroken(durable); rewrites++) {
      rest.count(durable, 1, BYTES, BYTES);
    }
    return rewrites;
  }

  @Test
  void rewritingTheSameTablesEndsUntilSomethingIsFlushedOrAskedFor() {
    assertThat(rewrites(at(1))).isBetween(10, 50);
    assertThat(rewrites(at(1))).isZero();
    assertThat(rewrites(at(2))).isBetween(10, 50);
    rest.reset();
    assertThat(rewrites(at(2))).isBetween(10, 50);
  }

  @Test
  void manyRunsMayBeMergedOneByOne() {
    for (int runs = 100; runs > 1; runs--) {
      rest.count(at(1), runs, BYTES, BYTES);
    }
    assertThat(rest.isBroken(at(1))).isFalse();
  }
}
