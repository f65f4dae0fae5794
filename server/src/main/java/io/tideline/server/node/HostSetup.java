package io.tideline.server.node;

import io.tideline.lsm.disk.DiskWatch;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.proto.net.HostNames;
import io.tideline.server.cluster.Members;
import io.tideline.server.config.ConfigException;
import io.tideline.server.config.ConfigKey;
import io.tideline.server.config.DataDisk;
import io.tideline.server.config.LiveConfig;
import io.tideline.server.config.MemoryPlan;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.controller.Thresholds;
import io.tideline.server.host.HostSettings;
import io.tideline.server.host.ReplicaHost;
import io.tideline.server.partition.PartitionDisks;
import io.tideline.server.replica.ReadSettings;
import io.tideline.server.tls.PeerTransport;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Makes the settings of the {@link ReplicaHost} from the configuration and the data directory. */
final class HostSetup {

  private HostSetup() {}

  /**
   * @param block from which the Raft port is chosen; null if the configuration names one
   * @throws StartException if the Raft port is in use
   */
  static HostSettings settings(
      LiveConfig live,
      DataDirectory directory,
      boolean mayBootstrap,
      MemoryPlan memory,
      PeerTransport transport,
      @Nullable PortBlock block)
      throws InterruptedException, ConfigException, StartException, IOException {
    NodeConfig config = live.current();
    String raftHost = ClusterSetup.raftHost(config, config.members());
    InetSocketAddress raftAddress = Ports.address(raftHost, config.count(ConfigKey.RAFT_PORT));
    if (block != null) {
      raftAddress = Ports.address(raftHost, Ports.pickFree(block, raftAddress.getAddress()));
    }
    Ports.requireFree(raftAddress, ConfigKey.RAFT_PORT);
    Members members =
        ClusterSetup.members(
            directory.identity(),
            HostNames.withPort(raftHost, raftAddress.getPort()),
            new ClusterBook(directory, config, mayBootstrap, transport),
            transport);
    return new HostSettings(
        directory.path(),
        raftAddress,
        members,
        Duration.ofMillis(config.number(ConfigKey.RAFT_ELECTION_TIMEOUT)),
        config.engineOptions().withMemtableBytes(memory.memtableBytes()),
        config.count(ConfigKey.LOG_SEGMENT_BYTES),
        memory.writeBytes(),
        config.number(ConfigKey.DISK_RESERVE_BYTES),
        config.number(ConfigKey.LOG_BACKLOG_BYTES_MAX),
        new ReadSettings(
            Boolean.parseBoolean(config.text(ConfigKey.RAFT_LEASE_READS)),
            Duration.ofMillis(config.number(ConfigKey.READS_SESSION_STALENESS))),
        live.derived(HostSetup::thresholds),
        directory.identity().dataId(),
        disks(config, directory));
  }

  private static Thresholds thresholds(NodeConfig config) {
    return new Thresholds(
        Duration.ofMillis(config.number(ConfigKey.DROP_GRACE)),
        config.number(ConfigKey.SPLIT_BYTES),
        config.number(ConfigKey.SPLIT_LOAD),
        config.number(ConfigKey.TIMELINE_ENTRIES_MAX),
        config.count(ConfigKey.COSTLY_WRITES_PERCENT),
        Duration.ofMillis(config.number(ConfigKey.REPLACE_AFTER)),
        Duration.ofMillis(config.number(ConfigKey.MERGE_AFTER)));
  }

  /**
   * Watches the disks for partitions, unless there is only that of the log, which has its own
   * watch.
   */
  static DiskWatch diskWatch(NodeConfig config, DataDirectory directory, FileSystem files)
      throws ConfigException, IOException {
    List<Path> disks =
        disks(config, directory).stream().map(PartitionDisks.Disk::directory).toList();
    boolean hasOneDisk =
        disks.size() == 1
            && !files.isMounted(disks.getFirst())
            && !files.isMounted(directory.path().resolve(ReplicaHost.LOG_DIRECTORY));
    return DiskWatch.over(hasOneDisk ? List.of() : disks);
  }

  /** All disks for partitions. */
  static List<PartitionDisks.Disk> disks(NodeConfig config, DataDirectory directory)
      throws ConfigException {
    List<PartitionDisks.Disk> disks = new ArrayList<>();
    disks.add(
        new PartitionDisks.Disk(directory.path().resolve(ReplicaHost.PARTITIONS), config.medium()));
    for (DataDisk disk : config.disks()) {
      disks.add(new PartitionDisks.Disk(disk.directory(), disk.medium()));
    }
    return disks;
  }
}
