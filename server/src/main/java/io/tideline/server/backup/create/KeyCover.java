package io.tideline.server.backup.create;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.PartitionBackup;
import io.tideline.proto.internal.v1.PartitionLineage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Snapshots of one store whose key ranges do not overlap. They may be of partitions that have been
 * split or merged since.
 *
 * <p>Not thread-safe.
 */
final class KeyCover {

  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  private final TreeMap<ByteString, PartitionBackup> byStart = new TreeMap<>(ORDER);

  /** Adds one that overlaps none, or replaces that of the same partition. */
  void put(PartitionBackup snapshot) {
    byStart.put(snapshot.getLineage().getStartKey(), snapshot);
  }

  /** In key order. */
  Collection<PartitionBackup> snapshots() {
    return byStart.values();
  }

  /** Those that share a key with a partition, in key order. */
  List<PartitionBackup> overlapping(PartitionLineage partition) {
    List<PartitionBackup> found = new ArrayList<>();
    Map.Entry<ByteString, PartitionBackup> before = byStart.lowerEntry(partition.getStartKey());
    if (before != null && endsAfter(before.getValue().getLineage(), partition.getStartKey())) {
      found.add(before.getValue());
    }
    byStart.tailMap(partition.getStartKey(), true).values().stream()
        .takeWhile(next -> endsAfter(partition, next.getLineage().getStartKey()))
        .forEach(found::add);
    return found;
  }

  /** Whether snapshots whose files are at the target hold every key of a partition. */
  boolean covers(PartitionLineage partition) {
    ByteString reached = partition.getStartKey();
    for (PartitionBackup next : overlapping(partition)) {
      if (next.getFilesCount() == 0
          || ORDER.compare(next.getLineage().getStartKey(), reached) > 0) {
        return false;
      }
      reached = next.getLineage().getEndKey();
      if (reached.isEmpty() || !endsAfter(partition, reached)) {
        return true;
      }
    }
    return false;
  }

  private static boolean endsAfter(PartitionLineage partition, ByteString key) {
    return partition.getEndKey().isEmpty() || ORDER.compare(partition.getEndKey(), key) > 0;
  }
}
