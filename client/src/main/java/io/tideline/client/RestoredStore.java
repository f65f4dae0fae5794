package io.tideline.client;

/**
 * A store that a restore makes.
 *
 * @param store its id and creation time are 0 until it is made
 * @param sourceName its name in the backup
 * @param partitions how many it has
 * @param bytes estimated size of one replica; 0 for single timelines
 */
public record RestoredStore(StoreInfo store, String sourceName, int partitions, long bytes) {}
