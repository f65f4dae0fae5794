package io.tideline.lab.simulate;

import com.google.protobuf.ByteString;
import io.tideline.manager.CatalogImage;
import io.tideline.manager.ColdNeighbours;
import io.tideline.manager.LoadHistory;
import io.tideline.manager.LoadSample;
import io.tideline.manager.LoadSplit;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.proto.internal.v1.BeginSplit;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.ClusterNode;
import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.proto.internal.v1.CreateStore;
import io.tideline.proto.internal.v1.NodeReport;
import io.tideline.proto.internal.v1.PartitionReport;
import io.tideline.proto.v1.StoreOptions;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Simulated nodes with a store of one partition whose timelines are written to. Partitions are
 * split and merged because of that, and copies and leaders move, by the rules of real nodes.
 */
final class BusyCluster {

  private static final int COPIES = 3;

  /** Copies hold little. */
  private static final long PARTITION_BYTES = 1 << 20;

  private static final long BYTES_PER_SECOND = 50 << 20;
  private static final long DISK_BYTES = 1L << 40;

  /**
   * From the end of a split until the catalog knows that each node has the parts: at most so long,
   * and often before its next look.
   */
  private static final int FORGET_MILLIS_MAX = 2_000;

  /** As nodes keep them of a busy partition, and take them in a second. */
  private static final int SAMPLES_PER_SECOND = 250;

  /** With so many writes a second each one is a sample. Else the load is off by about this part. */
  private static final double NOISE = 0.06;

  private static final int MINUTE = 60_000;

  /** As {@code partition.merge_after_ms} could be, with the defaults of what may be merged. */
  private static final int MERGE_AFTER_MILLIS = 60 * MINUTE;

  private static final int MERGED_LOAD_PART = 10;

  /** When a timeline was written to; the end may lie ahead. */
  private record Busy(double perSecond, long fromMillis, long untilMillis) {

    double writes(long from, long until) {
      long millis = Math.min(untilMillis, until) - Math.max(fromMillis, from);
      return Math.max(0, millis) / 1e3 * perSecond;
    }
  }

  /** A partition as its leader sees it. */
  private static final class Led {
    final Partition partition;

    /** Those of each second, by timeline: samples are drawn from them when they are needed. */
    final Deque<NavigableMap<byte[], Double>> writes = new ArrayDeque<>();

    LoadHistory history;
    long lookedMillis;
    @Nullable Node leader;

    Led(Partition partition, long nowMillis) {
      this.partition = partition;
      this.history = LoadHistory.begin(nowMillis);
      this.lookedMillis = nowMillis;
      this.leader = partition.leader;
    }
  }

  private final int splitLoad;
  private final long splitMillis;
  private final EventQueue events = new EventQueue();
  private final SplittableRandom random;
  private final Cluster cluster;
  private final Manager manager;
  private final ColdNeighbours cold;

  /** By timeline, as it is encoded; the last time last. */
  private final NavigableMap<byte[], Deque<Busy>> timelines =
      new TreeMap<>(Arrays::compareUnsigned);

  private final Map<Long, Led> led = new HashMap<>();
  private final Set<Node> splitting = new HashSet<>();
  private final Map<Node, Long> sequences = new HashMap<>();
  private int splits;
  private int merges;

  /**
   * @param splitLoad load above which a partition is split
   * @param splitMillis how long a split takes
   */
  BusyCluster(int nodeCount, int splitLoad, long splitMillis, long seed) {
    this.splitLoad = splitLoad;
    this.splitMillis = splitMillis;
    this.random = new SplittableRandom(seed);
    this.cold =
        new ColdNeighbours(Long.MAX_VALUE, splitLoad / MERGED_LOAD_PART, MERGE_AFTER_MILLIS);
    List<ClusterNode> nodes = new ArrayList<>();
    for (int i = 1; i <= nodeCount; i++) {
      nodes.add(ClusterNode.newBuilder().setNodeId("node-" + i).build());
    }
    this.cluster =
        new Cluster(
            events,
            random.split(),
            CatalogImage.of(
                List.of(), 1, 1, Set.of(), ClusterNodes.newBuilder().addAllNodes(nodes).build()));
    for (ClusterNode one : nodes) {
      Node node =
          new Node(cluster.nodes.size(), one.getNodeId(), "", "", BYTES_PER_SECOND, DISK_BYTES);
      cluster.nodes.put(node.id, node);
      cluster.join(node);
    }
    cluster.hasFaults = false;
    this.manager = new Manager(cluster, random.split());
    CreateStore.Builder store =
        CreateStore.newBuilder()
            .setName("bench")
            .setOptions(StoreOptions.newBuilder().setReplicas(COPIES))
            .addAllNodes(cluster.nodes.keySet());
    cluster.apply(CatalogChange.newBuilder().setCreateStore(store).build());
    cluster.apply(CatalogChange.newBuilder().setStoreReady(1).build());
    manager.start();
    for (Node node : cluster.nodes.values()) {
      events.in(random.nextInt(1_000), () -> look(node));
    }
    events.in(MINUTE, this::merge);
  }

