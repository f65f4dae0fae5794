package io.tideline.server.backup.replay;

import io.tideline.proto.internal.v1.ArchiveGap;
import io.tideline.proto.internal.v1.ArchiveProgress;
import io.tideline.proto.internal.v1.BackupManifest;
import io.tideline.proto.internal.v1.LogCursor;
import java.util.List;

/**
 * How far the archive continues one backup for one store.
 *
 * @param ends where the logs of the store's partitions end; empty if it does not continue it
 * @param gap why it ends there; empty if that is as far as the archive has come
 */
record Coverage(List<LogCursor> ends, String gap) {

  /** What the backup itself has. */
  static Coverage of(BackupManifest backup, long storeId) {
    return new Coverage(ofStore(backup.getLogEndsList(), storeId), "");
  }

  static Coverage of(BackupManifest backup, ArchiveProgress archive, long storeId) {
    if (archive.getCompleteFromMs() == 0 || archive.getCompleteFromMs() > backup.getTimeMs()) {
      return new Coverage(List.of(), "");
    }
    for (ArchiveGap gap : archive.getGapsList()) {
      if ((gap.getToMs() == 0 || gap.getToMs() > backup.getTimeMs())
          && (gap.getStoreIdsCount() == 0 || gap.getStoreIdsList().contains(storeId))) {
        return new Coverage(ofStore(gap.getEndsList(), storeId), gap.getReason());
      }
    }
    return new Coverage(ofStore(archive.getCursorsList(), storeId), "");
  }

  private static List<LogCursor> ofStore(List<LogCursor> cursors, long storeId) {
    return cursors.stream().filter(cursor -> cursor.getLineage().getStoreId() == storeId).toList();
  }

  /** Whether the logs have every write that was acknowledged before a time. */
  boolean reaches(long timeMillis) {
    return !ends.isEmpty() && throughMillis() >= timeMillis;
  }

  /** The latest such time; 0 if there is none. */
  long throughMillis() {
    return ends.stream().mapToLong(LogCursor::getCompleteThroughMs).min().orElse(0);
  }
}
