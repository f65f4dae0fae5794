package io.tideline.lsm.table;

/**
 * Whether it pays to compress the next block of a table. Encrypted messages never shrink, and to
 * find that out for each block is a third of a flush. So the longer no block has shrunk, the more
 * are stored without a try; one that shrinks ends that.
 *
 * <p>Threading: confined.
 */
final class CompressionOdds {

  /** After so many tries in vain one more block is left out: mixed data loses next to nothing. */
  static final int MISSES_PER_SKIP = 4;

  /** Between two tries: so many blocks may stay large where the data changes. */
  static final int SKIPS_MAX = 15;

  private int misses;
  private int skipsLeft;

  /** Asked once for each block. */
  boolean isWorthTrying() {
    if (skipsLeft == 0) {
      return true;
    }
    skipsLeft--;
    return false;
  }

  void note(boolean hasShrunk) {
    misses = hasShrunk ? 0 : Math.min(misses + 1, SKIPS_MAX * MISSES_PER_SKIP);
    skipsLeft = misses / MISSES_PER_SKIP;
  }
}
