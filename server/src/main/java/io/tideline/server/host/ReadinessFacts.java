package io.tideline.server.host;

import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.LocalReplicas;
import io.tideline.server.catalog.VersionFloor;
import io.tideline.server.cluster.Members;
import io.tideline.server.host.Readiness.Copy;
import io.tideline.server.partition.PartitionHost;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.PartitionStatus;
import io.tideline.server.replica.PartitionStatus.Role;
import io.tideline.server.transfer.SnapshotTransfers;
import java.util.List;
import java.util.Optional;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Reads what {@link Readiness} goes by from a node's catalog and replicas. */
record ReadinessFacts(
    Members members,
    Catalog catalog,
    LocalReplicas replicas,
    SnapshotTransfers transfers,
    VersionFloor floor)
    implements Readiness.Facts {

  @Override
  public boolean isAlone() {
    return members.isAlone();
  }

  @Override
  public Optional<String> belowFloor() {
    return floor.obstacle();
  }

  @Override
  public long catalogAgeMillis() {
    return ageMillis(PartitionHost.CATALOG_PARTITION);
  }

  @Override
  public long[] replicatedAgesMillis() {
    return placedHere()
        .filter(partition -> partition.replicas().size() > 1)
        .mapToLong(partition -> ageMillis(partition.partitionId()))
        .toArray();
  }

  @Override
  public List<Copy> copies(LongPredicate partitionIds) {
    return LongStream.concat(
            LongStream.of(PartitionHost.CATALOG_PARTITION),
            placedHere().mapToLong(PartitionDescriptor::partitionId))
        .filter(partitionIds)
        .mapToObj(
            id ->
                replicas
                    .replica(id)
                    .map(this::copy)
                    .orElseGet(() -> new Copy(id, false, Long.MAX_VALUE, false, 0)))
        .toList();
  }

  @Override
  public long receivedBytes() {
    return transfers.receivedBytes();
  }

  private long ageMillis(long partitionId) {
    return replicas
        .replica(partitionId)
        .map(PartitionReplica::behindMillisAtOnce)
        .orElse(Long.MAX_VALUE);
  }

  private Stream<PartitionDescriptor> placedHere() {
    return catalog.image().stores().stream()
        .filter(store -> store.state() == StoreState.LIVE)
        .flatMap(store -> Stream.concat(store.partitions().stream(), yetToRetire(store)))
        .filter(partition -> partition.isOn(members.self().nodeId()));
  }

  /**
   * Those that were split or merged while this node was away: it makes their successors of them.
   */
  private Stream<PartitionDescriptor> yetToRetire(StoreDescriptor store) {
    return store.formerPartitions().stream()
        .filter(
            former ->
                replicas.replica(former.partitionId()).filter(it -> !it.isSplit()).isPresent());
  }

  private Copy copy(PartitionReplica replica) {
    PartitionStatus status = replica.status();
    // Most nodes of a large cluster are learners of the catalog for good.
    boolean needsNoVote =
        replica.partitionId() == PartitionHost.CATALOG_PARTITION
            && !replica.voters().contains(members.self().nodeId());
    return new Copy(
        replica.partitionId(),
        needsNoVote || status.role() == Role.LEADER || status.role() == Role.FOLLOWER,
        replica.behindMillis(),
        replica.isCatchingUp(),
        status.appliedIndex());
  }
}
