package io.tideline.manager;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Where a partition with too much load is to be split. A timeline is never divided. So if one has
 * most of the load, the others are cut off: they need not suffer with it.
 *
 * @param splitPoints encoded identifiers, ascending; empty if a split would relieve nobody
 * @param hottest the timeline with the largest share of the load
 * @param hottestPercent that share
 */
public record LoadSplit(List<byte[]> splitPoints, byte[] hottest, int hottestPercent) {

  /**
   * Fewer do not tell where the load is. With 100 the halves are off by a sixth at most, nearly
   * always.
   */
  static final int SAMPLES_MIN = 100;

  /**
   * A node with so many partitions gets no more because of load. Load that wanders slowly leaves
   * ever more behind, and the other half is for what must be: stores, splits by size, repairs.
   */
  public static final int NODE_PARTITIONS_MAX = CatalogImage.NODE_PARTITIONS_MAX / 2;

  private static final int PARTS_MAX = CatalogImage.SPLIT_POINTS_MAX + 1;

  /** Each part has at most this percentage of what a partition may have, so that it stays whole. */
  private static final int PART_PERCENT_MAX = 67;

  /** And at least this one, unless there is less: every partition costs something. */
  private static final int PART_PERCENT_MIN = 25;

  /**
   * What is cut off beside a hot timeline has at least this part of the largest load: less would
   * relieve nobody and still cost a partition.
   */
  private static final int NEIGHBOURS_PART_MIN = 8;

  public LoadSplit {
    splitPoints = List.copyOf(splitPoints);
  }

  /**
   * Divides a partition into parts of about equal load, so many that the nodes can share them.
   *
   * @param load of the partition, a second
   * @param loadMax above which a partition is split
   * @param nodes that may lead the parts
   * @param samples of the partition's timelines
   * @return empty if there are too few samples, or the load only passes through
   */
  public static Optional<LoadSplit> of(
      long load, long loadMax, int nodes, List<LoadSample> samples) {
    if (samples.size() < SAMPLES_MIN || PassingLoad.prevails(load, loadMax, samples)) {
      return Optional.empty();
    }
    NavigableMap<byte[], Long> weights = new TreeMap<>(Arrays::compareUnsigned);
    samples.forEach(sample -> weights.merge(sample.timeline(), sample.weight(), Long::sum));
    long total = sum(weights);
    Map.Entry<byte[], Long> hottest =
        weights.entrySet().stream().max(Map.Entry.comparingByValue()).orElseThrow();
    boolean isDominated = 2 * hottest.getValue() >= total;
    return Optional.of(
        new LoadSplit(
            isDominated
                ? around(hottest.getKey(), weights, total * loadMax / load / NEIGHBOURS_PART_MIN)
                : evenly(weights, total, parts(load, loadMax, nodes)),
            hottest.getKey(),
            Math.toIntExact(100 * hottest.getValue() / total)));
  }

  /** A node with a copy of a partition that has too many for a split by load; empty if none has. */
  public static Optional<String> crowdedNode(CatalogImage image, long partitionId) {
    return image.partition(partitionId).stream()
        .flatMap(partition -> partition.replicas().stream())
        .filter(node -> image.countOn(node) >= NODE_PARTITIONS_MAX)
        .findFirst();
  }

  /** Whether there is anything to gain. */
  public boolean isPossible() {
    return !splitPoints.isEmpty();
  }

  /**
   * Of the numbers that give parts of a fitting size, the one with which the busiest node has
   * least. With six parts on five nodes one would have a third, with five a fifth.
   */
  private static int parts(long load, long loadMax, int nodes) {
    long percent = 100 * load / loadMax;
    int least = Math.clamp(Math.ceilDiv(percent, PART_PERCENT_MAX), 2, PARTS_MAX);
    int most = Math.clamp(percent / PART_PERCENT_MIN, least, PARTS_MAX);
    return IntStream.rangeClosed(least, most)
        .boxed()
        .min(Comparator.comparingDouble(parts -> (double) Math.ceilDiv(parts, nodes) / parts))
        .orElseThrow();
  }

  private static long sum(Map<byte[], Long> weights) {
    return weights.values().stream().mapToLong(Long::longValue).sum();
  }

  /** Cuts off each side that has some load. */
  private static List<byte[]> around(
      byte[] hottest, NavigableMap<byte[], Long> weights, long weightMin) {
    NavigableMap<byte[], Long> after = weights.tailMap(hottest, false);
    TreeSet<byte[]> points = new TreeSet<>(Arrays::compareUnsigned);
    if (sum(weights.headMap(hottest, false)) > weightMin) {
      points.add(hottest);
    }
    if (sum(after) > weightMin) {
      points.add(after.firstKey());
    }
    return List.copyOf(points);
  }

  /** Cuts at those timelines that come closest to equal parts. */
  private static List<byte[]> evenly(NavigableMap<byte[], Long> weights, long total, int parts) {
    TreeSet<byte[]> points = new TreeSet<>(Arrays::compareUnsigned);
    for (int part = 1; part < parts; part++) {
      long due = total * part / parts;
      byte[] nearest = weights.firstKey();
      long distance = Long.MAX_VALUE;
      long before = 0;
      for (Map.Entry<byte[], Long> timeline : weights.entrySet()) {
        // Nothing is cut off before the first.
        if (before > 0 && Math.abs(before - due) < distance) {
          nearest = timeline.getKey();
          distance = Math.abs(before - due);
        }
        before += timeline.getValue();
      }
      points.add(nearest);
    }
    return List.copyOf(points);
  }
}
