package io.tideline.server.backup.create;

import io.tideline.server.backup.archive.ArchiveStatus;
import io.tideline.server.metrics.NodeMetrics;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Tells metrics and {@code cluster health} how schedule and archive are doing. Only the node on
 * duty has something to tell.
 *
 * <p>Threading: safe for many threads; nothing blocks.
 */
public final class BackupHealth {

  /** As in the alert TidelineArchiveLag. */
  private static final long LAG_MILLIS_MAX = TimeUnit.MINUTES.toMillis(5);

  private final BackupDuty duty;
  private final BackupSchedule schedule;
  private final Supplier<ArchiveStatus> archive;
  private final Supplier<BackupSettings> settings;

  public BackupHealth(
      BackupDuty duty,
      BackupSchedule schedule,
      Supplier<ArchiveStatus> archive,
      Supplier<BackupSettings> settings) {
    this.duty = duty;
    this.schedule = schedule;
    this.archive = archive;
    this.settings = settings;
  }

  /** What is wrong, and what to do. */
  public List<String> warnings() {
    return warnings(schedule.status(), archive.get());
  }

  static List<String> warnings(BackupSchedule.Status backups, ArchiveStatus log) {
    List<String> warnings = new ArrayList<>();
    if (backups.isOverdue()) {
      warnings.add(
          "a backup is overdue: the newest is of "
              + time(backups.newestMillis())
              + ". If it is just slow, raise backup.bytes_per_second");
    }
    if (!backups.failure().isEmpty()) {
      warnings.add("scheduled backups fail: " + backups.failure());
    }
    if (log.isRunning() && !log.failure().isEmpty()) {
      warnings.add("the log is not archived: " + log.failure());
    }
    if (log.isRunning() && log.lagMillis() > LAG_MILLIS_MAX) {
      warnings.add(
          "the archive of the log is "
              + TimeUnit.MILLISECONDS.toMinutes(log.lagMillis())
              + " minutes behind, and later times cannot be restored; check the target");
    }
    if (log.isRunning() && log.needsBase()) {
      warnings.add(
          "the archive of the log has a gap, and later times cannot be restored until the next"
              + " backup, which starts by itself");
    }
    return warnings;
  }

  private static Instant time(long millis) {
    return Instant.ofEpochMilli(millis).truncatedTo(ChronoUnit.SECONDS);
  }

  public void bindTo(NodeMetrics metrics) {
    metrics.gauge(
        "tideline.backup.scheduled",
        "1 on the node that makes the scheduled backups",
        "",
        () -> flag(duty.isOnDuty() && settings.get().timetable().isOn()));
    metrics.gauge(
        "tideline.backup.overdue",
        "1 while a scheduled backup is overdue",
        "",
        () -> flag(schedule.status().isOverdue()));
    metrics.gauge(
        "tideline.backup.failing",
        "1 while the last attempt of the schedule has failed",
        "",
        () -> flag(!schedule.status().failure().isEmpty()));
    metrics.duration(
        "tideline.archive.lag",
        "Age of the newest time that the archive of the log can restore",
        () -> archive.get().lagMillis());
    metrics.gauge(
        "tideline.archive.gaps", "Gaps in the archive of the log", "", () -> archive.get().gaps());
    metrics.gauge(
        "tideline.archive.gap.open",
        "1 while the archive has a gap that no later backup has closed",
        "",
        () -> flag(archive.get().needsBase()));
  }

  private static long flag(boolean isSet) {
    return isSet ? 1 : 0;
  }
}
