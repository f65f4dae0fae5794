package io.tideline.server.heat;

import io.tideline.server.replica.Traffic;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * What a node has served in one period, in a bounded number of buckets. The busiest ranges have one
 * each. The others share theirs with neighbours, so no traffic is lost. Buckets may overlap.
 * Immutable.
 */
final class HeatColumn {

  // With these, a column has under 1.8 kB, and a full HeatHistory under 4 MB.
  static final int OWN_BUCKETS_MAX = 96;
  static final int SHARED_BUCKETS_MAX = 48;

  static final HeatColumn UNKNOWN = of(Map.of(), 0);

  private static final int MEASURES = 3;

  /** A count keeps a float's exponent and eight bits of its fraction: it is right to 0.2 %. */
  private static final int DROPPED_BITS = 15;

  private record Cell(Bucket bucket, Traffic traffic) {}

  private final long recordedMillis;

  /** Of the shared buckets, then of the others. */
  private final KeyRange[] firsts;

  /** Of the shared buckets. */
  private final KeyRange[] lasts;

  private final char[] counts;

  private HeatColumn(List<Cell> shared, List<Cell> own, long recordedMillis) {
    List<Cell> cells = new ArrayList<>(shared);
    cells.addAll(own);
    this.recordedMillis = recordedMillis;
    this.firsts = cells.stream().map(cell -> cell.bucket().first()).toArray(KeyRange[]::new);
    this.lasts = shared.stream().map(cell -> cell.bucket().last()).toArray(KeyRange[]::new);
    this.counts = new char[MEASURES * cells.size()];
    for (int i = 0; i < cells.size(); i++) {
      Traffic traffic = cells.get(i).traffic();
      counts[MEASURES * i] = pack(traffic.writes());
      counts[MEASURES * i + 1] = pack(traffic.reads());
      counts[MEASURES * i + 2] = pack(traffic.bytes());
    }
  }

  /**
   * @param recordedMillis for how long the node has counted
   */
  static HeatColumn of(Map<Bucket, Traffic> served, long recordedMillis) {
    List<Cell> cells = new ArrayList<>();
    served.forEach((bucket, traffic) -> cells.add(new Cell(bucket, traffic)));
    cells.sort(Comparator.comparingDouble(cell -> -cell.traffic().load()));
    List<Cell> own = new ArrayList<>();
    List<Cell> others = new ArrayList<>();
    for (Cell cell : cells) {
      (own.size() < OWN_BUCKETS_MAX && cell.bucket().isOneRange() ? own : others).add(cell);
    }
    return new HeatColumn(share(others), own, recordedMillis);
  }

  /** Of consecutive periods. */
  static HeatColumn sum(List<HeatColumn> columns) {
    if (columns.size() <= 1) {
      return columns.isEmpty() ? UNKNOWN : columns.getFirst();
    }
    Map<Bucket, Traffic> served = new HashMap<>();
    for (HeatColumn column : columns) {
      column.forEach((bucket, traffic) -> served.merge(bucket, traffic, Traffic::plus));
    }
    return of(served, columns.stream().mapToLong(HeatColumn::recordedMillis).sum());
  }

  /** Joins equally many neighbours. Stores stay apart, unless there are too many. */
  private static List<Cell> share(List<Cell> cells) {
    cells.sort(Comparator.comparing(cell -> cell.bucket().first(), KeyRange.BY_START));
    long stores = cells.stream().mapToLong(HeatColumn::storeId).distinct().count();
    boolean keepsStoresApart = stores < SHARED_BUCKETS_MAX;
    long each = Math.ceilDiv(cells.size(), SHARED_BUCKETS_MAX - (keepsStoresApart ? stores : 0));
    List<Cell> shared = new ArrayList<>();
    long room = 0;
    for (Cell cell : cells) {
      if (room == 0 || (keepsStoresApart && storeId(cell) != storeId(shared.getLast()))) {
        shared.add(cell);
        room = each;
      } else {
        Cell open = shared.removeLast();
        shared.add(
            new Cell(open.bucket().extendedTo(cell.bucket()), open.traffic().plus(cell.traffic())));
      }
      room--;
    }
    return shared;
  }

  private static long storeId(Cell cell) {
    return cell.bucket().first().storeId();
  }

  long recordedMillis() {
    return recordedMillis;
  }

  void forEach(BiConsumer<Bucket, Traffic> action) {
    for (int i = 0; i < firsts.length; i++) {
      int at = MEASURES * i;
      action.accept(
          new Bucket(firsts[i], i < lasts.length ? lasts[i] : firsts[i]),
          new Traffic(unpack(counts[at]), unpack(counts[at + 1]), unpack(counts[at + 2])));
    }
  }

  private static char pack(double count) {
    return (char)
        ((Float.floatToIntBits((float) count) + (1 << (DROPPED_BITS - 1))) >>> DROPPED_BITS);
  }

  private static double unpack(char count) {
    return Float.intBitsToFloat(count << DROPPED_BITS);
  }
}
