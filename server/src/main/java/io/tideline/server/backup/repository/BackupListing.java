package io.tideline.server.backup.repository;

import io.tideline.proto.internal.v1.ArchiveProgress;
import io.tideline.proto.internal.v1.BackupManifest;
import io.tideline.proto.internal.v1.SnapshotFile;
import io.tideline.server.backup.storage.TargetException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * What a repository holds, by its manifests and the archive's progress.
 *
 * @param backups oldest first
 * @param unreadable says what is wrong with each object that is left out
 */
public record BackupListing(
    List<Backup> backups, List<RestorableTimes.Span> restorable, List<String> unreadable) {

  /**
   * @param throughMillis the latest time that it can be restored to with the archive
   * @param bytes of all its files, also those that it shares
   */
  public record Backup(
      String id,
      long timeMillis,
      long throughMillis,
      int partitions,
      long bytes,
      long sentBytes,
      String clusterVersion) {}

  public static BackupListing of(Repository repository) throws IOException {
    List<String> unreadable = new ArrayList<>();
    List<BackupManifest> backups =
        repository.backups((_, failure) -> unreadable.add(failure.getMessage()));
    ArchiveProgress archive = archiveOf(repository, unreadable);
    return new BackupListing(
        backups.stream().map(backup -> describe(backup, archive)).toList(),
        RestorableTimes.of(backups, archive),
        unreadable);
  }

  /** The backups' own times can be restored without it. */
  private static ArchiveProgress archiveOf(Repository repository, List<String> unreadable)
      throws IOException {
    try {
      return repository.log().progress().orElse(ArchiveProgress.getDefaultInstance());
    } catch (TargetException e) {
      unreadable.add(Verification.aboutContent(e).getMessage());
      return ArchiveProgress.getDefaultInstance();
    }
  }

  /** One backup, without regard to the archive. */
  public static Backup describe(BackupManifest backup) {
    return describe(backup, ArchiveProgress.getDefaultInstance());
  }

  private static Backup describe(BackupManifest backup, ArchiveProgress archive) {
    return new Backup(
        backup.getId(),
        backup.getTimeMs(),
        RestorableTimes.through(backup, archive),
        backup.getPartitionsCount(),
        Prune.filesOf(backup).mapToLong(SnapshotFile::getSize).sum(),
        backup.getSentBytes(),
        backup.getClusterVersion());
  }
}
