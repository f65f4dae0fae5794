package io.tideline.lab.torture;

import io.tideline.lab.bench.NodeFigures;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Counts what the nodes clear away by themselves: expired rows, cooled tables, cut logs and pruned
 * backups. A run in which one of them stops would otherwise prove nothing about it.
 *
 * <p>Threading: confined.
 */
final class Upkeep {

  /** Counts of the tally that must keep rising. */
  static final List<String> WORK =
      List.of("rows_expired", "cold_files_made", "log_bytes_cut", "backups_pruned");

  private final TortureCluster cluster;
  private final Path target;
  private final Tally tally;
  private long expired;
  private Set<Path> coldFiles = Set.of();
  private Set<Path> backups = Set.of();

  /**
   * @param target of the nodes' backups
   */
  Upkeep(TortureCluster cluster, Path target, Tally tally) {
    this.cluster = cluster;
    this.target = target;
    this.tally = tally;
  }

  /** Of the nodes. They make each of those happen every few minutes. */
  static List<String> settings(Path target) {
    return List.of(
        "backup.target=" + target.toAbsolutePath(),
        "backup.interval_ms=1m",
        // The shortest that is allowed, so backups are pruned after idle hours.
        "backup.keep_ms=1h",
        "backup.keep_count=2",
        "backup.archive=true",
        "backup.archive_interval_ms=10s",
        "store.reclaim_within_ms=4m",
        "store.reclaim_cold_within_ms=8m");
  }

  /** Looks at the metrics of the first node, which is never ended, at HDDs and at the target. */
  void look() throws IOException, InterruptedException {
    NodeFigures node = NodeFigures.of(cluster.processes().httpEndpoint(0));
    if (node.sum("tideline_reclaim_overdue") > 0) {
      tally.find(
          "the first node is overdue with reclaiming, and may hold data that was removed "
              + node.sum("tideline_reclaim_age_seconds")
              + " s ago. Look for ReclaimSchedule and ColdRounds in its log");
    }
    long expiredNow = node.sum("tideline_engine_rows_expired_total");
    // The sum falls when a partition leaves the node.
    tally.add("rows_expired", Math.max(0, expiredNow - expired));
    expired = expiredNow;
    long cut = node.sum("tideline_log_written_bytes_total") - node.sum("tideline_log_size_bytes");
    tally.add("log_bytes_cut", Math.max(0, cut - tally.count("log_bytes_cut")));
    Set<Path> coldNow = new HashSet<>();
    for (int any = 0; any < cluster.size(); any++) {
      coldNow.addAll(filesIn(cluster.hdd(any).resolve("cold")));
    }
    tally.add("cold_files_made", countMissing(coldNow, coldFiles));
    coldFiles = coldNow;
    Set<Path> backupsNow = filesIn(target.resolve("backups"));
    tally.add("backups_pruned", countMissing(backups, backupsNow));
    backups = backupsNow;
  }

  private static long countMissing(Set<Path> files, Set<Path> in) {
    return files.stream().filter(file -> !in.contains(file)).count();
  }

  private static Set<Path> filesIn(Path directory) throws IOException {
    return Sample.filesBelow(directory).keySet();
  }
}
