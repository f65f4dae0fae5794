package io.tideline.server.controller;

import com.google.protobuf.ByteString;
import io.tideline.manager.LoadHistory;
import io.tideline.manager.LoadSample;
import io.tideline.manager.LoadSplit;
import io.tideline.proto.internal.v1.BeginSplit;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.identifier.PartitionKeys;
import io.tideline.server.replica.PartitionLoad;
import io.tideline.server.replica.PartitionReplica;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds partitions that have more load than one node should have of them.
 *
 * <p>Threading: confined to one thread at a time.
 */
final class HotPartitions {

  /** What a split would relieve the leading node of. */
  enum Relief {
    NONE,
    OF_WRITES,
    OF_WRITES_AND_READS
  }

  private static final Logger LOG = LoggerFactory.getLogger(HotPartitions.class);

  private final LongSupplier splitLoad;
  private final LongPredicate keepsPartitionKeys;
  private final MonotonicClock monotonic;
  private long lookedMillis;

  /**
   * @param splitLoad above which a partition is split; 0 for never
   * @param keepsPartitionKeys whether a partition is split only between its {@link PartitionKeys}
   */
  HotPartitions(
      LongSupplier splitLoad, LongPredicate keepsPartitionKeys, MonotonicClock monotonic) {
    this.keepsPartitionKeys = keepsPartitionKeys;
    this.splitLoad = splitLoad;
    this.monotonic = monotonic;
    this.lookedMillis = monotonic.millis();
  }

  /**
   * Takes note of the load of partitions. Called every second or so.
   *
   * @param replicas all that were used since the last look
   * @param nodes that may lead partitions
   * @param relief asked about those that have too much
   * @return the split to ask for; empty if there is none
   */
  Optional<BeginSplit> look(
      Collection<PartitionReplica> replicas, int nodes, Function<PartitionReplica, Relief> relief) {
    long now = monotonic.millis();
    long before = lookedMillis;
    long loadMax = splitLoad.getAsLong();
    if (now - before >= PartitionLoad.LOOK_MILLIS_MIN) {
      lookedMillis = now;
    }
    Optional<BeginSplit> due = Optional.empty();
    for (PartitionReplica replica : replicas) {
      LoadHistory history = replica.load().look(now, before, loadMax);
      if (loadMax > 0 && due.isEmpty() && replica.leads() && history.isHot(loadMax, true, now)) {
        due = split(replica, history, nodes, relief.apply(replica), loadMax, now);
      }
    }
    return due;
  }

  private Optional<BeginSplit> split(
      PartitionReplica replica,
      LoadHistory history,
      int nodes,
      Relief relief,
      long loadMax,
      long now) {
    boolean withReads = relief == Relief.OF_WRITES_AND_READS;
    if (relief == Relief.NONE || !history.isHot(loadMax, withReads, now)) {
      return Optional.empty();
    }
    PartitionLoad load = replica.load();
    long perSecond = history.load(withReads);
    List<LoadSample> samples = load.samples(withReads);
    if (keepsPartitionKeys.test(replica.partitionId())) {
      samples =
          samples.stream()
              .map(
                  one ->
                      new LoadSample(
                          PartitionKeys.start(one.timeline()), one.weight(), one.second()))
              .toList();
    }
    Optional<LoadSplit> found = LoadSplit.of(perSecond, loadMax, nodes, samples);
    if (found.isEmpty()) {
      return Optional.empty();
    }
    LoadSplit split = found.get();
    load.looked(split, now);
    LOG.info(
        "partition {} has a load of {} a second, more than {}, and {} % of it in one timeline: {}",
        replica.partitionId(),
        perSecond,
        loadMax,
        split.hottestPercent(),
        split.isPossible()
            ? "it is split into " + (split.splitPoints().size() + 1)
            : "a split would not help, and is not tried for the next ten minutes");
    return split.isPossible()
        ? Optional.of(
            BeginSplit.newBuilder()
                .setPartitionId(replica.partitionId())
                .addAllSplitPoints(split.splitPoints().stream().map(ByteString::copyFrom).toList())
                .build())
        : Optional.empty();
  }
}
