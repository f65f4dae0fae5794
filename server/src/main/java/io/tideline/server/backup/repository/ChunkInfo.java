package io.tideline.server.backup.repository;

/**
 * What a listing tells of a log chunk. Both indexes are inclusive.
 *
 * @param storedBytes its size at the target
 */
public record ChunkInfo(
    long partitionId,
    long firstIndex,
    long lastIndex,
    long firstTimeMillis,
    long lastTimeMillis,
    long storedBytes) {}
