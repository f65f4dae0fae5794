package io.tideline.server.backup.archive;

import com.google.protobuf.ByteString;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.proto.internal.v1.LogCursor;
import io.tideline.proto.internal.v1.PartitionLineage;
import io.tideline.server.command.Command;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * How far the logs are copied: one cursor for each partition whose log has not ended in a split or
 * a merge. The cursors of a store cover its keys exactly once.
 *
 * <p>Threading: confined.
 */
final class Frontier {

  /** The store id in the catalog's lineage, and the id of its partition. */
  static final long CATALOG = 0;

  private static final Comparator<ByteString> KEY_ORDER =
      ByteString.unsignedLexicographicalComparator();

  private final TreeMap<Long, LogCursor> cursors = new TreeMap<>();

  void put(LogCursor cursor) {
    cursors.put(idOf(cursor), cursor);
  }

  Optional<LogCursor> find(long partitionId) {
    return Optional.ofNullable(cursors.get(partitionId));
  }

  /** By partition id. */
  List<LogCursor> all() {
    return List.copyOf(cursors.values());
  }

  Set<Long> storeIds() {
    return cursors.values().stream().map(Frontier::storeOf).collect(Collectors.toSet());
  }

  void remove(long partitionId) {
    cursors.remove(partitionId);
  }

  /** Returns what it has removed. */
  List<LogCursor> removeIf(Predicate<LogCursor> which) {
    List<LogCursor> removed = cursors.values().stream().filter(which).toList();
    removed.forEach(cursor -> remove(idOf(cursor)));
    return removed;
  }

  static long idOf(LogCursor cursor) {
    return cursor.getLineage().getPartitionId();
  }

  static long storeOf(LogCursor cursor) {
    return cursor.getLineage().getStoreId();
  }

  /** Of a partition whose origin is not known. */
  static PartitionLineage lineageOf(PartitionDescriptor partition) {
    return PartitionLineage.newBuilder()
        .setPartitionId(partition.partitionId())
        .setStoreId(partition.storeId())
        .setStartKey(ByteString.copyFrom(partition.start()))
        .setEndKey(ByteString.copyFrom(partition.end()))
        .build();
  }

  /** Before the first entry of a partition's log. */
  static LogCursor atBegin(PartitionLineage.Builder lineage, long completeThroughMillis) {
    return LogCursor.newBuilder()
        .setLineage(lineage)
        .setIndex(lineage.getFirstIndex() - 1)
        .setTimeMs(lineage.getBeginMs())
        .setCompleteThroughMs(completeThroughMillis)
        .build();
  }

  /** The successors of a partition whose cursor is at the entry that splits it. */
  static List<LogCursor> split(LogCursor parent, Command.Split split) {
    PartitionLineage whole = parent.getLineage();
    List<LogCursor> children = new ArrayList<>();
    ByteString start = whole.getStartKey();
    for (int i = 0; i <= split.splitPoints().size(); i++) {
      ByteString end =
          i < split.splitPoints().size()
              ? ByteString.copyFrom(split.splitPoints().get(i))
              : whole.getEndKey();
      children.add(
          atBegin(
              PartitionLineage.newBuilder()
                  .setPartitionId(split.firstPartitionId() + i)
                  .setStoreId(whole.getStoreId())
                  .setStartKey(start)
                  .setEndKey(end)
                  .addParentIds(whole.getPartitionId())
                  .addParentEndIndexes(parent.getIndex())
                  .setFirstIndex(parent.getIndex() + 1)
                  .setBeginMs(parent.getTimeMs()),
              parent.getCompleteThroughMs()));
      start = end;
    }
    return children;
  }

  /** The successor of two neighbours that the same merge has sealed, in any order. */
  static LogCursor merge(LogCursor one, LogCursor other) {
    boolean isInOrder =
        KEY_ORDER.compare(one.getLineage().getStartKey(), other.getLineage().getStartKey()) < 0;
    LogCursor left = isInOrder ? one : other;
    LogCursor right = isInOrder ? other : one;
    // MergedPartition takes the index after the later seal for itself.
    long firstIndex = Math.max(left.getSeal().getIndex(), right.getSeal().getIndex()) + 2;
    return atBegin(
        PartitionLineage.newBuilder()
            .setPartitionId(left.getSeal().getMergeId())
            .setStoreId(storeOf(left))
            .setStartKey(left.getLineage().getStartKey())
            .setEndKey(right.getLineage().getEndKey())
            .addParentIds(idOf(left))
            .addParentIds(idOf(right))
            .addParentEndIndexes(left.getSeal().getIndex())
            .addParentEndIndexes(right.getSeal().getIndex())
            .setFirstIndex(firstIndex)
            .setBeginMs(Math.max(left.getSeal().getTimeMs(), right.getSeal().getTimeMs())),
        Math.min(left.getCompleteThroughMs(), right.getCompleteThroughMs()));
  }

  /** Whether partitions of one store cover all keys exactly once. */
  static boolean isWhole(Collection<LogCursor> ofStore) {
    List<PartitionLineage> sorted =
        ofStore.stream()
            .map(LogCursor::getLineage)
            .sorted(Comparator.comparing(PartitionLineage::getStartKey, KEY_ORDER))
            .toList();
    ByteString start = ByteString.EMPTY;
    for (int i = 0; i < sorted.size(); i++) {
      if (!sorted.get(i).getStartKey().equals(start) || (i > 0 && start.isEmpty())) {
        return false;
      }
      start = sorted.get(i).getEndKey();
    }
    return !sorted.isEmpty() && start.isEmpty();
  }

  /** Whether some timeline belongs to both. */
  static boolean overlap(PartitionLineage one, PartitionLineage other) {
    return one.getStoreId() == other.getStoreId()
        && startsBeforeEnd(one, other)
        && startsBeforeEnd(other, one);
  }

  private static boolean startsBeforeEnd(PartitionLineage one, PartitionLineage other) {
    return other.getEndKey().isEmpty()
        || KEY_ORDER.compare(one.getStartKey(), other.getEndKey()) < 0;
  }
}
