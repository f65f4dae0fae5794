/**
 * Takes removed data off this node's disks: out of tables, indexes, snapshots and the shared log.
 * It changes nothing that a reader sees, so each node does it by itself.
 *
 * <p>Start reading at {@link io.tideline.server.reclaim.Reclaimer}. {@link
 * io.tideline.server.reclaim.ReclaimSchedule} keeps the time limit.
 */
@NullMarked
package io.tideline.server.reclaim;

import org.jspecify.annotations.NullMarked;
