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
 *
 * <h2>Slices</h2>
 *
 * <p>The tables of neighbouring runs form <em>slices</em> that share no key. One <em>job</em>
 * compacts a few slices into the oldest run. So a compaction needs disk space for only one job at a
 * time, at most 512 MiB.
 *
 * <h2>Priorities and back-pressure</h2>
 *
 * <p>Flushes have their own threads. All engines share the compaction threads. Expired runs and
 * engines with many runs go first, and reclaiming and recompression last.
 *
 * <p>Compactions share one rate limit ({@code engine.compaction_bytes_per_second}). They pause
 * while flushes are running and memtable memory is short. No disk operation happens under the lock
 * that switches versions, so apply never waits for them.
 *
 * <p>The owner asks {@code pressure()} before a write enters the log:
 *
 * <ul>
 *   <li><b>Memtable pool.</b> Writers are delayed at: 70 %. Refused at: 90 %.
 *   <li><b>Flushes that await compaction.</b> Writers are delayed at: 16. Refused at: 40.
 *   <li><b>Log held back.</b> Writers are delayed at: {@code flushLogBytes}. Refused at: nearly
 *       twice that.
 * </ul>
 *
 * <h2>Trims</h2>
 *
 * <p>Expiry and a {@code RetentionRule}'s trims go through the log.
 *
 * <p>Trimmed rows leave the disk when their run is compacted or reclaimed, so such a timeline takes
 * about twice the space of what it keeps.
 *
 * <h2>When to reclaim</h2>
 *
 * <p>No compaction is started for the sake of a few removed rows. {@code Engine.reclaim} takes them
 * off the disk on request. It rewrites only the tables that hold removed data, under the rate limit
 * of compactions; {@code ReclaimSurvey} and {@code ReclaimPass} explain how. The bounds of write
 * amplification do not include this.
 *
 * <h2>The two schemes</h2>
 *
 * <ul>
 *   <li><b>Gathering.</b> {@code SHORT_TTL} (up to 32 days): 8 flushes become one run, within a
 *       time window of TTL / 24 (5 minutes to a day). {@code LONG_LIVED}: 8 runs of one size become
 *       one run of the next size.
 *   <li><b>Final form.</b> {@code SHORT_TTL} (up to 32 days): A closed window is compacted once
 *       more, and then never again. {@code LONG_LIVED}: When the gathered runs are as large as the
 *       last run, they are folded into it. Beyond 16 runs, the most similar neighbours are
 *       compacted.
 *   <li><b>Expiry.</b> {@code SHORT_TTL} (up to 32 days): A fully expired run is dropped without
 *       reading its rows. {@code LONG_LIVED}: A file is rewritten when half of it has expired.
 *   <li><b>Table format.</b> {@code SHORT_TTL} (up to 32 days): Closed windows get a fuse filter.
 *       {@code LONG_LIVED}: The last run gets a fuse filter. Files unchanged for {@code
 *       coldAfterMillis} get zstd and 64 KiB blocks.
 * </ul>
 *
 * <p>Beyond that, both merge their newest runs once walks over keys have paid for it; see {@code
 * CompactionPicker}.
 */
@NullMarked
package io.tideline.lsm.compaction;

import org.jspecify.annotations.NullMarked;
