package io.tideline.manager;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.BeginSplit;
import io.tideline.proto.internal.v1.CatalogOutcome;
import io.tideline.proto.internal.v1.StoreState;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Partitions are split. */
final class SplitChanges {

  private final CatalogEdit edit;

  SplitChanges(CatalogEdit edit) {
    this.edit = edit;
  }

  CatalogOutcome begin(BeginSplit begin, long timeMillis) {
    long id = begin.getPartitionId();
    List<byte[]> points = begin.getSplitPointsList().stream().map(ByteString::toByteArray).toList();
    Optional<StoreDescriptor> store = edit.storeOf(id).filter(s -> s.state() == StoreState.LIVE);
    Optional<PartitionDescriptor> found =
        store.flatMap(s -> s.partition(id).or(() -> s.formerPartition(id)));
    if (found.isEmpty() || (found.get().merge() != null && store.get().partition(id).isEmpty())) {
      return Outcomes.partitionNotFound(id);
    }
    PartitionDescriptor partition = found.get();
    PartitionSplit present = partition.split();
    if (present != null) {
      return isSame(present.splitPoints(), points)
          ? Outcomes.done(store.get())
          : Outcomes.invalid(
              "partition_id", "is split at other points already; split its parts afterwards");
    }
    if (partition.merge() != null) {
      return Outcomes.invalid(
          "partition_id", "is being merged with its neighbour; split the merged one afterwards");
    }
    if (partition.members().move() != null) {
      return Outcomes.invalid(
          "partition_id", "has a copy on its way to another node; split it afterwards");
    }
    if (!partition.members().renewing().isEmpty()) {
      return DiskChanges.notYet("partition_id", partition, "split it");
    }
    CatalogOutcome problem = problem(partition, points);
    if (problem != null) {
      return problem;
    }
    PartitionDescriptor planned =
        partition.with(new PartitionSplit(points, edit.nextPartitionId(), timeMillis));
    long most = edit.mostOnANode(partition.replicas(), planned.successors());
    if (most > CatalogImage.NODE_PARTITIONS_MAX) {
      return Outcomes.tooManyPartitions(most);
    }
    edit.takePartitionIds(points.size() + 1);
    edit.put(planned, false);
    return Outcomes.done(store.get());
  }

  private static boolean isSame(List<byte[]> some, List<byte[]> others) {
    return Arrays.deepEquals(some.toArray(byte[][]::new), others.toArray(byte[][]::new));
  }

  private static @Nullable CatalogOutcome problem(
      PartitionDescriptor partition, List<byte[]> points) {
    if (points.isEmpty() || points.size() > CatalogImage.SPLIT_POINTS_MAX) {
      return Outcomes.invalid(
          "split_points",
          points.size() + " points, allowed are 1.." + CatalogImage.SPLIT_POINTS_MAX);
    }
    byte[] previous = partition.start();
    for (int i = 0; i < points.size(); i++) {
      byte[] point = points.get(i);
      if (!partition.contains(point) || Arrays.compareUnsigned(previous, point) >= 0) {
        return Outcomes.invalid(
            "split_points[" + i + "]",
            "is not inside the partition, or not above the one before it; list the partitions to see"
                + " where each begins");
      }
      previous = point;
    }
    return null;
  }

  /** Two nodes may carry out one split: the second finds it done. */
  CatalogOutcome end(long partitionId) {
    Optional<StoreDescriptor> store = edit.storeOf(partitionId);
    if (store.isPresent() && store.get().formerPartition(partitionId).isPresent()) {
      return Outcomes.done(store.get());
    }
    Optional<PartitionDescriptor> split =
        store.flatMap(s -> s.partition(partitionId)).filter(p -> p.split() != null);
    if (split.isEmpty()) {
      return Outcomes.partitionNotFound(partitionId);
    }
    edit.put(split.get(), true);
    split.get().successors().forEach(successor -> edit.put(successor, false));
    return Outcomes.done(store.get());
  }

  /**
   * Also of those that were merged. They go together: a node that has lost its disk can make
   * nothing of one alone.
   */
  CatalogOutcome forget(long partitionId) {
    Optional<StoreDescriptor> store = edit.storeOf(partitionId);
    Optional<PartitionDescriptor> former = store.flatMap(s -> s.formerPartition(partitionId));
    if (former.isEmpty()) {
      return Outcomes.partitionNotFound(partitionId);
    }
    PartitionMerge merge = former.get().merge();
    if (merge == null) {
      edit.forgetFormer(former.get());
    } else {
      for (long id : merge.partitionIds()) {
        store.get().formerPartition(id).ifPresent(edit::forgetFormer);
      }
    }
    return Outcomes.done(store.get());
  }
}
