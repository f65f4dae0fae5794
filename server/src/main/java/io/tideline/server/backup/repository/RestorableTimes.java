package io.tideline.server.backup.repository;

import io.tideline.proto.internal.v1.ArchiveGap;
import io.tideline.proto.internal.v1.ArchiveProgress;
import io.tideline.proto.internal.v1.BackupManifest;
import java.util.ArrayList;
import java.util.List;

/** The times to which all stores can be restored. Single stores may reach beyond a gap. */
public final class RestorableTimes {

  /** Both ends are inclusive, and equal for a backup that no archive continues. */
  public record Span(long fromMillis, long throughMillis) {}

  private RestorableTimes() {}

  /** The latest time that a backup and the archive after it cover without a gap. */
  public static long through(BackupManifest backup, ArchiveProgress archive) {
    long time = backup.getTimeMs();
    long through = archive.getCompleteFromMs() <= time ? archive.getCompleteThroughMs() : time;
    for (ArchiveGap gap : archive.getGapsList()) {
      if (gap.getToMs() == 0 || gap.getToMs() > time) {
        through = Math.min(through, gap.getFromMs());
      }
    }
    return Math.max(time, through);
  }

  /**
   * Disjoint spans, oldest first.
   *
   * @param backups oldest first
   */
  public static List<Span> of(List<BackupManifest> backups, ArchiveProgress archive) {
    List<Span> spans = new ArrayList<>();
    for (BackupManifest backup : backups) {
      Span span = new Span(backup.getTimeMs(), through(backup, archive));
      if (!spans.isEmpty() && spans.getLast().throughMillis() >= span.fromMillis()) {
        Span before = spans.removeLast();
        span =
            new Span(before.fromMillis(), Math.max(before.throughMillis(), span.throughMillis()));
      }
      spans.add(span);
    }
    return spans;
  }
}
