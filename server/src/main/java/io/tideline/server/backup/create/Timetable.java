package io.tideline.server.backup.create;

import java.util.concurrent.TimeUnit;

/**
 * When backups are due. The times are fixed, so a slow or late backup does not shift the next ones.
 *
 * @param intervalMillis 0 if no backups are scheduled
 * @param offsetMillis one of the times, in milliseconds after the Unix epoch
 */
public record Timetable(long intervalMillis, long offsetMillis) {

  private static final long GRACE_MILLIS = TimeUnit.HOURS.toMillis(2);

  /** With a long interval the grace is this part of it, since such backups tend to be large. */
  private static final int GRACE_SHARE = 12;

  boolean isOn() {
    return intervalMillis > 0;
  }

  /** When the backup after one for this time is due. */
  long nextAfter(long backupMillis) {
    return backupMillis
        + intervalMillis
        - Math.floorMod(backupMillis - offsetMillis, intervalMillis);
  }

  /** When that backup should be finished. */
  long deadlineAfter(long backupMillis) {
    return nextAfter(backupMillis)
        + Math.max(Math.min(intervalMillis, GRACE_MILLIS), intervalMillis / GRACE_SHARE);
  }
}
