/**
 * Makes new stores from a backup, in a cluster that runs.
 *
 * <p>The called node plans the restore and registers its stores as RESTORING. It replays each
 * partition in a work directory, prepares it for its new life, and seeds all replicas with the same
 * files. One change of the catalog then makes all stores live. Until then a failure leaves nothing,
 * and a store that is to be replaced serves on.
 *
 * <p>Start reading at {@code RestoreJob}. {@link io.tideline.server.controller.StoreRestores} is
 * the catalog's side, and {@link io.tideline.server.partition.SeededPartitions} that of a replica.
 *
 * <h2>Reads during a restore in place</h2>
 *
 * <p>For a while, the frozen conversation lacks some of its messages:
 *
 * <ul>
 *   <li><b>History, reactions, and a badge or feed that needs the conversation:</b> They are
 *       refused with PARTITION_UNAVAILABLE, which clients retry.
 *   <li><b>A list:</b> The conversation's row has that error, and may come on a later page than
 *       usual. A row from the inbox is as it was before.
 *   <li><b>A device:</b> It gets no messages of the conversation, and goes on with the others.
 *   <li><b>Search, a raw {@code Scan}:</b> They see only the part that is back.
 * </ul>
 */
@NullMarked
package io.tideline.server.backup.restore;

import org.jspecify.annotations.NullMarked;
