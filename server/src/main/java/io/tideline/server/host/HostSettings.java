package io.tideline.server.host;

import io.tideline.lsm.CompactionScheme;
import io.tideline.lsm.EngineOptions;
import io.tideline.lsm.EngineResources;
import io.tideline.proto.internal.v1.Medium;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.cold.ColdPool;
import io.tideline.server.controller.Thresholds;
import io.tideline.server.partition.PartitionDisks;
import io.tideline.server.replica.ReadSettings;
import io.tideline.server.search.index.IndexDisks;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * What a {@link ReplicaHost} is told at start.
 *
 * @param dataDirectory the node's data directory; {@code log/} and {@code partitions/} in it are
 *     the host's. Exists, and is locked by the caller
 * @param raftAddress where the Raft transport listens
 * @param members the nodes of the cluster; their ids name them in their groups, so they must stay
 *     the same over the life of the data
 * @param electionTimeout how long a follower waits for its leader before it stands for election
 * @param engineOptions settings of every partition's engine; its scheme is for partitions whose
 *     rows live long, others merge their files by their TTL
 * @param logSegmentBytes size of one segment file of the shared log
 * @param inFlightBytesMax bytes of writes this node holds between admission and answer
 * @param diskReserveBytes below this much free space writes are refused
 * @param logBacklogBytesMax log bytes not yet flushed to table files above which writes are refused
 * @param reads how replicas may be read
 * @param thresholds those in force
 * @param dataId names this very data, as opposed to what the node had before; empty for no name
 * @param disks with partitions; the first is in the data directory, the others exist. If none is
 *     given, the data directory alone, on an SSD
 */
public record HostSettings(
    Path dataDirectory,
    InetSocketAddress raftAddress,
    Members members,
    Duration electionTimeout,
    EngineOptions engineOptions,
    int logSegmentBytes,
    long inFlightBytesMax,
    long diskReserveBytes,
    long logBacklogBytesMax,
    ReadSettings reads,
    Supplier<Thresholds> thresholds,
    String dataId,
    List<PartitionDisks.Disk> disks) {

  public HostSettings {
    Objects.requireNonNull(dataDirectory, "dataDirectory");
    disks =
        disks.isEmpty()
            ? List.of(
                new PartitionDisks.Disk(dataDirectory.resolve(ReplicaHost.PARTITIONS), Medium.SSD))
            : List.copyOf(disks);
    Objects.requireNonNull(dataId, "dataId");
    Objects.requireNonNull(raftAddress, "raftAddress");
    Objects.requireNonNull(members, "members");
    Objects.requireNonNull(engineOptions, "engineOptions");
    Objects.requireNonNull(electionTimeout, "electionTimeout");
    Objects.requireNonNull(reads, "reads");
    Objects.requireNonNull(thresholds, "thresholds");
    if (engineOptions.scheme().kind() != CompactionScheme.Kind.LONG_LIVED) {
      throw new IllegalArgumentException(
          "engineOptions with scheme " + engineOptions.scheme() + ", which follows from a TTL");
    }
  }

  /** Sensible settings for a data directory: a node on its own, Raft on loopback. */
  public static HostSettings defaults(Path dataDirectory) {
    return new HostSettings(
        dataDirectory,
        new InetSocketAddress("127.0.0.1", 7421),
        Members.alone("cluster", new Member("node-1", "127.0.0.1:7421", "")),
        Duration.ofSeconds(5),
        EngineOptions.DEFAULTS,
        64 << 20,
        64L << 20,
        256L << 20,
        2L << 30,
        ReadSettings.DEFAULTS,
        () ->
            new Thresholds(
                Duration.ofDays(3),
                8L << 30,
                20_000,
                20_000,
                20,
                Duration.ofMinutes(5),
                Duration.ofHours(1)),
        "",
        List.of());
  }

  /** The same at another address. */
  public HostSettings withRaftAddress(InetSocketAddress address) {
    return with(address, engineOptions, dataId, disks);
  }

  /** Opens the pool of these disks, and has all engines use it. */
  ColdPool openColdPool(EngineResources resources) throws IOException {
    ColdPool pool =
        ColdPool.open(
            resources.fileSystem(),
            directories(Medium.SSD),
            directories(Medium.HDD),
            diskReserveBytes);
    pool.avoidHanging(resources.diskWatch());
    resources.setColdStorage(pool);
    return pool;
  }

  IndexDisks indexDisks(EngineResources resources) {
    List<Path> hdds = directories(Medium.HDD);
    return new IndexDisks(
        resources.fileSystem(),
        resources::coldStorage,
        partition -> hdds.stream().anyMatch(partition::startsWith));
  }

  private List<Path> directories(Medium medium) {
    return disks.stream()
        .filter(disk -> disk.medium() == medium)
        .map(PartitionDisks.Disk::directory)
        .toList();
  }

  HostSettings withDataId(String id) {
    return with(raftAddress, engineOptions, id, disks);
  }

  /**
   * With partitions on other disks, too.
   *
   * @param all the first is in the data directory
   */
  public HostSettings withDisks(List<PartitionDisks.Disk> all) {
    return with(raftAddress, engineOptions, dataId, all);
  }

  public HostSettings withEngineOptions(EngineOptions options) {
    return with(raftAddress, options, dataId, disks);
  }

  private HostSettings with(
      InetSocketAddress address, EngineOptions options, String id, List<PartitionDisks.Disk> all) {
    return new HostSettings(
        dataDirectory,
        address,
        members,
        electionTimeout,
        options,
        logSegmentBytes,
        inFlightBytesMax,
        diskReserveBytes,
        logBacklogBytesMax,
        reads,
        thresholds,
        id,
        all);
  }
}
