package io.tideline.manager;

import io.tideline.proto.internal.v1.LeaderlessPartition;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The partitions that cover a store after a recovery. The catalog and the surviving copies may be
 * at different steps of a split or a merge, and without a majority neither can go on. So the copies
 * decide: the change is ended if the successors have survived, and is undone otherwise. A change
 * whose partitions have a majority stays as it is.
 */
final class SurvivingRanges {

  private final StoreDescriptor store;
  private final Map<Long, LeaderlessPartition> leaderless;
  private final Map<Long, PartitionDescriptor> known = new TreeMap<>();
  private final Map<Long, PartitionDescriptor> inUse = new TreeMap<>();
  private final Map<Long, PartitionDescriptor> former = new TreeMap<>();
  private final Set<Long> needVoter = new HashSet<>();

  /**
   * @param leaderless the partitions without a majority, by id
   */
  SurvivingRanges(StoreDescriptor store, Map<Long, LeaderlessPartition> leaderless) {
    this.store = store;
    this.leaderless = leaderless;
    store.formerPartitions().forEach(one -> known.put(one.partitionId(), one));
    store.partitions().forEach(one -> known.put(one.partitionId(), one));
    Map<Long, PartitionDescriptor> roots = new TreeMap<>(known);
    for (PartitionDescriptor partition : known.values()) {
      partition.successors().forEach(successor -> roots.remove(successor.partitionId()));
    }
    roots.values().forEach(this::visit);
  }

  Collection<PartitionDescriptor> inUse() {
    return inUse.values();
  }

  Collection<PartitionDescriptor> former() {
    return former.values();
  }

  /** Whether one of those in use lacks a majority, and no split or merge will give it one. */
  boolean needsVoter(PartitionDescriptor partition) {
    return needVoter.contains(partition.partitionId());
  }

  private void visit(PartitionDescriptor partition) {
    List<PartitionDescriptor> successors = successors(partition);
    if (successors.isEmpty()) {
      use(partition);
    } else if (!isStuck(partition)) {
      keep(partition);
    } else if (isFormer(partition) && !successors.stream().allMatch(this::isKnown)) {
      // A successor was itself replaced and forgotten, so every node has carried this change out.
      successors.stream().filter(this::isKnown).forEach(this::visit);
    } else if (successors.stream().allMatch(this::survives)
        || (partition.split() != null && isFormer(partition) && !hasCopy(partition))) {
      successors.forEach(this::visit);
    } else {
      PartitionMerge merge = partition.merge();
      use(merge == null ? partition : partition.with(merge.givenUp()));
    }
  }

  private void use(PartitionDescriptor partition) {
    long id = partition.partitionId();
    if (leaderless.containsKey(id)) {
      needVoter.add(id);
    }
    inUse.put(
        id,
        leaderless.containsKey(id)
            ? new PartitionDescriptor(
                id,
                partition.storeId(),
                partition.start(),
                partition.end(),
                partition.members(),
                partition.rangeVersion(),
                null,
                null)
            : partition);
  }

  private void keep(PartitionDescriptor partition) {
    (isFormer(partition) ? former : inUse).put(partition.partitionId(), partition);
    successors(partition).stream().filter(this::isKnown).forEach(this::keep);
  }

  /** As the catalog has them by now, if it does. */
  private List<PartitionDescriptor> successors(PartitionDescriptor partition) {
    return partition.successors().stream()
        .map(planned -> known.getOrDefault(planned.partitionId(), planned))
        .toList();
  }

  private boolean isStuck(PartitionDescriptor partition) {
    PartitionMerge merge = partition.merge();
    return merge == null
        ? leaderless.containsKey(partition.partitionId())
        : merge.partitionIds().stream().anyMatch(leaderless::containsKey);
  }

  private boolean survives(PartitionDescriptor partition) {
    List<PartitionDescriptor> successors = successors(partition);
    return hasCopy(partition)
        || (!successors.isEmpty() && successors.stream().allMatch(this::survives));
  }

  private boolean hasCopy(PartitionDescriptor partition) {
    LeaderlessPartition found = leaderless.get(partition.partitionId());
    return found == null || found.getCopiesCount() > 0;
  }

  private boolean isKnown(PartitionDescriptor partition) {
    return known.containsKey(partition.partitionId());
  }

  private boolean isFormer(PartitionDescriptor partition) {
    return store.formerPartition(partition.partitionId()).isPresent();
  }
}
