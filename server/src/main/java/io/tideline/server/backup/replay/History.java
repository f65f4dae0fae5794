package io.tideline.server.backup.replay;

import io.tideline.proto.internal.v1.ArchiveProgress;
import io.tideline.proto.internal.v1.BackupManifest;
import io.tideline.server.backup.repository.Foundings;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.backup.storage.TargetException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The backups of one founding of a cluster. A repository may have several; see {@link Foundings}.
 *
 * @param last its newest backup
 * @param endMillis later times belong to the next one
 */
public record History(BackupManifest last, ArchiveProgress archive, long endMillis) {

  private static final long CATALOG_STORE = 0;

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
      if (Foundings.beginsAnew(backups.get(i), backups.get(i - 1))) {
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
