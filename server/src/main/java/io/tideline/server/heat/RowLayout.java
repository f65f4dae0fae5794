package io.tideline.server.heat;

import io.tideline.server.heat.PartitionOrder.Slice;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Decides which partitions share a row, where there are more of them than rows. */
final class RowLayout {

  /** A partition with less than this times the mean gets no row of its own: rows would flicker. */
  private static final int BUSY_FACTOR = 2;

  private RowLayout() {}

  /**
   * Up to a quarter of the borders set busy partitions apart, and up to half of them stores. The
   * rest are evenly spaced.
   *
   * @param totals the traffic of each partition, by its index
   * @param hot indexes of partitions that come before all others
   * @return the index at which each row begins, then the end of the last
   */
  static int[] borders(
      PartitionOrder order, Slice shown, double[] totals, Collection<Integer> hot, int rowsMax) {
    if (shown.size() <= rowsMax) {
      return IntStream.rangeClosed(shown.from(), shown.to()).toArray();
    }
    SortedSet<Integer> borders = new TreeSet<>(List.of(shown.from(), shown.to()));
    double mean = Arrays.stream(totals, shown.from(), shown.to()).sum() / shown.size();
    Stream<Integer> busy =
        IntStream.range(shown.from(), shown.to())
            .filter(index -> totals[index] > BUSY_FACTOR * mean)
            .boxed()
            .sorted(Comparator.comparingDouble(index -> -totals[index]));
    Stream.concat(hot.stream(), busy)
        .distinct()
        .limit(rowsMax / 8)
        .forEach(index -> borders.addAll(List.of(index, index + 1)));
    List<Integer> stores =
        IntStream.range(shown.from(), shown.to())
            .filter(index -> order.get(index).start().length == 0)
            .boxed()
            .toList();
    if (stores.size() <= rowsMax / 2) {
      borders.addAll(stores);
    }
    // Not all that are left, so that these stay in place while busy partitions come and go.
    int parts = rowsMax - rowsMax / 4 - (stores.size() <= rowsMax / 2 ? stores.size() - 1 : 0);
    for (long i = 1; i < parts; i++) {
      borders.add(shown.from() + Math.toIntExact(i * shown.size() / parts));
    }
    return borders.stream().mapToInt(Integer::intValue).toArray();
  }
}
