/**
 * Makes new stores from a backup, in a cluster that runs.
 *
 * <p>The called node plans the restore and registers its stores as RESTORING. It replays each
 * partition in a work directory, prepares it for its new life, and seeds all replicas with the same
 * files. One change of the catalog then makes all stores live. Until then a failure leaves nothing.
 *
 * <p>Start reading at {@code RestoreJob}. {@link io.tideline.server.controller.StoreRestores} is
 * the catalog's side, and {@link io.tideline.server.partition.SeededPartitions} that of a replica.
 */
@NullMarked
package io.tideline.server.backup.restore;

import org.jspecify.annotations.NullMarked;
