package io.tideline.lab.simulate;

import io.tideline.lab.bench.replication.HotRanges;
import java.util.ArrayList;
import java.util.List;

/** {@code tideline bench hot-range} on simulated nodes: the same load and the same figures. */
final class HotRangeReplay {

  /**
   * How the benchmark is run.
   *
   * @param ranges that are hot, one after the other
   * @param seconds how long each is
   * @param rate load a second of each timeline that is written to
   * @param splitLoad load above which a partition is split
   * @param splitMillis how long a split takes
   */
  record Scenario(
      int nodes, List<Integer> ranges, int seconds, double rate, int splitLoad, long splitMillis) {

    Scenario {
      ranges = List.copyOf(ranges);
    }
  }

  private final Scenario scenario;
  private final BusyCluster cluster;

  HotRangeReplay(Scenario scenario, long seed) {
    this.scenario = scenario;
    this.cluster =
        new BusyCluster(scenario.nodes(), scenario.splitLoad(), scenario.splitMillis(), seed);
  }

  List<HotRanges.Range> run() {
    long end = HotRanges.WARM_UP_MILLIS + 1_000L * scenario.ranges().size() * scenario.seconds();
    for (int range = 0; range < HotRanges.RANGES_MAX; range++) {
      write(HotRanges.first(range) - 1, end);
    }
    cluster.runUntil(HotRanges.WARM_UP_MILLIS);
    List<HotRanges.Range> measured = new ArrayList<>();
    for (int range : scenario.ranges()) {
      measured.add(measure(range));
    }
    return measured;
  }

  private HotRanges.Range measure(int range) {
    long begin = cluster.nowMillis();
    long end = begin + 1_000L * scenario.seconds();
    for (int i = 0; i < HotRanges.TIMELINES; i++) {
      write(HotRanges.first(range) + i, end);
    }
    HotRanges.Watch watch = new HotRanges.Watch(range, scenario.nodes());
    while (cluster.nowMillis() < end) {
      cluster.runUntil(cluster.nowMillis() + HotRanges.POLL_MILLIS);
      watch.look(
          (cluster.nowMillis() - begin) / 1e3,
          cluster.written(),
          cluster.partitions(),
          cluster.countedLoad());
    }
    return watch.end(scenario.seconds());
  }

  private void write(int timeline, long untilMillis) {
    cluster.write("t%08d".formatted(timeline), scenario.rate(), cluster.nowMillis(), untilMillis);
  }
}
