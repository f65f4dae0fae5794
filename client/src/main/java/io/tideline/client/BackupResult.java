package io.tideline.client;

import java.time.Duration;
import java.time.Instant;

/**
 * A finished backup.
 *
 * @param backupId names it at its target
 * @param time what it stands for: it has every write that was acknowledged before the backup began
 * @param nodeId the node that made it; a folder is on that node
 * @param partitions including the catalog
 * @param bytes size of its tables
 * @param bytesSent tables and log that the target did not have yet
 */
public record BackupResult(
    String backupId,
    Instant time,
    String nodeId,
    String target,
    int stores,
    int partitions,
    long bytes,
    long bytesSent,
    Duration duration) {}
