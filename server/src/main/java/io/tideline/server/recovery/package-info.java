/**
 * Unsafe recovery: a cluster goes on from the replicas that are left after groups have lost their
 * majority for good.
 *
 * <p>Start at {@link io.tideline.server.recovery.RecoveryCoordinator}. One entry in the catalog's
 * log decides a recovery. Each node then does its part by itself, also after a crash: {@link
 * io.tideline.server.recovery.ForcedGroups} for its partitions, and {@link
 * io.tideline.server.recovery.GenerationWatch} for its place in the catalog's group.
 *
 * <p>This package knows nothing of clients or of the data directory.
 *
 * <h2>Steps</h2>
 *
 * <ol>
 *   <li>Plan. Every survivor reports each copy's last term and index, and its newest membership.
 *       Entries that are not known to be committed count, because they may have been acknowledged.
 *       A group with a majority is never forced. A replica splits by its own log, and may be ahead
 *       of its node's catalog. So survivors also report the splits in their logs, and the recovery
 *       plans again those that the catalog lacks. Merges need no such step, because a node merges
 *       only by its own catalog.
 *   <li>Decide. One catalog entry records the recovery. If the catalog has no majority, its most
 *       advanced copy appends that entry itself, followed by a membership with only itself. The ids
 *       of stores and partitions then skip ahead.
 *   <li>Force. When the chosen node opens a partition, it appends an id floor and a membership with
 *       only itself, in a much higher term. A crash before the second entry repeats this step.
 *   <li>Refill. Other survivors become new members, and the balancer adds the missing replicas.
 * </ol>
 *
 * <p>All members of a forced group get new incarnations, so Raft messages of old members reach
 * nobody. Each recovery also raises the cluster's <em>generation</em>. A node asks all others for
 * it before it serves, and one of them each second afterwards. That tells a survivor its new name,
 * and stops a fenced node. Clients send the highest generation that they know, and older nodes
 * refuse them.
 *
 * <h2>Cases</h2>
 *
 * <ul>
 *   <li><b>A partition has a majority:</b> Leaves it alone; it keeps serving.
 *   <li><b>Replicas of a partition are left:</b> Continues from the most advanced undamaged one.
 *       The others catch up from it.
 *   <li><b>No replica of a partition is left:</b> Restarts it empty. Only a restore brings its data
 *       back.
 *   <li><b>A split, merge or move was under way:</b> Completes it if the new replicas have
 *       survived, and undoes it otherwise.
 *   <li><b>A survivor's catalog is damaged, and the intact ones are older:</b> Names the partitions
 *       that they do not know. The recovery deletes those.
 *   <li><b>A named node answers:</b> Counts it as a survivor, with whatever it has.
 * </ul>
 */
@NullMarked
package io.tideline.server.recovery;

import org.jspecify.annotations.NullMarked;
