package io.tideline.server.catalog;

import io.tideline.server.partition.PartitionDisks;
import io.tideline.server.partition.PartitionFailure;
import io.tideline.server.partition.PartitionHost;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.Replica;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * This node's replicas, its disks, and the replicas that it could not open. Partition 0 counts like
 * any other.
 *
 * <p>Threading: safe for many threads; nothing blocks.
 */
public final class LocalReplicas {

  private final CatalogReplica catalog;
  private final PartitionHost partitions;

  LocalReplicas(CatalogReplica catalog, PartitionHost partitions) {
    this.catalog = catalog;
    this.partitions = partitions;
  }

  /** A replica running on this node, that of partition 0 included. */
  public Optional<Replica> partition(long partitionId) {
    return replica(partitionId).map(Replica.class::cast);
  }

  /** The same, for those who copy it. */
  public Optional<PartitionReplica> replica(long partitionId) {
    return partitionId == PartitionHost.CATALOG_PARTITION
        ? catalog.replica()
        : partitions.find(partitionId);
  }

  /** All replicas running on this node by partition, that of partition 0 included. */
  public List<Replica> partitions() {
    List<Replica> all = new ArrayList<>();
    catalog.replica().ifPresent(all::add);
    all.addAll(partitions.replicas());
    return all;
  }

  /** The disks of this node, and which partition is where. */
  public PartitionDisks disks() {
    return partitions.disks();
  }

  /** Why a partition of this node could not be opened; empty for all others. */
  public Optional<PartitionFailure> failure(long partitionId) {
    return partitionId == PartitionHost.CATALOG_PARTITION
        ? catalog.failure()
        : partitions.failure(partitionId);
  }

  /** The partitions of this node that could not be opened, by id. */
  public List<PartitionFailure> failures() {
    List<PartitionFailure> all = new ArrayList<>();
    catalog.failure().ifPresent(all::add);
    all.addAll(partitions.failures());
    return all;
  }
}
