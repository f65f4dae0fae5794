package io.tideline.manager;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.proto.internal.v1.PartitionRecord;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A partition: the timelines of one store whose encoded identifiers lie in {@code [start, end)},
 * compared as unsigned bytes. Byte arrays are not copied: treat as immutable.
 *
 * @param partitionId unique in the cluster, never reused, at least 1 (0 is the catalog)
 * @param start inclusive; empty for "from the first"
 * @param end exclusive; empty for "to the last"
 * @param members on which nodes its copies are
 * @param rangeVersion rises with every split and merge, from 1
 * @param split null unless the partition is being split, or was
 * @param merge null unless the partition is being merged with a neighbour, or was
 */
public record PartitionDescriptor(
    long partitionId,
    long storeId,
    byte[] start,
    byte[] end,
    PartitionMembers members,
    long rangeVersion,
    @Nullable PartitionSplit split,
    @Nullable PartitionMerge merge) {

  public PartitionDescriptor {
    Objects.requireNonNull(start, "start");
    Objects.requireNonNull(end, "end");
    if (partitionId < 1 || storeId < 1 || rangeVersion < 1) {
      throw new IllegalArgumentException(
          "partition "
              + partitionId
              + " of store "
              + storeId
              + ": ids and versions start at 1 (range version "
              + rangeVersion
              + ")");
    }
    if (end.length > 0 && Arrays.compareUnsigned(start, end) >= 0) {
      throw new IllegalArgumentException("partition " + partitionId + ": start is not before end");
    }
  }

  /** A partition that stays as it is, and whose copies were never moved. */
  public PartitionDescriptor(
      long partitionId,
      long storeId,
      byte[] start,
      byte[] end,
      List<String> replicas,
      long membershipVersion,
      long rangeVersion) {
    this(
        partitionId,
        storeId,
        start,
        end,
        PartitionMembers.of(replicas, membershipVersion),
        rangeVersion,
        null,
        null);
  }

  /**
   * The partition that a record tells of.
   *
   * @throws IllegalArgumentException if it breaks an invariant
   */
  public static PartitionDescriptor of(PartitionRecord record) {
    return new PartitionDescriptor(
        record.getPartitionId(),
        record.getStoreId(),
        record.getStartKey().toByteArray(),
        record.getEndKey().toByteArray(),
        PartitionMembers.of(record),
        record.getRangeVersion(),
        record.hasSplit()
            ? new PartitionSplit(
                record.getSplit().getSplitPointsList().stream()
                    .map(ByteString::toByteArray)
                    .toList(),
                record.getSplit().getFirstPartitionId(),
                record.getSplit().getBeginTimeMs())
            : null,
        record.hasMerge()
            ? new PartitionMerge(
                of(record.getMerge().getMerged()),
                record.getMerge().getLeftPartitionId(),
                record.getMerge().getRightPartitionId(),
                record.getMerge().getLeftMoves(),
                record.getMerge().getGivenUp())
            : null);
  }

  /**
   * The form in the catalog.
   *
   * @param isFormer whether others have taken its place
   */
  public PartitionRecord toRecord(boolean isFormer) {
    PartitionRecord.Builder record =
        PartitionRecord.newBuilder()
            .setPartitionId(partitionId)
            .setStoreId(storeId)
            .setStartKey(UnsafeByteOperations.unsafeWrap(start))
            .setEndKey(UnsafeByteOperations.unsafeWrap(end))
            .setRangeVersion(rangeVersion)
            .setFormer(isFormer);
    members.writeTo(record);
    PartitionSplit plan = split;
    if (plan != null) {
      record
          .getSplitBuilder()
          .addAllSplitPoints(
              plan.splitPoints().stream().map(UnsafeByteOperations::unsafeWrap).toList())
          .setFirstPartitionId(plan.firstPartitionId())
          .setBeginTimeMs(plan.beginTimeMillis());
    }
    PartitionMerge joined = merge;
    if (joined != null) {
      record
          .getMergeBuilder()
          .setMerged(joined.merged().toRecord(false))
          .setLeftPartitionId(joined.leftPartitionId())
          .setRightPartitionId(joined.rightPartitionId())
          .setLeftMoves(joined.leftMoves())
          .setGivenUp(joined.isGivenUp());
    }
    return record.build();
  }

  /** Ids of the nodes that serve a copy, as in {@link PartitionMembers}. */
  public List<String> replicas() {
    return members.nodes();
  }

  /** Rises with every change of the members. */
  public long membershipVersion() {
    return members.version();
  }

  /**
   * Whether a copy is on its way or renewed, it is being split or merged, or a node has yet to
   * delete a copy.
   */
  boolean isChanging() {
    return split != null
        || merge != null
        || members.move() != null
        || !members.left().isEmpty()
        || !members.renewing().isEmpty();
  }

  /** The same partition with a plan to split it. */
  PartitionDescriptor with(PartitionSplit plan) {
    return new PartitionDescriptor(
        partitionId, storeId, start, end, members, rangeVersion, plan, merge);
  }

  /** The same partition with a plan to merge it. */
  PartitionDescriptor with(PartitionMerge plan) {
    return new PartitionDescriptor(
        partitionId, storeId, start, end, members, rangeVersion, split, plan);
  }

  /** The same partition, which is not merged. */
  PartitionDescriptor withoutMerge() {
    return new PartitionDescriptor(
        partitionId, storeId, start, end, members, rangeVersion, split, null);
  }

  /** The same partition with its copies elsewhere. */
  PartitionDescriptor with(PartitionMembers changed) {
    return new PartitionDescriptor(
        partitionId, storeId, start, end, changed, rangeVersion, split, merge);
  }

  /**
   * The partitions that take, or took, the place of this one, in key order; empty if it stays.
   * Their copies are on the same nodes. Two that are merged have the same one.
   */
  public List<PartitionDescriptor> successors() {
    PartitionMerge joined = merge;
    if (joined != null) {
      return joined.isGivenUp() ? List.of() : List.of(joined.merged());
    }
    PartitionSplit plan = split;
    if (plan == null) {
      return List.of();
    }
    List<PartitionDescriptor> successors = new ArrayList<>(plan.parts());
    byte[] from = start;
    for (int i = 0; i < plan.parts(); i++) {
      byte[] to = i < plan.splitPoints().size() ? plan.splitPoints().get(i) : end;
      successors.add(
          new PartitionDescriptor(
              plan.firstPartitionId() + i,
              storeId,
              from,
              to,
              members.ofSuccessor(i),
              rangeVersion + 1,
              null,
              null));
      from = to;
    }
    return successors;
  }

  /**
   * Those of the {@link #successors} that are counted with this partition, so that each is counted
   * once.
   */
  List<PartitionDescriptor> ownSuccessors() {
    PartitionMerge joined = merge;
    return joined != null && joined.rightPartitionId() == partitionId ? List.of() : successors();
  }

  /** Whether a node serves a copy. */
  public boolean isOn(String nodeId) {
    return members.isOn(nodeId);
  }

  /** Whether a timeline's encoded identifier lies in the range. */
  public boolean contains(byte[] identifier) {
    return Arrays.compareUnsigned(start, identifier) <= 0
        && (end.length == 0 || Arrays.compareUnsigned(identifier, end) < 0);
  }

  /** Whether some timeline belongs to both. */
  public boolean overlaps(PartitionDescriptor other) {
    return storeId == other.storeId && (contains(other.start) || other.contains(start));
  }

  @Override
  public boolean equals(Object o) {
    return o instanceof PartitionDescriptor other
        && partitionId == other.partitionId
        && storeId == other.storeId
        && Arrays.equals(start, other.start)
        && Arrays.equals(end, other.end)
        && members.equals(other.members)
        && rangeVersion == other.rangeVersion
        && successorIds().equals(other.successorIds())
        && Objects.equals(merge, other.merge);
  }

  private List<Long> successorIds() {
    return successors().stream().map(PartitionDescriptor::partitionId).toList();
  }

  @Override
  public int hashCode() {
    return Objects.hash(partitionId, storeId, members.version(), rangeVersion);
  }
}
