/**
 * Copies the content of a partition to a replica that is far behind, empty or damaged. It sends the
 * files of an engine's snapshot over gRPC.
 *
 * <p>The sender keeps a snapshot as hard links below {@code partitions/transfer/out} while it is in
 * use. The receiver collects files below {@code partitions/transfer/in}. It then replaces its
 * engine's content atomically. This package does not depend on Raft or commands.
 *
 * <p>Start reading at {@link io.tideline.server.transfer.SnapshotTransfers}, then {@code
 * PinnedSnapshots} for the sender and {@code SnapshotFetch} for the receiver.
 *
 * <h2>Limits and failures</h2>
 *
 * <ul>
 *   <li>The leader retains the log after the snapshot, up to the log's soft limit.
 *   <li>Each chunk and each file is verified by CRC32C. Each file is synced once, when it is
 *       complete, because every extra sync delays the node's log.
 *   <li>During installation, open views continue on the old files, and new reads get a retry hint.
 *   <li>An offer that nobody reads expires after a minute. A chunk that takes over 30 s is fetched
 *       again in smaller pieces.
 *   <li>A node serves only files that a current snapshot lists, and fetches only from members'
 *       addresses.
 * </ul>
 *
 * <p>A leader that cannot take a snapshot, because of damage or a full disk, says so, and the
 * follower waits. A disk error at the receiver ends only that attempt, since nothing is used before
 * it is durable.
 */
@NullMarked
package io.tideline.server.transfer;

import org.jspecify.annotations.NullMarked;
