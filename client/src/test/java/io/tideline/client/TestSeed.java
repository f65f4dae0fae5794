package io.tideline.client;

/** The seed of a random test: that of {@code -Dseed}, else 1; to be printed on failure. */
final class TestSeed {

  private TestSeed() {}

  static long pick() {
    return Long.getLong("seed", 1);
  }
}
