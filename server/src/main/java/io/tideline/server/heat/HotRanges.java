package io.tideline.server.heat;

import com.google.protobuf.ByteString;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.proto.internal.v1.BusiestTimeline;
import io.tideline.proto.internal.v1.ReadHeatResponse;
import io.tideline.proto.internal.v1.RecentTraffic;
import io.tideline.proto.v1.HotRange;
import io.tideline.server.heat.PartitionOrder.Slice;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.replica.PartitionLoad;
import io.tideline.server.replica.Traffic;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;

/** Finds the partitions that are hot now, as {@code HotRange} in {@code heat.proto} defines it. */
final class HotRanges {

  private static final int RANGES_MAX = 10;

  /** The parts that a split by load makes differ by less. */
  private static final int STANDS_OUT_FACTOR = 4;

  private final PartitionOrder order;
  private final long loadMax;

  /** A second, by the partition's index. */
  private final Map<Integer, Traffic> traffic = new HashMap<>();

  private final Map<Long, Double> loadByStore = new HashMap<>();
  private final List<BusiestTimeline> timelines;

  HotRanges(PartitionOrder order, List<ReadHeatResponse> nodes, long loadMax) {
    this.order = order;
    this.loadMax = loadMax;
    this.timelines = nodes.stream().flatMap(node -> node.getTimelinesList().stream()).toList();
    for (ReadHeatResponse node : nodes) {
      for (RecentTraffic recent : node.getRecentList()) {
        add(
            order.of(node.getBuckets(recent.getBucket())),
            new Traffic(
                recent.getWritesPerSecond(),
                recent.getReadsPerSecond(),
                recent.getBytesPerSecond()));
      }
    }
  }

  private void add(Slice slice, Traffic rate) {
    if (slice.size() == 1) {
      traffic.merge(slice.from(), rate, Traffic::plus);
    }
    for (int from = slice.from(); from < slice.to(); ) {
      long storeId = order.get(from).storeId();
      Slice part = slice.within(order.ofStore(storeId));
      loadByStore.merge(storeId, rate.load() * part.size() / slice.size(), Double::sum);
      from = part.to();
    }
  }

  /** By the partition's index, the busiest first. */
  SequencedMap<Integer, HotRange> within(Slice shown) {
    SequencedMap<Integer, HotRange> hot = new LinkedHashMap<>();
    List<Map.Entry<Integer, Traffic>> busiest =
        traffic.entrySet().stream()
            .filter(one -> shown.from() <= one.getKey() && one.getKey() < shown.to())
            .sorted(Comparator.comparingDouble(one -> -one.getValue().load()))
            .toList();
    for (Map.Entry<Integer, Traffic> one : busiest) {
      if (hot.size() < RANGES_MAX) {
        judge(one.getKey(), one.getValue()).ifPresent(range -> hot.put(one.getKey(), range));
      }
    }
    return hot;
  }

  private Optional<HotRange> judge(int index, Traffic rate) {
    PartitionDescriptor partition = order.get(index);
    BusiestTimeline busiest = busiestOf(partition.partitionId());
    double share = Math.min(1, (double) busiest.getLoad() / Math.max(1, busiest.getReplicaLoad()));
    boolean isRefused = busiest.getRefusedPerSecond() > 0;
    boolean isDominated = share >= PartitionLoad.HOT_TIMELINE_SHARE;
    double load = rate.load();
    boolean isBusy = load * PartitionLoad.BUSY_PART > loadMax;
    if (!(load > loadMax || isRefused || (isBusy && (isDominated || standsOut(partition, load))))) {
      return Optional.empty();
    }
    HotRange.Builder range =
        HotRange.newBuilder()
            .setStore(order.storeName(index))
            .setPartitionId(partition.partitionId())
            .setReplicaCount(partition.replicas().size())
            .setWritesPerSecond(rate.writes())
            .setReadsPerSecond(rate.reads())
            .setBytesPerSecond(rate.bytes())
            .setTimelineShare(share)
            .setRefusedPerSecond(busiest.getRefusedPerSecond());
    IdentifierCodec.border(partition.start()).ifPresent(range::setStart);
    IdentifierCodec.border(partition.end()).ifPresent(range::setEnd);
    if (isDominated || isRefused) {
      IdentifierCodec.border(busiest.getTimeline().toByteArray()).ifPresent(range::setTimeline);
    }
    return Optional.of(range.build());
  }

  private boolean standsOut(PartitionDescriptor partition, double load) {
    int others = order.ofStore(partition.storeId()).size() - 1;
    double ofOthers = loadByStore.getOrDefault(partition.storeId(), load) - load;
    return others > 0 && load >= STANDS_OUT_FACTOR * ofOthers / others;
  }

  /** Of all replicas together; all zero without samples. */
  private BusiestTimeline busiestOf(long partitionId) {
    Map<ByteString, Long> loads = new HashMap<>();
    long whole = 0;
    long refused = 0;
    for (BusiestTimeline one : timelines) {
      if (one.getPartitionId() == partitionId) {
        loads.merge(one.getTimeline(), one.getLoad(), Long::sum);
        whole += one.getReplicaLoad();
        refused += one.getRefusedPerSecond();
      }
    }
    BusiestTimeline.Builder busiest =
        BusiestTimeline.newBuilder().setReplicaLoad(whole).setRefusedPerSecond(refused);
    loads.entrySet().stream()
        .max(Map.Entry.comparingByValue())
        .ifPresent(most -> busiest.setTimeline(most.getKey()).setLoad(most.getValue()));
    return busiest.build();
  }
}
