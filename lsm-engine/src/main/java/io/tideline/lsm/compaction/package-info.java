/**
 * Flush and compaction. {@link io.tideline.lsm.compaction.CompactionPicker} chooses the runs.
 * {@link io.tideline.lsm.compaction.CompactionPlan} and {@link io.tideline.lsm.compaction.Slices}
 * divide the work into jobs. {@link io.tideline.lsm.compaction.Retention} decides what to drop.
 * {@link io.tideline.lsm.compaction.RunWriter} writes the tables. Internal to the engine. Does not
 * use threads, versions or the manifest file.
 *
 * <h2>What is dropped</h2>
 *
 * <p>A compaction drops rows that have expired by the durable watermark, trimmed rows, superseded
 * versions and dead records. It drops a tombstone once nothing older exists, or together with the
 * append that it hides. A dead record stays as a tombstone if the filter of an older run lets its
 * key pass, if an older run is damaged, or if more than 16 runs are older.
 *
 * <p>An expired run leaves a <em>residue</em>: the heads of its timelines and its live records.
 * Residues are compacted in fours. Runs are dropped oldest first, because a row may hide older
 * ones. If that would keep expired rows for long, for example after the TTL was shortened, {@code
 * SHORT_TTL} also rewrites half-expired files.
 *
 * <h2>Tables and jobs</h2>
 *
 * <p>A table ends after the timeline that brings it to 64 MiB. It also ends at 4 MiB of index or a
 * million keys, because index and filter are built on the heap. Only a timeline that is larger than
 * a table is cut between two rows.
 *
 * <ul>
 *   <li>A slice with tables of only one run is moved, not rewritten.
 *   <li>Slices that do not fit on the disk are skipped, since compacting the others may free space.
 *   <li>Small new runs are gathered between jobs, so that they do not pile up.
 * </ul>
 *
 * <h2>Reclaiming</h2>
 *
 * <p>Each table with removed data is rewritten in its run, oldest run first, without what newer
 * runs remove. Heads and the tombstones of rows stay. The manifest is then written again, since old
 * edits name keys. {@code Engine.reclaim} returns when the last view of a former table is closed,
 * and the file is deleted, also from {@code quarantine/}.
 */
@NullMarked
package io.tideline.lsm.compaction;

import org.jspecify.annotations.NullMarked;
