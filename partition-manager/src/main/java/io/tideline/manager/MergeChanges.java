package io.tideline.manager;

import io.tideline.proto.internal.v1.BeginMerge;
import io.tideline.proto.internal.v1.CatalogOutcome;
import io.tideline.proto.internal.v1.PlannedMerge;
import io.tideline.proto.internal.v1.StoreState;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Neighbouring partitions are merged. What is recorded here first, that a merge has ended or that
 * it was given up, decides for all nodes.
 */
final class MergeChanges {

  private final CatalogEdit edit;

  MergeChanges(CatalogEdit edit) {
    this.edit = edit;
  }

  CatalogOutcome begin(BeginMerge begin) {
    long leftId = begin.getLeftPartitionId();
    long rightId = begin.getRightPartitionId();
    Optional<StoreDescriptor> found =
        edit.storeOf(leftId).filter(s -> s.state() == StoreState.LIVE);
    if (found.isEmpty()) {
      return Outcomes.partitionNotFound(leftId);
    }
    StoreDescriptor store = found.get();
    if (isMerged(store, leftId, rightId)) {
      return Outcomes.done(store);
    }
    Optional<PartitionDescriptor> left = store.partition(leftId);
    Optional<PartitionDescriptor> right = store.partition(rightId);
    if (left.isEmpty() || right.isEmpty()) {
      return Outcomes.partitionNotFound(left.isEmpty() ? leftId : rightId);
    }
    PartitionMerge present = left.get().merge();
    if (present != null && present.rightPartitionId() == rightId && !present.isGivenUp()) {
      return Outcomes.done(store);
    }
    CatalogOutcome problem = problem(left.get(), right.get());
    if (problem == null) {
      problem = problem(store, left.get(), "left_partition_id");
    }
    if (problem == null) {
      problem = problem(store, right.get(), "right_partition_id");
    }
    if (problem != null) {
      return problem;
    }
    PartitionMerge plan =
        new PartitionMerge(
            merged(left.get(), right.get()), leftId, rightId, begin.getLeftMoves(), false);
    edit.put(left.get().with(plan), false);
    edit.put(right.get().with(plan), false);
    return Outcomes.done(store);
  }

  private static boolean isMerged(StoreDescriptor store, long leftId, long rightId) {
    return store
        .formerPartition(leftId)
        .map(PartitionDescriptor::merge)
        .filter(merge -> merge.leftPartitionId() == leftId && merge.rightPartitionId() == rightId)
        .isPresent();
  }

  /** Why the two cannot become one. */
  private static @Nullable CatalogOutcome problem(
      PartitionDescriptor left, PartitionDescriptor right) {
    if (left.end().length == 0 || !Arrays.equals(left.end(), right.start())) {
      return Outcomes.invalid(
          "right_partition_id",
          "is not the right neighbour: partition %d does not begin where partition %d ends"
              .formatted(right.partitionId(), left.partitionId()));
    }
    return left.replicas().size() == right.replicas().size()
        ? null
        : Outcomes.invalid(
            "right_partition_id",
            "has copies on %s, and the left one on %s; merge them when both have as many as their store"
                    .formatted(right.replicas(), left.replicas())
                + " asks for");
  }

  /** Why one of them has to stay as it is for now. */
  private static @Nullable CatalogOutcome problem(
      StoreDescriptor store, PartitionDescriptor partition, String field) {
    if (partition.split() != null) {
      return Outcomes.invalid(field, "is being split; merge its parts afterwards");
    }
    PartitionMerge merge = partition.merge();
    if (merge != null) {
      return Outcomes.invalid(
          field,
          merge.isGivenUp()
              ? "takes writes again in a moment, after a merge that was given up; try again then"
              : "is being merged with its other neighbour; try again afterwards");
    }
    if (partition.members().move() != null) {
      return Outcomes.invalid(field, "has a copy on its way to another node; merge it afterwards");
    }
    if (!partition.members().renewing().isEmpty()) {
      return DiskChanges.notYet(field, partition, "merge it");
    }
    return store.isYetToBeMade(partition.partitionId())
        ? Outcomes.invalid(
            field,
            "was made by a split or a merge that a node has yet to carry out; try again in a moment,"
                + " or start the node that is down")
        : null;
  }

