package io.tideline.server.command;

import io.tideline.manager.ClusterVersion;

/**
 * What a partition knows of the {@link ChangeIndex} of all its timelines. It spares appends the
 * look-up of an index.
 *
 * @param olderUntilMillis entries up to this time may be CHANGE entries that no index has; 0 in a
 *     partition that began with cluster version 0.5. Under a cap of DENSE ids, a timeline with a
 *     later entry was searched for them
 * @param isUsed whether any timeline has got an index
 */
record ChangeIndexing(long olderUntilMillis, boolean isUsed) {

  static final ChangeIndexing NONE = new ChangeIndexing(0, false);

  /** After the partition's options were changed by an entry with this stamp. */
  ChangeIndexing after(PartitionOptions before, PartitionOptions after, long stamp) {
    boolean isActivated =
        after.version().isAtLeast(ClusterVersion.V0_5)
            && !before.version().isAtLeast(ClusterVersion.V0_5);
    return isActivated || (olderUntilMillis != 0 && !after.hasRetentionOf(before))
        ? new ChangeIndexing(Math.max(olderUntilMillis, stamp), isUsed)
        : this;
  }

  ChangeIndexing merged(ChangeIndexing other) {
    return new ChangeIndexing(
        Math.max(olderUntilMillis, other.olderUntilMillis), isUsed || other.isUsed);
  }

  boolean mayBeUnindexed(long entryMillis) {
    return olderUntilMillis != 0 && entryMillis <= olderUntilMillis;
  }
}
