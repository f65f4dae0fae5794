package io.tideline.server.backup.replay;

import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.ArchiveProgress;
import io.tideline.proto.internal.v1.BackupManifest;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.backup.storage.TargetException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * The backups of one founding of a cluster. A repository has several only if a cluster was founded
 * again before cluster version 0.5, and went on with the same target. Its first backup then has a
 * shorter log of the catalog than the one before.
 *
 * @param last its newest backup
 * @param endMillis later times belong to the next one
 */
public record History(BackupManifest last, ArchiveProgress archive, long endMillis) {

  private static final long CATALOG_STORE = 0;

  private static final Set<String> VERSIONS_WITHOUT_FOUNDING =
      Set.of(ClusterVersion.V0_3.toString(), ClusterVersion.V0_4.toString());

  /** Oldest first; at least one. */
  static List<History> all(Repository repository) throws IOException {
    List<String> ids = repository.backupIds();
    if (ids.isEmpty()) {
      throw new TargetException(
          TargetException.Kind.MISSING, repository.location() + " has no backup");
    }
    BackupManifest newest = repository.backup(ids.getLast());
    ArchiveProgress archive =
        repository.log().progress().orElse(ArchiveProgress.getDefaultInstance());
    List<History> all = new ArrayList<>();
    // A damaged older backup must not keep the newest from being restored.
    List<BackupManifest> backups = ids.size() == 1 ? List.of() : repository.backups((_, _) -> {});
    for (int i = 1; i < backups.size(); i++) {
      if (beginsAnew(backups.get(i), backups.get(i - 1))) {
        all.add(new History(backups.get(i - 1), archive, backups.get(i).getTimeMs() - 1));
      }
    }
    all.add(new History(newest, archive, Long.MAX_VALUE));
    return all;
  }

  /** The one that a time belongs to. */
  public static History at(Repository repository, long timeMillis) throws IOException {
    return all(repository).stream()
        .filter(history -> timeMillis <= history.endMillis)
        .findFirst()
        .orElseThrow();
  }

  private static boolean beginsAnew(BackupManifest backup, BackupManifest before) {
    long reached =
        before.getPartitionsList().stream()
            .filter(part -> part.getLineage().getStoreId() == CATALOG_STORE)
            .mapToLong(part -> part.getIndex())
            .max()
            .orElse(0);
    return VERSIONS_WITHOUT_FOUNDING.contains(backup.getClusterVersion())
        && Coverage.of(backup, CATALOG_STORE).ends().stream()
            .anyMatch(end -> end.getIndex() < reached);
  }

  /** The newest time of its accounts and its list of stores. */
  public long newestMillis() {
    return newestMillis(CATALOG_STORE);
  }

  long newestMillis(long storeId) {
    return Math.max(last.getTimeMs(), Math.min(endMillis, coverage(storeId).throughMillis()));
  }

  Coverage coverage(long storeId) {
    return Coverage.of(last, archive, storeId);
  }

  /** Whether a store waits for its first backup, as after a restore. */
  boolean hasNothingOf(long storeId) {
    Coverage archived = coverage(storeId);
    return archived.ends().isEmpty()
        && !archived.gap().isEmpty()
        && Coverage.of(last, storeId).ends().isEmpty();
  }
}