  /** On the nodes of the left one, as its group names them. */
  private PartitionDescriptor merged(PartitionDescriptor left, PartitionDescriptor right) {
    return new PartitionDescriptor(
        edit.takePartitionIds(1),
        left.storeId(),
        left.start(),
        right.end(),
        left.members().ofSuccessor(0),
        Math.max(left.rangeVersion(), right.rangeVersion()) + 1,
        null,
        null);
  }

  CatalogOutcome end(PlannedMerge planned) {
    return end(planned.getPartitionId(), planned.getMergedPartitionId());
  }

  /** Two nodes may carry out one merge: the second finds it done. */
  CatalogOutcome end(long partitionId, long mergeId) {
    Optional<StoreDescriptor> store = edit.storeOf(partitionId);
    if (store
        .flatMap(s -> s.formerPartition(partitionId))
        .filter(p -> isOf(p, mergeId))
        .isPresent()) {
      return Outcomes.done(store.get());
    }
    Optional<PartitionMerge> plan = plan(store, partitionId, mergeId);
    if (plan.isEmpty()) {
      return Outcomes.partitionNotFound(mergeId);
    }
    PartitionMerge merge = plan.get();
    if (merge.isGivenUp()) {
      return Outcomes.invalid("merged_partition_id", "was given up");
    }
    PartitionDescriptor left = store.get().partition(merge.leftPartitionId()).orElseThrow();
    PartitionDescriptor right = store.get().partition(merge.rightPartitionId()).orElseThrow();
    if (!MergePlanner.isAligned(left, right)) {
      return Outcomes.invalid(
          "merged_partition_id", "would lack copies: they are not together yet");
    }
    for (long id : merge.partitionIds()) {
      edit.put(store.get().partition(id).orElseThrow(), true);
    }
    edit.put(merge.merged(), false);
    return Outcomes.done(store.get());
  }

  private static boolean isOf(PartitionDescriptor partition, long mergeId) {
    PartitionMerge merge = partition.merge();
    return merge != null && merge.id() == mergeId;
  }

  /** The merge that is planned for a partition in use. */
  private static Optional<PartitionMerge> plan(
      Optional<StoreDescriptor> store, long partitionId, long mergeId) {
    return store
        .flatMap(s -> s.partition(partitionId))
        .filter(partition -> isOf(partition, mergeId))
        .map(PartitionDescriptor::merge);
  }

  /**
   * Puts a partition in use after a step of a move. The one that it is merged into is to be where
   * the left one is; without the copy that was to come there is no merge.
   */
  void moved(PartitionDescriptor partition, boolean isCancelled) {
    edit.put(partition, false);
    PartitionMerge merge = partition.merge();
    if (merge == null || merge.isGivenUp()) {
      return;
    }
    boolean isLeft = merge.leftPartitionId() == partition.partitionId();
    PartitionMerge changed = isLeft ? merge.with(partition.members()) : merge;
    StoreDescriptor store = edit.storeOf(partition.partitionId()).orElseThrow();
    for (long id : merge.partitionIds()) {
      edit.put(
          store.partition(id).orElseThrow().with(isCancelled ? changed.givenUp() : changed), false);
    }
  }

  /** Changes nothing if it has ended. */
  CatalogOutcome giveUp(PlannedMerge planned) {
    long id = planned.getPartitionId();
    Optional<StoreDescriptor> store = edit.storeOf(id);
    if (store.isEmpty()) {
      return Outcomes.partitionNotFound(id);
    }
    plan(store, id, planned.getMergedPartitionId())
        .filter(merge -> !merge.isGivenUp())
        .ifPresent(
            merge -> {
              for (long one : merge.partitionIds()) {
                edit.put(store.get().partition(one).orElseThrow().with(merge.givenUp()), false);
              }
            });
    return Outcomes.done(store.get());
  }

  /** Changes nothing but of a merge that was given up. */
  CatalogOutcome unsealed(PlannedMerge planned) {
    long id = planned.getPartitionId();
    Optional<StoreDescriptor> store = edit.storeOf(id);
    if (store.isEmpty()) {
      return Outcomes.partitionNotFound(id);
    }
    if (plan(store, id, planned.getMergedPartitionId())
        .filter(PartitionMerge::isGivenUp)
        .isPresent()) {
      edit.put(store.get().partition(id).orElseThrow().withoutMerge(), false);
    }
    return Outcomes.done(store.get());
  }
}
