package io.tideline.client;

/**
 * How far a backup is.
 *
 * @param nodeId the node that makes it
 * @param target where that node writes
 * @param partitions to copy, including the catalog; splits and new stores can raise it
 * @param bytes estimated size of all tables
 * @param bytesDone how much of that the target has by now
 * @param bytesSent tables and log that were sent to the target so far
 */
public record BackupProgress(
    String nodeId,
    String target,
    int partitions,
    int partitionsDone,
    long bytes,
    long bytesDone,
    long bytesSent) {}
