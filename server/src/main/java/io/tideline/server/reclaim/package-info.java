/**
 * Takes removed data off this node's disks: out of tables, indexes, snapshots and the shared log.
 * It changes nothing that a reader sees, so each node does it by itself.
 *
 * <p>Start reading at {@link io.tideline.server.reclaim.Reclaimer}. {@link
 * io.tideline.server.reclaim.ReclaimSchedule} keeps the time limit.
 *
 * <h2>Rounds</h2>
 *
 * <p>A node makes a <em>round</em> twice within {@code store.reclaim_within_ms}, and restarts do
 * not put it off. A round rewrites only tables and index segments that hold removed data, or that a
 * split has shared. Expired idempotency keys count as removed. At worst, as when a retention limit
 * trims every timeline, each round writes the whole store once. A round also cuts the log, so a
 * node that is away then catches up by snapshot.
 */
@NullMarked
package io.tideline.server.reclaim;

import org.jspecify.annotations.NullMarked;
