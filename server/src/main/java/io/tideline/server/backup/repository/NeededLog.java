package io.tideline.server.backup.repository;

import com.google.common.graph.GraphBuilder;
import com.google.common.graph.MutableGraph;
import com.google.common.graph.Traverser;
import io.tideline.proto.internal.v1.BackupManifest;
import io.tideline.proto.internal.v1.PartitionBackup;
import io.tideline.proto.internal.v1.PartitionLineage;
import io.tideline.server.backup.storage.ObjectStore.Stored;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Which log chunks the kept backups need, for their own times and for every later one.
 *
 * <p>A backup needs the log after each of its snapshots, and all log of partitions that began
 * later. It does not need the log of partitions that had ended: those that its snapshots descend
 * from, and those of stores that were gone.
 */
final class NeededLog {

  /** Covers the difference between the clocks of target and cluster, and a store's creation. */
  private static final long MARGIN_MILLIS = 3_600_000;

  /** Whether one backup needs a chunk, given when its partition's log was last written. */
  private interface Need {
    boolean test(ChunkInfo chunk, long lastWrittenMillis);
  }

  /** From parents to their successors. */
  private final MutableGraph<Long> descent = GraphBuilder.directed().build();

  private final List<Need> needs;

  NeededLog(List<BackupManifest> kept, List<PartitionLineage> lineages) {
    lineages.forEach(this::add);
    kept.forEach(backup -> backup.getPartitionsList().forEach(part -> add(part.getLineage())));
    needs = kept.stream().map(this::needsOf).toList();
  }

  private void add(PartitionLineage lineage) {
    descent.addNode(lineage.getPartitionId());
    lineage.getParentIdsList().forEach(parent -> descent.putEdge(parent, lineage.getPartitionId()));
  }

  /**
   * Without any backup, the log is left for the first one to judge.
   *
   * @param log all objects in the folder of one partition
   */
  List<Stored> needless(List<Stored> log) {
    long written =
        log.stream()
            .filter(object -> Layout.chunkOf(object).isPresent())
            .mapToLong(Stored::writtenMillis)
            .max()
            .orElse(Long.MAX_VALUE);
    Predicate<ChunkInfo> isNeedless =
        chunk -> !needs.isEmpty() && needs.stream().noneMatch(need -> need.test(chunk, written));
    return log.stream().filter(o -> Layout.chunkOf(o).filter(isNeedless).isPresent()).toList();
  }

  private Need needsOf(BackupManifest backup) {
    Map<Long, Long> snapshots = new HashMap<>();
    Set<Long> later = new HashSet<>();
    for (PartitionBackup part : backup.getPartitionsList()) {
      later.add(part.getLineage().getPartitionId());
      if (part.getFilesCount() > 0) {
        snapshots.put(part.getLineage().getPartitionId(), part.getIndex());
      }
    }
    backup.getLogEndsList().forEach(end -> later.add(end.getLineage().getPartitionId()));
    Traverser.forGraph(descent).breadthFirst(snapshots.keySet()).forEach(later::add);
    Set<Long> earlier = new HashSet<>();
    Traverser.<Long>forGraph(descent::predecessors)
        .breadthFirst(snapshots.keySet())
        .forEach(earlier::add);
    long goneBefore = backup.getStartedMs() - MARGIN_MILLIS;
    return (chunk, lastWrittenMillis) -> {
      long partition = chunk.partitionId();
      Long snapshot = snapshots.get(partition);
      if (snapshot != null) {
        return chunk.lastIndex() > snapshot;
      }
      boolean hadEnded = earlier.contains(partition) || lastWrittenMillis < goneBefore;
      return later.contains(partition) || !hadEnded;
    };
  }
}
