/**
 * Opens, finds, closes and deletes the partitions of one node. Repairs them from other members and
 * hands leadership over. Moves them between disks, and makes the files of split and merged ones.
 *
 * <p>The catalog decides which partitions are open, and {@code CatalogFollower} follows its image.
 * This package does not know how the catalog is kept. Start reading at {@link
 * io.tideline.server.partition.PartitionHost}. {@code ReplicaRepair} handles damage.
 *
 * <h2>Repairs</h2>
 *
 * <p>A repair replaces only the engine's content. Log, term and vote stay, so the member keeps its
 * Raft obligations and counts in every majority. Two members can therefore repair the same
 * partition at once. A snapshot that ends before the member's log begins is refused, because
 * acknowledged entries would be missing.
 */
@NullMarked
package io.tideline.server.partition;

import org.jspecify.annotations.NullMarked;
