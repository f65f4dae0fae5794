package io.tideline.server.backup.repository;

import io.tideline.proto.internal.v1.BackupManifest;
import io.tideline.proto.internal.v1.LogCursor;
import io.tideline.proto.internal.v1.PartitionBackup;
import io.tideline.proto.internal.v1.PartitionLineage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** The log that leads from a backup's snapshots to some cursors, through splits and merges. */
final class LogRanges {

  /** The entries after one index, through another. */
  record Range(long after, long through) {
    boolean overlaps(ChunkInfo chunk) {
      return after < through && chunk.lastIndex() > after && chunk.firstIndex() <= through;
    }
  }

  private final Map<Long, PartitionLineage> lineages;
  private final Map<Long, Range> ranges = new HashMap<>();
  private final Set<Long> withoutLineage = new TreeSet<>();

  /**
   * @param lineages those that the repository has, by partition id
   */
  LogRanges(BackupManifest backup, List<LogCursor> ends, Map<Long, PartitionLineage> lineages) {
    this.lineages = lineages;
    for (PartitionBackup part : backup.getPartitionsList()) {
      if (part.getFilesCount() > 0) {
        ranges.put(
            part.getLineage().getPartitionId(), new Range(part.getIndex(), part.getLastIndex()));
      }
    }
    for (LogCursor end : ends) {
      follow(end.getLineage().getPartitionId(), end.getLineage(), end.getIndex());
    }
  }

  private void follow(long partition, PartitionLineage told, long through) {
    Range known = ranges.get(partition);
    if (known != null) {
      ranges.put(partition, new Range(known.after(), Math.max(known.through(), through)));
      return;
    }
    PartitionLineage lineage = told.getFirstIndex() > 0 ? told : lineages.get(partition);
    if (lineage == null) {
      withoutLineage.add(partition);
      return;
    }
    ranges.put(partition, new Range(lineage.getFirstIndex() - 1, through));
    for (int i = 0; i < lineage.getParentIdsCount(); i++) {
      follow(
          lineage.getParentIds(i),
          PartitionLineage.getDefaultInstance(),
          lineage.getParentEndIndexes(i));
    }
  }

  Map<Long, Range> byPartition() {
    return ranges;
  }

  /** Partitions on the way whose origin is not known. */
  Set<Long> withoutLineage() {
    return withoutLineage;
  }
}
