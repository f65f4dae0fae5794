/**
 * Makes engines of a backup repository as they were at a point in time: the tables of a backup, and
 * the log after them applied by the state machines that replicas use. It needs no cluster.
 *
 * <p>Start at {@link io.tideline.server.backup.replay.Replay}. {@code Coverage} decides which times
 * the log reaches, {@code Ancestry} which partitions lead from the backup to the time, and {@code
 * EngineMaker} makes them.
 */
@NullMarked
package io.tideline.server.backup.replay;

import org.jspecify.annotations.NullMarked;
