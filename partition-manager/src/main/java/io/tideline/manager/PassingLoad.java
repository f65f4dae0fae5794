package io.tideline.manager;

import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Recognizes load that passes through the timelines in their order, as with names made of the time.
 * Split points come from samples, so all of them would lie behind the writer: one part would get
 * the whole load, and be split again, for ever.
 *
 * <p>Load passes if the middle of each second is further on than that of the one before, and most
 * of the newest second lies where the oldest had nothing: between two of its neighbouring samples,
 * or beyond all. Names by chance are new each second, too, but lie among the old ones.
 */
final class PassingLoad {

  /**
   * A second with less than this part of all load tells nothing: it has only begun, or the
   * partition was not hot yet. It is half of an even share.
   */
  private static final int SECOND_PART_MIN = 2 * LoadHistory.SECONDS;

  /**
   * So much of the newest second is in one new place. Load that stays has some percent there, and
   * two writers that a split would separate have half each.
   */
  private static final double PASSING_MIN = 2 / 3.0;

  private static final Comparator<byte[]> ORDER = Arrays::compareUnsigned;

  private PassingLoad() {}

  /**
   * Whether most of a partition's load passes, and the rest is no reason for a split.
   *
   * @param load of the partition, a second
   * @param loadMax above which a partition is split
   */
  static boolean prevails(long load, long loadMax, List<LoadSample> samples) {
    long total = weight(samples);
    List<List<LoadSample>> seconds =
        samples.stream()
            .collect(Collectors.groupingBy(LoadSample::second, TreeMap::new, Collectors.toList()))
            .values()
            .stream()
            .filter(second -> weight(second) * SECOND_PART_MIN >= total)
            .toList();
    if (seconds.size() < 2 || !goOneWay(seconds)) {
      return false;
    }
    double passing = inOneGap(seconds.getLast(), seconds.getFirst());
    return passing >= PASSING_MIN && (1 - passing) * load <= loadMax;
  }

  /** Not so with a writer that goes round and round: a split lets nodes take turns with it. */
  private static boolean goOneWay(List<List<LoadSample>> seconds) {
    List<byte[]> middles = seconds.stream().map(PassingLoad::middle).toList();
    boolean rises = false;
    boolean falls = false;
    for (int i = 1; i < middles.size(); i++) {
      int order = ORDER.compare(middles.get(i), middles.get(i - 1));
      rises |= order > 0;
      falls |= order < 0;
    }
    return rises != falls;
  }

  /** The timeline with which half of the load is reached. */
  private static byte[] middle(List<LoadSample> samples) {
    List<LoadSample> sorted =
        samples.stream().sorted(Comparator.comparing(LoadSample::timeline, ORDER)).toList();
    long left = weight(samples) / 2;
    int index = 0;
    while (left > sorted.get(index).weight()) {
      left -= sorted.get(index++).weight();
    }
    return sorted.get(index).timeline();
  }

  /** The largest part of the newer load that has no older sample in it. */
  private static double inOneGap(List<LoadSample> newer, List<LoadSample> older) {
    List<byte[]> borders = older.stream().map(LoadSample::timeline).sorted(ORDER).toList();
    long[] gaps = new long[borders.size() + 1];
    for (LoadSample sample : newer) {
      int found = Collections.binarySearch(borders, sample.timeline(), ORDER);
      if (found < 0) {
        gaps[-found - 1] += sample.weight();
      }
    }
    return (double) Arrays.stream(gaps).max().orElseThrow() / weight(newer);
  }

  private static long weight(List<LoadSample> samples) {
    return samples.stream().mapToLong(LoadSample::weight).sum();
  }
}
