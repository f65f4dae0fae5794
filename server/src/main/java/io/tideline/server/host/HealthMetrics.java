package io.tideline.server.host;

import io.tideline.lsm.EngineResources;
import io.tideline.lsm.disk.WatchedDisk;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.cluster.ClusterClock;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.partition.PartitionDisks;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.PartitionStatus.Role;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What alerts need to know of replicas and disks. All is looked up at a scrape. */
final class HealthMetrics {

  private static final Logger LOG = LoggerFactory.getLogger(HealthMetrics.class);

  /** A question to the file system about a disk. */
  private interface Space {
    long bytes(Path directory) throws IOException;
  }

  private HealthMetrics() {}

  /**
   * @param replicas those of the node, the catalog's included
   */
  static void bindReplicas(Supplier<List<PartitionReplica>> replicas, NodeMetrics metrics) {
    metrics.gauge(
        "tideline.partitions.leaderless",
        "Replicas that know no leader",
        "",
        () -> replicas.get().stream().filter(HealthMetrics::missesLeader).count());
    metrics.gauge(
        "tideline.partitions.catching.up",
        "Followers that acknowledge no writes, for they lack earlier ones",
        "",
        () -> replicas.get().stream().filter(PartitionReplica::isCatchingUp).count());
    metrics.gauge(
        "tideline.partitions.stalled",
        "Leaders that have entries to commit and have committed none for over 5 seconds",
        "",
        () -> replicas.get().stream().filter(replica -> replica.stalledMillis() > 0).count());
    metrics.duration(
        "tideline.replication.lag",
        "Longest time since a follower on this node had all that was committed",
        () -> lagMillis(replicas.get()));
  }

  /**
   * @param replicas those of the node's stores
   */
  static void bindCluster(
      Supplier<List<PartitionReplica>> replicas,
      Catalog catalog,
      ClusterClock clock,
      NodeMetrics metrics) {
    metrics.gauge(
        "tideline.partitions.under.replicated",
        "Partitions led by this node of which fewer replicas answer than their store asks for",
        "",
        () -> replicas.get().stream().filter(replica -> lacksReplicas(replica, catalog)).count());
    metrics.duration(
        "tideline.clock.error",
        "How far the clock of this machine is from the time that the cluster goes by",
        () -> Math.max(Math.abs(clock.aheadMillis()), clock.lagMillis()));
    metrics.duration(
        "tideline.erasure.age",
        "Time since the oldest erasure began that is not complete; 0 if there is none",
        () ->
            catalog.image().erasures().oldestOpenMillis().stream()
                .map(began -> Math.max(0, clock.millis() - began))
                .sum());
  }

  private static boolean lacksReplicas(PartitionReplica replica, Catalog catalog) {
    List<String> answering =
        replica.leads() && !replica.isSplit() ? replica.aliveMembers() : List.of();
    int wanted =
        catalog
            .storeOf(replica.partitionId())
            .map(store -> store.options().getReplicas())
            .orElse(0);
    return !answering.isEmpty()
        && answering.stream().filter(replica.voters()::contains).count() < wanted;
  }

  static void bindDisks(
      List<PartitionDisks.Disk> disks, EngineResources resources, NodeMetrics metrics) {
    metrics.gauge(
        "tideline.disks.hanging",
        "Data disks that have not answered a call for 10 seconds",
        "",
        () -> resources.diskWatch().disks().stream().filter(WatchedDisk::hangs).count());
    metrics.gauge(
        "tideline.scrub.behind",
        "Partitions whose verification takes longer than its period",
        "",
        resources::scrubsBehind);
    FileSystem files = resources.fileSystem();
    for (PartitionDisks.Disk disk : disks) {
      Path directory = disk.directory();
      metrics.disk(
          directory.toString(),
          () -> orZero(files::totalBytes, directory),
          () -> orZero(files::usableBytes, directory));
    }
  }

  /** Not a copy that waits to be taken into its group, nor one whose successors have taken over. */
  private static boolean missesLeader(PartitionReplica replica) {
    if (replica.leader().isPresent() || replica.isSplit()) {
      return false;
    }
    return switch (replica.status().role()) {
      case STARTING, FOLLOWER, CANDIDATE -> true;
      case LEADER, LEARNER, FAILED, STOPPED -> false;
    };
  }

  /** Followers that never had everything have no such time: they count as catching up. */
  private static long lagMillis(List<PartitionReplica> replicas) {
    long longest = 0;
    for (PartitionReplica replica : replicas) {
      long behind = replica.behindMillis();
      if (behind > longest
          && behind != Long.MAX_VALUE
          && !replica.isSplit()
          && (replica.status().role() == Role.FOLLOWER || missesLeader(replica))) {
        longest = behind;
      }
    }
    return longest;
  }

  /** A disk that does not tell takes no writes, like a full one. */
  private static long orZero(Space space, Path directory) {
    try {
      return space.bytes(directory);
    } catch (IOException e) {
      LOG.warn("cannot read the space of the disk at {}: {}", directory, e.toString());
      return 0;
    }
  }
}
