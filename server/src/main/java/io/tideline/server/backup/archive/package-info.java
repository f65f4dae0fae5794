/**
 * Copies the partitions' logs to a backup repository.
 *
 * <p>Start at {@code LogFollower}, which copies every partition of a {@code Frontier} up to a time.
 * {@link io.tideline.server.backup.archive.LogCopier} uses it for one backup, and {@link
 * io.tideline.server.backup.archive.Archive} for as long as the node is on duty. {@code LogHold}
 * keeps the entries on the nodes meanwhile. Nothing here can hold up a writer.
 *
 * <p>A backup's manifest names the dropped stores that it lacks. If one of them runs again, it
 * would rest on an older backup that a prune may delete. So the archive gives it a gap, and asks
 * for a new backup.
 *
 * <p>After each round the archive writes its progress as one object, from which any node can
 * resume. Each new partition gets a lineage object with its range and parents.
 *
 * <h2>Why the log suffices</h2>
 *
 * <p>Apply is deterministic, so a partition's tables and the log after them give its content at any
 * later time. Backups and the archive upload the log in <em>rounds</em>; {@code LogFollower}
 * explains how a round follows splits, merges and drops.
 *
 * <h3>Holds</h3>
 *
 * <p>A split, merge or move deletes a replica at once. So a hold is not on a partition: it keeps
 * segments of the shared log, and with them the entries of flushed and of deleted partitions. The
 * uploading node keeps renewing it on each node. The archive moves its hold forward after each
 * complete round.
 *
 * <p>A hold ends or yields in these cases, so it never delays a writer:
 *
 * <ul>
 *   <li>It was not renewed for five minutes, or the node restarted.
 *   <li>A segment is older than the newest quarter of {@code log.backlog_bytes_max}, or the newest
 *       sixteenth if the disk is short of space.
 *   <li>The log is above its soft limit.
 *   <li>An erasure, a purge or a compaction has waited 30 s for the segment. The holder is told at
 *       once, and normally uploads it within seconds.
 * </ul>
 *
 * <p>If the file {@code archive/progress} is damaged, the archive writes it again. If the node has
 * restarted meanwhile, the new file covers only the newest backup.
 */
@NullMarked
package io.tideline.server.backup.archive;

import org.jspecify.annotations.NullMarked;