  /** Has a timeline written to; times of one timeline come in their order. */
  void write(String timeline, double perSecond, long fromMillis, long untilMillis) {
    timelines
        .computeIfAbsent(timeline.getBytes(StandardCharsets.UTF_8), name -> new ArrayDeque<>())
        .addLast(new Busy(perSecond, fromMillis, untilMillis));
  }

  long nowMillis() {
    return events.nowMillis();
  }

  void runUntil(long millis) {
    events.runUntil(millis);
  }

  /** How many timelines that are written to now each node leads. */
  Map<String, Integer> written() {
    Map<String, Integer> written = new HashMap<>();
    long now = events.nowMillis();
    for (Partition partition : cluster.partitions.values()) {
      Node leader = partition.leader;
      if (leader != null) {
        written.merge(
            leader.id,
            writes(cluster.image().partition(partition.id).orElseThrow(), now - 1, now).size(),
            Integer::sum);
      }
    }
    return written;
  }

  /** Of all partitions, as their leaders count it. */
  long countedLoad() {
    return led.values().stream().mapToLong(one -> one.history.load(true)).sum();
  }

  Set<String> nodeIds() {
    return cluster.nodes.keySet();
  }

  int partitions() {
    return cluster.partitions.size();
  }

  /** Partitions that were split so far. */
  int splits() {
    return splits;
  }

  /** Neighbours that were to be merged so far. */
  int merges() {
    return merges;
  }

  // --- What a node does once a second ---

  private void look(Node node) {
    events.in(1_000, () -> look(node));
    long now = events.nowMillis();
    boolean maySplit = !splitting.contains(node);
    NodeReport.Builder report =
        NodeReport.newBuilder()
            .setNodeId(node.id)
            .setBoot(1)
            .setSequence(sequences.merge(node, 1L, Long::sum))
            .setFull(true)
            .setDiskBytes(DISK_BYTES)
            .setFreeBytes(DISK_BYTES);
    for (Partition partition : List.copyOf(node.led)) {
      Led one = led.computeIfAbsent(partition.id, id -> new Led(partition, now));
      PartitionDescriptor descriptor = cluster.image().partition(partition.id).orElseThrow();
      measure(one, descriptor, now);
      if (maySplit
          && descriptor.split() == null
          && descriptor.members().move() == null
          && one.history.isHot(splitLoad, true, now)
          && LoadSplit.crowdedNode(cluster.image(), partition.id).isEmpty()) {
        maySplit = !split(one, descriptor, now);
      }
      report.addPartitions(
          PartitionReport.newBuilder()
              .setPartitionId(partition.id)
              .setBytes(PARTITION_BYTES)
              .setWriteLoad(one.history.recent().writes()));
    }
    manager.hear(report.build());
  }

