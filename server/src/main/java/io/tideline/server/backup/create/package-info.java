/**
 * Makes backups, on request and by the schedule, and tells operators when they fail or are overdue.
 *
 * <p>Start reading at {@link io.tideline.server.backup.create.Backups}. {@code BackupJob} is one
 * backup, and {@link io.tideline.server.backup.create.BackupSchedule} starts them on the node that
 * {@link io.tideline.server.backup.create.BackupDuty} chooses.
 */
@NullMarked
package io.tideline.server.backup.create;

import org.jspecify.annotations.NullMarked;
