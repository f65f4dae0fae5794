package io.tideline.server.backup.archive;

import static io.tideline.server.backup.archive.Frontier.CATALOG;
import static io.tideline.server.backup.archive.Frontier.storeOf;

import io.tideline.proto.internal.v1.ArchiveGap;
import io.tideline.proto.internal.v1.ArchiveProgress;
import io.tideline.proto.internal.v1.BackupManifest;
import io.tideline.proto.internal.v1.LogCursor;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.backup.storage.TargetException;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.cluster.ClusterLogs;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The archive's progress at one target: its cursors and its gaps. It is one object there, written
 * after the chunks that it counts, so any node can go on from it.
 *
 * <p>The archive continues a backup. A store whose log is lost gets a gap, and rejoins with the
 * next backup. A gap of the catalog is one of all stores.
 *
 * <p>Threading: confined. It is read again after a failure, and when the target has another one.
 */
final class ArchiveRecord {

  /** How long a round waits for a partition: an election. The next round tries again. */
  private static final long PATIENCE_MILLIS = 10_000;

  private static final Logger LOG = LoggerFactory.getLogger(ArchiveRecord.class);

  private final Repository repository;
  private final InstantSource clock;
  private final LogFollower follower;
  private final Frontier frontier;

  /** Its cursors are in the frontier. */
  private final ArchiveProgress.Builder progress;

  private ArchiveProgress stored;
  private boolean hasBackup;
  private BackupManifest newest = BackupManifest.getDefaultInstance();

  /**
   * @param known takes the place of a damaged object; the default instance begins with the newest
   *     backup
   */
  ArchiveRecord(
      ClusterLogs logs,
      Catalog catalog,
      Repository repository,
      InstantSource clock,
      Scheduler scheduler,
      ArchiveProgress known)
      throws IOException {
    this.repository = repository;
    this.clock = clock;
    this.follower = new LogFollower(logs, catalog, repository.log(), clock, scheduler, this::lost);
    this.frontier = follower.frontier();
    this.stored = readIntact(repository).orElse(known);
    this.progress = stored.toBuilder().clearCursors();
    stored.getCursorsList().forEach(frontier::put);
  }

  private static Optional<ArchiveProgress> readIntact(Repository repository) throws IOException {
    try {
      return Optional.of(repository.log().progress().orElse(ArchiveProgress.getDefaultInstance()));
    } catch (TargetException e) {
      if (e.kind() != TargetException.Kind.DAMAGED) {
        throw e;
      }
      LOG.warn("the archive of the log replaces its progress: {}", e.getMessage());
      return Optional.empty();
    }
  }

  /**
   * Whether the target still has this progress. If not, another node has written it, or another
   * disk is mounted there, and the cursors may count chunks that the target lacks.
   */
  boolean isAtTarget() throws IOException {
    return readIntact(repository).equals(Optional.of(stored));
  }

  /** What the target has. */
  ArchiveProgress stored() {
    return stored;
  }

  /** Whether some store, or all, cannot be archived before there is a new backup. */
  boolean waitsForBackup() {
    return !hasBackup || hasOpenGap(stored);
  }

  static boolean hasOpenGap(ArchiveProgress progress) {
    return progress.getGapsList().stream().anyMatch(gap -> gap.getToMs() == 0);
  }

  /** Whether a backup has appeared with which the archive can begin, or close a gap. */
  boolean hasAwaitedBackup() throws IOException {
    List<String> ids = repository.backupIds();
    return !ids.isEmpty() && (!hasBackup || closesGap(ids.getLast()));
  }

  /**
   * Archives every write that was acknowledged before now.
   *
   * @param putBackMillis no log from before this time is continued
   * @return why that was not possible for some partition
   * @throws IOException if the target fails
   */
  Optional<String> copy(long putBackMillis) throws IOException, InterruptedException {
    List<String> ids = repository.backupIds();
    hasBackup = !ids.isEmpty();
    if (hasBackup) {
      if (progress.getCompleteFromMs() == 0 || closesGap(ids.getLast())) {
        continueFrom(repository.backup(ids.getLast()));
      }
      forgetBefore(ids.getFirst());
      giveUpFailedStores(newest(ids.getLast()));
    }
    follower.endBefore(putBackMillis);
    List<LogCursor> before = frontier.all();
    Optional<String> problem =
        frontier.find(CATALOG).isEmpty()
            ? Optional.empty()
            : follower.copyThrough(clock.millis(), lostStores(), PATIENCE_MILLIS);
    if (hasBackup) {
      requireBases(newest(ids.getLast()), before);
    }
    frontier.all().stream()
        .filter(cursor -> cursor.getState() != LogCursor.State.DELETED)
        .mapToLong(LogCursor::getCompleteThroughMs)
        .min()
        .ifPresent(t -> progress.setCompleteThroughMs(Math.max(t, stored.getCompleteThroughMs())));
    ArchiveProgress next = progress.clone().addAllCursors(frontier.all()).build();
    if (!next.equals(stored)) {
      repository.log().putProgress(next);
      stored = next;
    }
    return problem;
  }

