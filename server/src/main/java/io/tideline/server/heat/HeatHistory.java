package io.tideline.server.heat;

import io.tideline.server.replica.Traffic;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * What a node has served: ten minutes in steps of five seconds, a day in minutes and 14 days in
 * hours. Each period is summed up from the finer ones when it ends. Times are milliseconds since
 * the epoch, so that the periods of all nodes agree.
 *
 * <p>Threading: safe for many threads.
 */
final class HeatHistory {

  /** The columns of one resolution; a new one replaces the oldest. */
  private static final class Ring {
    private final long stepMillis;
    private final long[] starts;
    private final HeatColumn[] columns;

    Ring(Resolution resolution) {
      stepMillis = resolution.stepMillis();
      // A map ends some seconds before now.
      int size = Math.toIntExact(resolution.keptMillis() / stepMillis) + 2;
      starts = new long[size];
      columns = new HeatColumn[size];
      Arrays.fill(columns, HeatColumn.UNKNOWN);
    }

    long startOf(long millis) {
      return millis - Math.floorMod(millis, stepMillis);
    }

    void put(long start, HeatColumn column) {
      starts[slot(start)] = start;
      columns[slot(start)] = column;
    }

    HeatColumn get(long start) {
      return starts[slot(start)] == start ? columns[slot(start)] : HeatColumn.UNKNOWN;
    }

    private int slot(long start) {
      return Math.floorMod(start / stepMillis, starts.length);
    }
  }

  private static final long RECENT_MILLIS = 10_000;

  // Guarded by this.
  private final List<Ring> rings = Arrays.stream(Resolution.values()).map(Ring::new).toList();

  /** The finest period that is under way, which is not shown yet. */
  private long openStart;

  private long openMillis;
  private Map<Bucket, Traffic> open = new HashMap<>();

  /** Notes what was served in the {@code millis} before {@code nowMillis}. */
  synchronized void add(long nowMillis, long millis, Map<KeyRange, Traffic> served) {
    long start = rings.getFirst().startOf(nowMillis);
    if (start != openStart) {
      endPeriodsBefore(start);
    }
    openMillis += millis;
    served.forEach((range, traffic) -> open.merge(Bucket.of(range), traffic, Traffic::plus));
  }

  private void endPeriodsBefore(long nextStart) {
    rings.getFirst().put(openStart, HeatColumn.of(open, openMillis));
    for (int level = 1; level < rings.size(); level++) {
      Ring ring = rings.get(level);
      long start = ring.startOf(openStart);
      if (start != ring.startOf(nextStart)) {
        ring.put(start, HeatColumn.sum(columns(level - 1, start, ring.stepMillis)));
      }
    }
    openStart = nextStart;
    openMillis = 0;
    open = new HashMap<>();
  }

  /** One step of a map. Its length is one that {@link Resolution#stepFor} gives. */
  HeatColumn read(long startMillis, long stepMillis) {
    return HeatColumn.sum(columns(Resolution.of(stepMillis).ordinal(), startMillis, stepMillis));
  }

  /** The last ten seconds that have ended. */
  synchronized HeatColumn recent() {
    return HeatColumn.sum(columns(0, openStart - RECENT_MILLIS, RECENT_MILLIS));
  }

  private synchronized List<HeatColumn> columns(int level, long startMillis, long millis) {
    Ring ring = rings.get(level);
    List<HeatColumn> found = new ArrayList<>();
    for (long offset = 0; offset < millis; offset += ring.stepMillis) {
      long start = startMillis + offset;
      HeatColumn column = ring.get(start);
      if (column.recordedMillis() > 0) {
        found.add(column);
      } else if (level > 0 && start == ring.startOf(openStart)) {
        found.addAll(columns(level - 1, start, ring.stepMillis));
      }
    }
    return found;
  }
}
