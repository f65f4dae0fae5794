package io.tideline.lab.bench.replication;

import io.tideline.client.Identifier;
import io.tideline.client.PartitionStatus;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.lab.bench.BenchStore;
import io.tideline.tools.node.LocalCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/**
 * Makes one range of timelines hot after the other, and looks how the nodes share the load. Nine of
 * ten messages go to a tenth of the timelines.
 *
 * <p>Threading: confined. The cluster runs when it begins, and when it ends.
 */
final class HotRangeRun {

  private final LocalCluster cluster;
  private final int nodes;
  private final int seconds;
  private final HotRanges.Traffic traffic;
  private final LongSupplier nanoClock;
  private final Consumer<String> diary;
  private final List<PacedWriter> ended = new ArrayList<>();
  private WrittenOnce verdict = WrittenOnce.NONE;

  /** By the first timeline of a partition, who leads it; the last leader while there is none. */
  private final TreeMap<String, String> leaders = new TreeMap<>();

  /**
   * @param nodes how many the cluster has
   * @param seconds how long each range is hot
   * @param diary told what happens, for people
   */
  HotRangeRun(
      LocalCluster cluster,
      int nodes,
      int seconds,
      HotRanges.Traffic traffic,
      LongSupplier nanoClock,
      Consumer<String> diary) {
    this.cluster = cluster;
    this.nodes = nodes;
    this.seconds = seconds;
    this.traffic = traffic;
    this.nanoClock = nanoClock;
    this.diary = diary;
  }

  /** Of all that was written, after {@link #run}. */
  WrittenOnce verdict() {
    return verdict;
  }

  List<HotRanges.Range> run(int ranges) throws InterruptedException {
    List<HotRanges.Range> measured = new ArrayList<>();
    try (PacedWriters cold =
            writers(
                // One between each two ranges: no timeline has writers of both kinds.
                IntStream.range(0, HotRanges.RANGES_MAX).map(i -> HotRanges.first(i) - 1));
        TidelineClient operator = cluster.connect(Duration.ofMinutes(1))) {
      cold.start();
      TimeUnit.MILLISECONDS.sleep(HotRanges.WARM_UP_MILLIS);
      for (int i = 0; i < ranges; i++) {
        measured.add(measure(operator, HotRanges.range(i)));
      }
      cold.stop();
      ended.addAll(cold.writers());
      // Not before: reading is load, too, and would count as that of the next range.
      ended.forEach(writer -> verdict = verdict.plus(WrittenOnce.read(operator, writer)));
    }
    return measured;
  }

  private PacedWriters writers(IntStream timelines) {
    List<TimelineKey> keys = timelines.mapToObj(BenchStore::timeline).toList();
    return new PacedWriters(
        cluster.endpoints(),
        keys,
        new PacedWriters.Habits(traffic.rate(), traffic.valueBytes(), Duration.ofSeconds(1)),
        nanoClock);
  }

  private HotRanges.Range measure(TidelineClient operator, int range) throws InterruptedException {
    int first = HotRanges.first(range);
    try (PacedWriters hot = writers(IntStream.range(first, first + HotRanges.TIMELINES))) {
      hot.start();
      HotRanges.Watch watch = new HotRanges.Watch(range, nodes);
      long begun = nanoClock.getAsLong();
      long end = begun + TimeUnit.SECONDS.toNanos(seconds);
      for (long now = begun; now < end; ) {
        TimeUnit.MILLISECONDS.sleep(HotRanges.POLL_MILLIS);
        List<PartitionStatus> replicas = operator.admin().replicas(BenchStore.NAME).replicas();
        now = nanoClock.getAsLong();
        watch.look(
            (now - begun) / 1e9,
            written(range, replicas),
            Math.toIntExact(
                replicas.stream().map(r -> r.partition().partitionId()).distinct().count()),
            replicas.stream().mapToLong(PartitionStatus::load).sum());
      }
      hot.stop();
      ended.addAll(hot.writers());
      HotRanges.Range measured = watch.end(seconds);
      diary.accept("range " + range + ": " + measured.toJson());
      return measured;
    }
  }

  /**
   * How many of the timelines that are written to each node leads. This is what clients ask of it,
   * now and whatever it makes of that; the load that nodes count is some seconds old.
   */
  private Map<String, Integer> written(int range, List<PartitionStatus> replicas) {
    Map<String, PartitionStatus> newest = new HashMap<>();
    for (PartitionStatus replica : replicas) {
      if (replica.role().equals("LEADER")) {
        // One that was replaced may not know it yet.
        newest.merge(
            start(replica), replica, (one, other) -> one.term() >= other.term() ? one : other);
      }
    }
    newest.forEach((start, replica) -> leaders.put(start, replica.nodeId()));
    Map<String, Integer> written = new HashMap<>();
    HotRanges.written(range)
        .mapToObj(timeline -> BenchStore.timeline(timeline).identifier().toString())
        .forEach(
            timeline -> {
              Map.Entry<String, String> leader = leaders.floorEntry(timeline);
              if (leader != null) {
                written.merge(leader.getValue(), 1, Integer::sum);
              }
            });
    return written;
  }

  /** All identifiers are one text of the same length, so they are in order as they are shown. */
  private static String start(PartitionStatus replica) {
    return replica.partition().start().map(Identifier::toString).orElse("");
  }
}
