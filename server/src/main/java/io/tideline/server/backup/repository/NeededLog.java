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

  private final List<BackupManifest> kept;
  private final List<Stored> log;

  /** From parents to their successors. */
  private final MutableGraph<Long> descent = GraphBuilder.directed().build();

  private final Map<Long, Long> lastWrittenMillis = new HashMap<>();

  NeededLog(List<BackupManifest> kept, List<PartitionLineage> lineages, List<Stored> log) {
    this.kept = kept;
    this.log = log;
    lineages.forEach(this::add);
    kept.forEach(backup -> backup.getPartitionsList().forEach(part -> add(part.getLineage())));
    for (Stored object : log) {
      Layout.chunkOf(object)
          .ifPresent(
              chunk ->
                  lastWrittenMillis.merge(chunk.partitionId(), object.writtenMillis(), Math::max));
    }
  }

  private void add(PartitionLineage lineage) {
    descent.addNode(lineage.getPartitionId());
    lineage.getParentIdsList().forEach(parent -> descent.putEdge(parent, lineage.getPartitionId()));
  }

  /** Without any backup, the log is left for the first one to judge. */
  List<Stored> needless() {
    List<Predicate<ChunkInfo>> needs = kept.stream().map(this::needsOf).toList();
    Predicate<ChunkInfo> isNeedless =
        chunk -> !needs.isEmpty() && needs.stream().noneMatch(need -> need.test(chunk));
    return log.stream().filter(o -> Layout.chunkOf(o).filter(isNeedless).isPresent()).toList();
  }

  private Predicate<ChunkInfo> needsOf(BackupManifest backup) {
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
    return chunk -> {
      long partition = chunk.partitionId();
      Long snapshot = snapshots.get(partition);
      if (snapshot != null) {
        return chunk.lastIndex() > snapshot;
      }
      boolean hadEnded =
          earlier.contains(partition)
              || lastWrittenMillis.getOrDefault(partition, Long.MAX_VALUE) < goneBefore;
      return later.contains(partition) || !hadEnded;
    };
  }
}
