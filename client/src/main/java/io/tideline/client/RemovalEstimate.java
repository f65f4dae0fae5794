package io.tideline.client;

/**
 * About how much a store would lose to a shorter TTL or a lower cap. Small stores are counted, and
 * large ones are sampled.
 *
 * @param entries entries that the store has now
 * @param bytes their size, uncompressed and of one replica
 * @param removedEntries those that would go
 * @param removedBytes their size
 */
public record RemovalEstimate(long entries, long bytes, long removedEntries, long removedBytes) {}
