package io.tideline.manager;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.LostSplit;
import io.tideline.proto.internal.v1.PlannedMerge;
import java.util.List;
import java.util.Optional;

/**
 * Plans splits again that a catalog has lost. A replica carries a split out from its partition's
 * log, so it can have the successors, and writes to them, before its node's catalog has the plan.
 */
public final class LostSplits {

  private final CatalogEdit edit;

  LostSplits(CatalogEdit edit) {
    this.edit = edit;
  }

  /** The catalog that a recovery with these splits begins with. */
  public static CatalogImage plannedIn(CatalogImage image, List<LostSplit> splits) {
    CatalogEdit edit = new CatalogEdit(image);
    splits.forEach(new LostSplits(edit)::plan);
    return edit.image();
  }

  /** Leaves out a split that the catalog has seen, or whose partition it does not know. */
  void plan(LostSplit lost) {
    long id = lost.getPartitionId();
    long firstId = lost.getSplit().getFirstPartitionId();
    if (firstId < edit.nextPartitionId()) {
      return;
    }
    endSplitInto(id);
    Optional<PartitionDescriptor> found =
        edit.storeOf(id).flatMap(store -> store.partition(id)).filter(one -> one.split() == null);
    if (found.isEmpty()) {
      return;
    }
    PartitionSplit split =
        new PartitionSplit(
            lost.getSplit().getSplitPointsList().stream().map(ByteString::toByteArray).toList(),
            firstId,
            lost.getSplit().getBeginTimeMs());
    var _ =
        edit.takePartitionIds(Math.toIntExact(firstId + split.parts() - edit.nextPartitionId()));
    edit.put(settled(found.get()).with(split), false);
  }

  /** A partition that was split is in use, so the split that has made it has ended. */
  private void endSplitInto(long partitionId) {
    edit.storeOf(partitionId).stream()
        .flatMap(store -> store.withSuccessors().stream())
        .filter(one -> one.split() != null)
        .filter(one -> one.successors().stream().anyMatch(s -> s.partitionId() == partitionId))
        .forEach(parent -> new SplitChanges(edit).end(parent.partitionId()));
  }

  /** No split begins during a merge, a move or a renewal, so their ends are lost changes too. */
  private PartitionDescriptor settled(PartitionDescriptor partition) {
    PartitionMerge merge = partition.merge();
    if (merge != null) {
      var _ =
          new MergeChanges(edit)
              .giveUp(
                  PlannedMerge.newBuilder()
                      .setPartitionId(partition.partitionId())
                      .setMergedPartitionId(merge.id())
                      .build());
    }
    return partition.withoutMerge().with(partition.members().ofSuccessor(0));
  }
}
