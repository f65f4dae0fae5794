package io.tideline.server.heat;

import com.google.protobuf.ByteString;
import io.tideline.manager.CatalogImage;
import io.tideline.proto.internal.v1.BusiestTimeline;
import io.tideline.proto.internal.v1.ReadHeatRequest;
import io.tideline.proto.internal.v1.ReadHeatResponse;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.replica.HotTimeline;
import io.tideline.server.replica.PartitionLoad;
import io.tideline.server.replica.Replica;
import io.tideline.server.replica.Traffic;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.function.LongSupplier;

/**
 * Records what this node's replicas serve, from the samples that they take of their load anyway.
 *
 * <p>Threading: {@link #look} by one thread at a time, the rest by any.
 */
public final class HeatRecorder {

  /** What counts as too much where nothing is split by load: the default of that setting. */
  private static final long LOAD_MAX_DEFAULT = 20_000;

  /** Replicas whose busiest timeline is reported. Their samples keep identifiers in memory. */
  private static final int SAMPLED_REPLICAS_MAX = 16;

  /** A replica with a smaller part of the load for a split does little to make its range hot. */
  private static final int SAMPLED_PART = 100;

  /** A node ends a period at its next look, and its clock may be a little behind. */
  private static final long LAG_MILLIS = 2_000;

  private record Used(Replica replica, long load) {}

  private final HeatHistory history = new HeatHistory();
  private final LongSupplier splitLoad;
  private final InstantSource clock;
  private final MonotonicClock monotonic;

  /** So that all columns share one object for a range. */
  private final Map<Replica, KeyRange> ranges = new WeakHashMap<>();

  private long lookedMillis;

  private volatile List<? extends Replica> awake = List.of();

  /**
   * @param splitLoad above which a partition is split; 0 for never
   */
  public HeatRecorder(LongSupplier splitLoad, InstantSource clock, MonotonicClock monotonic) {
    this.splitLoad = splitLoad;
    this.clock = clock;
    this.monotonic = monotonic;
    this.lookedMillis = monotonic.millis();
  }

  /**
   * Called every second or so.
   *
   * @param used all replicas that were used since the last call
   */
  public void look(CatalogImage image, List<? extends Replica> used) {
    Map<KeyRange, Traffic> served = new HashMap<>();
    for (Replica replica : used) {
      Traffic traffic = replica.load().takeTraffic();
      if (traffic.load() > 0) {
        image
            .partition(replica.partitionId())
            .map(partition -> ranges.computeIfAbsent(replica, _ -> KeyRange.of(partition)))
            .ifPresent(range -> served.merge(range, traffic, Traffic::plus));
      }
    }
    long now = monotonic.millis();
    history.add(clock.millis(), now - lookedMillis, served);
    lookedMillis = now;
    awake = used;
  }

  /** The load above which a partition has too much. */
  public long loadMax() {
    long configured = splitLoad.getAsLong();
    return configured > 0 ? configured : LOAD_MAX_DEFAULT;
  }

  /** The steps of a map that ends with the last seconds which all nodes have recorded. */
  public ReadHeatRequest.Builder stepsOf(long spanMillis) {
    long finest = Resolution.SECONDS.stepMillis();
    long recordedUntil = Math.floorDiv(clock.millis() - LAG_MILLIS, finest) * finest;
    long step = Resolution.stepFor(spanMillis);
    int steps = Math.toIntExact(Math.ceilDiv(spanMillis, step));
    return ReadHeatRequest.newBuilder()
        .setStartTimeMs((Math.ceilDiv(recordedUntil, step) - steps) * step)
        .setStepMs(step)
        .setSteps(steps);
  }

  public ReadHeatResponse read(ReadHeatRequest request) {
    ReadHeatResponse.Builder report = HeatReport.of(history, request);
    long loadMin = loadMax() / SAMPLED_PART;
    awake.stream()
        .map(replica -> new Used(replica, replica.load().servedPerSecond()))
        .filter(used -> used.load() > loadMin || used.replica().load().isLimiting())
        .sorted(Comparator.comparingLong(Used::load).reversed())
        .limit(SAMPLED_REPLICAS_MAX)
        .forEach(used -> addBusiestTimeline(used, report));
    return report.build();
  }

  private static void addBusiestTimeline(Used used, ReadHeatResponse.Builder report) {
    PartitionLoad load = used.replica().load();
    // Where none are kept yet, the next report has them.
    load.show();
    for (HotTimeline busiest : load.hottestServed(1)) {
      report.addTimelines(
          BusiestTimeline.newBuilder()
              .setPartitionId(used.replica().partitionId())
              .setTimeline(ByteString.copyFrom(busiest.timeline()))
              .setLoad(busiest.load())
              .setReplicaLoad(used.load())
              .setRefusedPerSecond(busiest.refused()));
    }
  }
}
