package io.tideline.lsm.compaction;

import java.util.List;

/**
 * Sizes in steps: a run's tier is the logarithm of its size to the base {@code runsPerTier}. Pure.
 */
final class Tiers {

  /** Positions {@code [from, to)} in a list of runs, newest first. */
  record Stretch(int from, int to) {
    static final Stretch NONE = new Stretch(0, 0);

    int count() {
      return to - from;
    }

    boolean isEmpty() {
      return from == to;
    }
  }

  /** So many neighbours of tier 0 are not kept, however unlike they are. */
  private static final int SMALL_RUNS_MAX = 8;

  private final int runsPerTier;
  private final long unitBytes;

  /**
   * @param unitBytes size of an ordinary flush: what is smaller is tier 0
   */
  Tiers(int runsPerTier, long unitBytes) {
    this.runsPerTier = runsPerTier;
    this.unitBytes = unitBytes;
  }

  int tier(long bytes) {
    int tier = 0;
    for (long limit = unitBytes * 2; bytes >= limit && tier < Long.SIZE; tier++) {
      limit = limit > Long.MAX_VALUE / runsPerTier ? Long.MAX_VALUE : limit * runsPerTier;
    }
    return tier;
  }

  /**
   * The runs of the lowest tier, up to {@code tierMax}, that has {@code runsPerTier} neighbours.
   */
  Stretch due(List<Long> bytes, int tierMax) {
    Stretch stretch = smallStretch(bytes);
    for (int tier = 1; tier <= tierMax && stretch.isEmpty(); tier++) {
      stretch = oldestStretch(bytes, tier);
    }
    return stretch;
  }

  /**
   * Neighbours of tier 0 that are alike. There is no tier below, so what flushes far smaller than
   * the unit have gathered would else be written again with every few of them.
   */
  private Stretch smallStretch(List<Long> bytes) {
    int end = bytes.size();
    while (end > 0) {
      int from = end;
      while (from > 0 && tier(bytes.get(from - 1)) == 0) {
        from--;
      }
      if (end - from >= runsPerTier) {
        List<Long> small = bytes.subList(from, end);
        Stretch alike = mostEqual(small, runsPerTier);
        if (areTooMany(end - from)
            || growth(small.subList(alike.from, alike.to)) >= (1 + runsPerTier) / 2.0) {
          return new Stretch(from + alike.from, from + alike.to);
        }
      }
      end = Math.min(from, end - 1);
    }
    return Stretch.NONE;
  }

  /** Whether some of so many neighbours of tier 0 are due, whatever their sizes. */
  boolean areTooMany(int neighbours) {
    return neighbours >= Math.max(runsPerTier, SMALL_RUNS_MAX);
  }

  /** How many times as large as the largest all are together. */
  private static double growth(List<Long> bytes) {
    double sum = 0;
    double largest = 1;
    for (long size : bytes) {
      sum += size;
      largest = Math.max(largest, size);
    }
    return sum / largest;
  }

  int highest(List<Long> bytes) {
    return bytes.stream().mapToInt(this::tier).max().orElse(0);
  }

  /** The oldest stretch of neighbours up to a tier with enough of exactly that tier in it. */
  private Stretch oldestStretch(List<Long> bytes, int tier) {
    int end = bytes.size();
    while (end > 0) {
      int from = end;
      int ofTier = 0;
      while (from > 0) {
        int t = tier(bytes.get(from - 1));
        if (t > tier || ofTier == runsPerTier) {
          break;
        }
        ofTier += t == tier ? 1 : 0;
        from--;
      }
      if (ofTier == runsPerTier) {
        return new Stretch(from, end);
      }
      end = from == end ? end - 1 : from;
    }
    return Stretch.NONE;
  }

  /**
   * Two to {@code widthMax} neighbours of which the largest grows most, in proportion, if they are
   * merged, the oldest such. So whatever has to give way, nothing large is rewritten for something
   * small again and again.
   */
  static Stretch mostEqual(List<Long> bytes, int widthMax) {
    Stretch best = Stretch.NONE;
    double bestGrowth = 0;
    for (int from = 0; from < bytes.size(); from++) {
      double sum = bytes.get(from);
      double largest = Math.max(1, sum);
      for (int to = from + 2; to <= Math.min(bytes.size(), from + widthMax); to++) {
        sum += bytes.get(to - 1);
        largest = Math.max(largest, bytes.get(to - 1));
        if (sum / largest >= bestGrowth) {
          bestGrowth = sum / largest;
          best = new Stretch(from, to);
        }
      }
    }
    return best;
  }
}