  private void measure(Led one, PartitionDescriptor descriptor, long now) {
    if (one.leader != one.partition.leader) {
      // As a follower it has counted nothing.
      one.leader = one.partition.leader;
      one.writes.clear();
      one.lookedMillis = Math.max(one.lookedMillis, one.partition.ledSinceMillis);
      one.history = new LoadHistory(List.of(), one.history.restsUntilMillis());
      for (int i = 0; i < 3; i++) {
        one.history = one.history.with(new LoadHistory.Second(0, 0));
      }
    }
    if (now > one.lookedMillis) {
      NavigableMap<byte[], Double> written = writes(descriptor, one.lookedMillis, now);
      double sum = written.values().stream().mapToDouble(Double::doubleValue).sum();
      double perSecond = sum / ((now - one.lookedMillis) / 1e3);
      double told =
          perSecond < SAMPLES_PER_SECOND ? perSecond : perSecond * random.nextGaussian(1, NOISE);
      one.history = one.history.with(new LoadHistory.Second(Math.round(told), 0));
      one.lookedMillis = now;
      one.writes.addLast(written);
      if (one.writes.size() > LoadHistory.SECONDS) {
        one.writes.removeFirst();
      }
    }
  }

  /** Writes to the timelines of a partition that had some. */
  private NavigableMap<byte[], Double> writes(
      PartitionDescriptor partition, long from, long until) {
    NavigableMap<byte[], Deque<Busy>> inside = timelines.tailMap(partition.start(), true);
    if (partition.end().length > 0) {
      inside = inside.headMap(partition.end(), false);
    }
    NavigableMap<byte[], Double> writes = new TreeMap<>(Arrays::compareUnsigned);
    inside.forEach(
        (timeline, times) -> {
          double sum = 0;
          for (var newest = times.descendingIterator(); newest.hasNext(); ) {
            Busy busy = newest.next();
            if (busy.untilMillis() <= from) {
              break;
            }
            sum += busy.writes(from, until);
          }
          if (sum > 0) {
            writes.put(timeline, sum);
          }
        });
    return writes;
  }

  /** Takes some of the writes of a second by lot. */
  private List<LoadSample> sample(NavigableMap<byte[], Double> writes, int second) {
    double sum = writes.values().stream().mapToDouble(Double::doubleValue).sum();
    int taken = (int) Math.min(Math.ceil(sum), SAMPLES_PER_SECOND);
    double[] lots = random.doubles(taken).map(lot -> lot * sum).sorted().toArray();
    long each = Math.round(100 * sum / Math.max(1, taken));
    List<LoadSample> samples = new ArrayList<>();
    int lot = 0;
    double before = 0;
    for (Map.Entry<byte[], Double> timeline : writes.entrySet()) {
      before += timeline.getValue();
      for (; lot < taken && lots[lot] < before; lot++) {
        samples.add(new LoadSample(timeline.getKey(), each, second));
      }
    }
    return samples;
  }

  /** Returns whether it is being split. */
  private boolean split(Led one, PartitionDescriptor descriptor, long now) {
    List<LoadSample> samples = new ArrayList<>();
    int second = 0;
    for (NavigableMap<byte[], Double> writes : one.writes) {
      samples.addAll(sample(writes, second++));
    }
    Optional<LoadSplit> found =
        LoadSplit.of(one.history.load(true), splitLoad, cluster.nodes.size(), samples);
    if (found.isEmpty()) {
      return false;
    }
    one.history = one.history.after(found.get(), now);
    BeginSplit.Builder split = BeginSplit.newBuilder().setPartitionId(descriptor.partitionId());
    found.get().splitPoints().forEach(point -> split.addSplitPoints(ByteString.copyFrom(point)));
    if (!found.get().isPossible()
        || !cluster.apply(CatalogChange.newBuilder().setBeginSplit(split).build()).hasDone()) {
      return false;
    }
    splits++;
    Node node = Objects.requireNonNull(one.partition.leader);
    splitting.add(node);
    events.in(
        splitMillis,
        () -> {
          cluster.endSplit(one.partition);
          led.remove(one.partition.id);
          splitting.remove(node);
        });
    events.in(
        splitMillis + 1 + random.nextInt(FORGET_MILLIS_MAX),
        () -> {
          cluster.apply(CatalogChange.newBuilder().setForgetPartition(one.partition.id).build());
          manager.lookNow();
        });
    return true;
  }

  /** Only counted: whoever splits by load does not want it. */
  private void merge() {
    events.in(MINUTE, this::merge);
    merges +=
        cold.look(
                cluster.image(),
                id ->
                    Optional.ofNullable(led.get(id))
                        .map(
                            one ->
                                new ColdNeighbours.Measured(
                                    PARTITION_BYTES, one.history.load(true))),
                events.nowMillis())
            .size();
  }
}
