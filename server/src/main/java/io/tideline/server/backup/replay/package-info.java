/**
 * Makes engines of a backup repository as they were at a point in time: the tables of a backup, and
 * the log after them applied by the state machines that replicas use. It needs no cluster.
 *
 * <p>Start at {@link io.tideline.server.backup.replay.Replay}. {@code Coverage} decides which times
 * the log reaches, {@code Ancestry} which partitions lead from the backup to the time, and {@code
 * EngineMaker} makes them.
 *
 * <p>A replay starts from the newest backup that is not after the time. It walks the lineage back
 * from the ends of the logs to the backup's snapshots, which gives a store's key ranges without
 * reading a table. It then applies each log with the replicas' state machines, up to the first
 * entry that is stamped later, and repeats the splits and merges. A missing entry is an error, also
 * at the end of a log.
 *
 * <p>For single timelines, the replay narrows the snapshot's manifest to their keys, opens the
 * engine on tables that are still at the target, and compacts it. That fetches the tables' indexes
 * and the blocks of these timelines. The partition's log is still read whole.
 *
 * <h2>Differences from the original</h2>
 *
 * <p>The result of a replay can differ from the original in two cases:
 *
 * <ul>
 *   <li>A sole replica skips a write that needs a damaged table. A replay applies it.
 *   <li>In a replay of single timelines, meta that was created after the backup may get a lower
 *       revision.
 * </ul>
 */
@NullMarked
package io.tideline.server.backup.replay;

import org.jspecify.annotations.NullMarked;
