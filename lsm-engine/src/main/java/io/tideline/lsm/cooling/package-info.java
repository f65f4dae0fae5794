/**
 * Decides when rows change between hot and cold tables. Internal to the engine. Reads and writes no
 * table: {@link io.tideline.lsm.compaction.CoolingWriter} divides the rows. Start at {@link
 * io.tideline.lsm.cooling.CoolingPicker}.
 *
 * <h2>Invariants</h2>
 *
 * <ol>
 *   <li>Cold runs are older than all hot runs. Their generations are negative.
 *   <li>They have only appends: no head, record, put or tombstone.
 *   <li>The oldest hot run with a timeline has its {@link io.tideline.lsm.row.ColdSpan}.
 *   <li>A hot tombstone within a span stays until the cold row is an input of the same job.
 * </ol>
 *
 * <p>One manifest edit installs the hot and the cold tables of a job. So the invariants hold after
 * each job, and a plan can be given up at any time.
 *
 * <h2>Behaviour</h2>
 *
 * <ul>
 *   <li><b>When.</b> The oldest hot runs are rewritten once enough of their rows are old. So rows
 *       can stay hot for a further quarter of the age.
 *   <li><b>Cold runs.</b> The same jobs merge cold runs of similar size. {@code compactAll} leaves
 *       cold runs alone.
 *   <li><b>Edits</b> of cold rows stay hot until such a merge. Many edits force one.
 *   <li><b>Expiry.</b> Both schemes cool alike. Expired cold tables are dropped unread, but hot
 *       ones are then rewritten.
 *   <li><b>A full HDD</b> pauses only cooling. Reclaiming then uses its reserve, or else the SSD
 *       for now.
 * </ul>
 *
 * <h2>Why cold runs hold only appends</h2>
 *
 * <p><b>Context.</b> Each read of an HDD costs a seek. Polls need a timeline's first id, and a page
 * must not read every run.
 *
 * <p><b>Choice.</b> Cold runs have no heads, records, puts or tombstones. A hot span describes each
 * timeline's cold ids.
 *
 * <p><b>Alternatives.</b>
 *
 * <ul>
 *   <li><em>Whole tables on HDD:</em> their heads go with them, so appends seek.
 *   <li><em>Edits in cold runs:</em> every page would merge all runs.
 * </ul>
 *
 * <p><b>Consequences.</b> Cold runs follow each other in id order, so a page stops at the run that
 * has it. Each timeline keeps a head, a span and a message on SSD, so very short conversations save
 * nothing.
 */
@NullMarked
package io.tideline.lsm.cooling;

import org.jspecify.annotations.NullMarked;