  /**
   * A recovered store that the newest backup has left out needs a new one. It would otherwise rest
   * on an older backup, which a prune may delete.
   *
   * @param before the cursors before this round
   */
  private void requireBases(BackupManifest backup, List<LogCursor> before) {
    for (long storeId : backup.getLeftOutStoreIdsList()) {
      if (frontier.all().stream()
          .anyMatch(c -> storeOf(c) == storeId && c.getState() == LogCursor.State.RUNNING)) {
        var _ = frontier.removeIf(cursor -> storeOf(cursor) == storeId);
        List<LogCursor> ends =
            before.stream()
                .filter(cursor -> storeOf(cursor) == storeId)
                .map(cursor -> whileDropped(cursor, backup))
                .toList();
        lost(
            new LogFollower.Loss(
                storeId, "a store was recovered that the newest backup lacks", ends));
      }
    }
  }

  /**
   * A store that a backup could not read would hold up the archive of all. Its gap is closed at
   * once, since another backup would lack it too.
   */
  private void giveUpFailedStores(BackupManifest backup) {
    for (long storeId : backup.getFailedStoreIdsList()) {
      List<LogCursor> ends = follower.giveUp(storeId);
      if (!ends.isEmpty()) {
        lost(new LogFollower.Loss(storeId, "a partition could not be read", ends));
        progress.getGapsBuilderList().getLast().setToMs(backup.getTimeMs());
      }
    }
  }

  /** A store that already ran again is known to have been dropped only at the backup's time. */
  private static LogCursor whileDropped(LogCursor cursor, BackupManifest backup) {
    return cursor.getState() == LogCursor.State.RUNNING
        ? cursor.toBuilder()
            .setCompleteThroughMs(Math.min(cursor.getCompleteThroughMs(), backup.getTimeMs()))
            .build()
        : cursor;
  }

  /** Reads each manifest once. A damaged one must not stop the archive. */
  private BackupManifest newest(String id) throws IOException {
    if (!newest.getId().equals(id)) {
      try {
        newest = repository.backup(id).toBuilder().clearPartitions().clearLogEnds().build();
      } catch (TargetException e) {
        if (e.kind() != TargetException.Kind.DAMAGED) {
          throw e;
        }
        LOG.warn("the archive of the log cannot read the newest backup: {}", e.getMessage());
        newest = BackupManifest.newBuilder().setId(id).build();
      }
    }
    return newest;
  }

  private boolean closesGap(String backupId) {
    return progress.getGapsList().stream().anyMatch(gap -> isClosedBy(gap, backupId));
  }

  private static boolean isClosedBy(ArchiveGap gap, String backupId) {
    return gap.getToMs() == 0 && backupId.compareTo(Repository.backupId(gap.getNoticedMs())) > 0;
  }

  private void continueFrom(BackupManifest backup) {
    if (progress.getCompleteFromMs() == 0) {
      progress.setCompleteFromMs(backup.getTimeMs());
      backup.getLogEndsList().forEach(frontier::put);
    }
    for (ArchiveGap.Builder gap : progress.getGapsBuilderList()) {
      if (isClosedBy(gap.build(), backup.getId())) {
        gap.setToMs(backup.getTimeMs());
        backup.getLogEndsList().stream()
            .filter(
                end -> gap.getStoreIdsCount() == 0 || gap.getStoreIdsList().contains(storeOf(end)))
            .filter(_ -> gap.getStoreIdsCount() == 0 || frontier.find(CATALOG).isPresent())
            .forEach(frontier::put);
      }
    }
    LOG.info("the archive of the log continues backup {}", backup.getId());
  }

  /** Drops what concerns only times before the oldest backup. */
  private void forgetBefore(String oldestId) {
    List<ArchiveGap> kept =
        progress.getGapsList().stream()
            .filter(gap -> gap.getToMs() == 0 || !isAtOrBefore(gap.getToMs(), oldestId))
            .toList();
    progress.clearGaps().addAllGaps(kept);
    var _ =
        frontier.removeIf(
            cursor ->
                cursor.getState() == LogCursor.State.DELETED
                    && isAtOrBefore(cursor.getCompleteThroughMs(), oldestId));
  }

  private static boolean isAtOrBefore(long timeMillis, String backupId) {
    return Repository.backupId(timeMillis).compareTo(backupId) <= 0;
  }

  private Set<Long> lostStores() {
    return Stream.concat(
            newest.getFailedStoreIdsList().stream(),
            progress.getGapsList().stream()
                .filter(gap -> gap.getToMs() == 0)
                .flatMap(gap -> gap.getStoreIdsList().stream()))
        .collect(Collectors.toSet());
  }

  private void lost(LogFollower.Loss loss) {
    long fromMillis =
        loss.ends().stream()
            .filter(end -> end.getState() != LogCursor.State.DELETED)
            .mapToLong(LogCursor::getCompleteThroughMs)
            .min()
            .orElse(Math.max(progress.getCompleteThroughMs(), progress.getCompleteFromMs()));
    ArchiveGap.Builder gap =
        progress
            .addGapsBuilder()
            .setFromMs(fromMillis)
            .setNoticedMs(clock.millis())
            .setReason(loss.reason())
            .addAllEnds(loss.ends());
    if (loss.storeId() != CATALOG) {
      gap.addStoreIds(loss.storeId());
    }
    LOG.warn(
        "the archive of the log has a gap after {}, until the next backup: {}",
        Instant.ofEpochMilli(fromMillis),
        loss.reason());
  }
}
