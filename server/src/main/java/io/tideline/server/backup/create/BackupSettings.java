package io.tideline.server.backup.create;

import io.tideline.server.backup.storage.TargetSettings;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * A node's settings for backups, as they are at one moment.
 *
 * @param target of the schedule and the archive: an absolute folder, or an S3 URL
 * @param access how any target is used
 * @param keepCount the newest backups that stay whatever their age
 * @param keepMillis the age up to which all backups stay; 0 for ever
 * @param bytesPerSecond 0 for automatic
 * @param patienceMillis how long a partition may be without a replica that can be copied
 * @param dataDirectories of this node; no folder in them is a target
 */
public record BackupSettings(
    Optional<String> target,
    TargetSettings access,
    Timetable timetable,
    int keepCount,
    long keepMillis,
    long bytesPerSecond,
    long patienceMillis,
    List<Path> dataDirectories) {}
