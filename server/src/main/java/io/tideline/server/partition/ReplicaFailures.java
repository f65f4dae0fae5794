package io.tideline.server.partition;

import io.tideline.lsm.CorruptionException;
import io.tideline.server.replica.GroupFailedException;
import io.tideline.server.replica.PartitionReplica;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What it means when a replica does not start, stops, or does not close. */
public final class ReplicaFailures {

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaFailures.class);

  private ReplicaFailures() {}

  /**
   * Damage in the files of one partition, a Raft node of it that cannot be mended, an entry that
   * cannot be applied, or a defect in its engine stops that partition, which tells why and answers
   * REPLICA_FAILED until {@link ReplicaRepair} has opened it again; whatever else stops a replica
   * is of the node. So is all that stops a catalog which no other node has.
   *
   * @param root directory of all partitions
   * @param isAlone whether there are no other nodes
   */
  public static boolean isOfOnePartition(Throwable cause, Path root, boolean isAlone) {
    if (cause instanceof GroupFailedException group) {
      return group.partitionId() != PartitionHost.CATALOG_PARTITION || !isAlone;
    }
    Path ofCatalog = root.resolve(Long.toString(PartitionHost.CATALOG_PARTITION));
    return damage(cause)
        .map(CorruptionException::file)
        .filter(file -> file.startsWith(root))
        .filter(file -> !file.startsWith(root.resolve(PartitionHost.TRANSFER)))
        .filter(file -> !file.startsWith(ofCatalog) || !isAlone)
        .isPresent();
  }

  /**
   * The same.
   *
   * @param disks of partitions, the first with the catalog
   */
  public static boolean isOfOnePartition(
      Throwable cause, List<PartitionDisks.Disk> disks, boolean isAlone) {
    return disks.stream().anyMatch(disk -> isOfOnePartition(cause, disk.directory(), isAlone));
  }

  /**
   * Whether a replica has found its place in the group.
   *
   * @throws IOException if it never will
   */
  public static boolean isReady(PartitionReplica replica) throws IOException, InterruptedException {
    if (!replica.ready().isDone()) {
      return false;
    }
    awaitReady(replica);
    return true;
  }

  static void awaitReady(PartitionReplica replica) throws IOException, InterruptedException {
    try {
      replica.ready().get();
    } catch (ExecutionException e) {
      Optional<CorruptionException> damage = damage(e);
      if (damage.isPresent()) {
        throw damage.get();
      }
      if (e.getCause() instanceof GroupFailedException failed) {
        throw failed;
      }
      throw new IOException(
          "partition " + replica.partitionId() + " did not start: " + e.getCause(), e.getCause());
    }
  }

  /** The damage behind a failure, if that is what it is. */
  static Optional<CorruptionException> damage(Throwable failure) {
    for (Throwable e = failure; e != null; e = e.getCause()) {
      if (e instanceof CorruptionException damage) {
        return Optional.of(damage);
      }
    }
    return Optional.empty();
  }

  public static void closeQuietly(PartitionReplica replica) {
    try {
      replica.close();
    } catch (IOException | RuntimeException e) {
      // What was acknowledged is in the log; the engine's files are recovered at the next start.
      LOG.warn("partition {} did not close cleanly", replica.partitionId(), e);
    }
  }
}
