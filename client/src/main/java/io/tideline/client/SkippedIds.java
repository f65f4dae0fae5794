package io.tideline.client;

/**
 * Ids that a timeline left out when it went on after a restore or a recovery.
 *
 * @param after the last id before them
 * @param through the last of them
 */
public record SkippedIds(long after, long through) {}
