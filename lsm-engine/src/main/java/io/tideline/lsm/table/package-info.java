/**
 * Sorted tables: immutable files of groups in key order. Internal to the engine. Does not use
 * memtables, versions or threads. Start at {@link io.tideline.lsm.table.TableWriter} and {@link
 * io.tideline.lsm.table.TableReader}. {@link io.tideline.lsm.row} defines groups.
 *
 * <h2>Files</h2>
 *
 * {@code <16 hex digits>.sst}, written once, front to back, and never changed.
 *
 * <h2>Layout</h2>
 *
 * <pre>
 * file      [header 48][block]*[filter][index][properties][footer]     (header, footer: io.tideline.lsm.file)
 * block     [codec 1][0 3][raw length 4][stored payload][crc32c 4]
 * payload   [fragment]*[offset of fragment 4]*[fragment count 4]
 * fragment  [key length 2][flags 1][widths 1][row count 4][key]
 *           [last id 8][trim 8][appended 8][epoch 8][last millis 8]        if flag 2
 *           [first id 8][dense through 8][last id 8][oldest 8][newest 8]   if flag 16
 *           [base id 8][base millis 8]                                     if there are rows
 *           [id - base]*[millis - base]*[meta 1]*[end of value]*[value]*
 * filter    [kind 1][probes 1][0 2][lines 4][line 64]*[crc32c 4]                    kind 1, Bloom
 *           [kind 1][0 3][segments 4][segment length 4][0 4][seed 8][cell 1]*[crc32c 4]  kind 2, fuse
 * index     [count 4][offset of entry 4]*[entry]*[crc32c 4]
 * entry     [key length 2][key][last id 8][max millis 8][block offset 8][block length 4]
 * footer    [filter offset 8, length 4][index offset 8, length 4][properties offset 8, length 4]
 *           [body crc32c 4][0 4]
 * </pre>
 *
 * <h2>Fields</h2>
 *
 * Little-endian throughout. <b>key</b>: internal key ({@link io.tideline.lsm.row.InternalKey}).
 * <b>flags</b>: 1 the fragment starts its group, 2 an explicit head follows, 4 a record, 8 the
 * group continues in the next block, 16 a {@link io.tideline.lsm.row.ColdSpan} follows the head. A
 * group that does not fit its block continues in the next one, even in the next file of its run.
 * The later fragments lack flag 1. <b>widths</b>: bytes per id, millis and end, as {@code (a * 5 +
 * b) * 5 + c} of codes 0..4 for widths 0, 1, 2, 4, 8. Each column has a fixed width, so readers
 * find the i-th row in O(1). <b>meta</b>: {@link io.tideline.lsm.row.RowType} in bits 5..6, kind in
 * bits 0..4. <b>end of value</b>: relative to the first value. If the first fragment of a timeline
 * has no explicit head, its rows imply the head: last id and millis of the last row, appended = row
 * count, nothing trimmed, epoch 0. <b>entry</b>: of the last fragment and row of its block. <b>max
 * millis</b>: the largest timestamp in the block, {@code 2^63 - 1} if a row is not an append.
 * Readers can skip blocks below the watermark. <b>filter</b>: over {@link
 * io.tideline.lsm.row.KeyHash}, seeded with the low half of the engine id: a Bloom filter in
 * 64-byte lines or a binary fuse filter of {@code segments + 2} times the segment length cells.
 * <b>properties</b>: {@link io.tideline.lsm.table.TableProperties}. <b>body crc32c</b>: of the
 * checksums of all blocks and sections, in their order.
 *
 * <h2>Example</h2>
 *
 * A fragment of timeline key {@code 10 61} with one append, id 1 at millis 1000, kind 0, value
 * {@code 78}:
 *
 * <pre>
 * 02 00 | 01 | 01 | 01 00 00 00 | 10 61 | 01 00 00 00 00 00 00 00 | e8 03 00 00 00 00 00 00 | 00 | 01 | 78
 * keylen flags widths  rows        key      base id                    base millis            meta end value
 * </pre>
 *
 * <h2>Compatibility</h2>
 *
 * Versions 1 and 2. Readers refuse others. A change gets a new version constant, a golden file and
 * a paragraph here.
 *
 * <p>Release 0.2 computes the body crc32c over all bytes before the footer, so it depends only on
 * the lengths of blocks and sections. No reader computes it: all compare the footer's with the
 * manifest's. So both kinds are version 1.
 *
 * <p>Version 2, from release 0.5, is written only for content that has been through cooling. A cold
 * table has the flag {@code COLD_TIER} in its properties, only appends, and explicit heads that say
 * nothing. A hot table has a backlog behind its properties, and its fragments may have flag 16.
 *
 * <h2>Why a head lives with its rows</h2>
 *
 * <p><b>Context.</b> Dense numbering needs a timeline's last id at every append, even if all its
 * entries expired a year ago. There are far more timelines than fit in memory, and most inboxes get
 * less than one row per flush.
 *
 * <p><b>Choice.</b> Each table stores its part of the head together with the timeline's rows.
 * Compaction may drop every row, but keeps the head. A bounded cache of heads answers most appends
 * and empty polls, and filters recognise new timelines.
 *
 * <p><b>Alternatives.</b>
 *
 * <ul>
 *   <li><em>A separate key space for heads:</em> one more overwrite per append, and a second set of
 *       files.
 *   <li><em>An object per timeline in the catalog:</em> it does not scale to billions.
 * </ul>
 *
 * <p><b>Consequences.</b> Heads must be carried over before an expired file is dropped. An unused
 * timeline needs no object in memory.
 */
@NullMarked
package io.tideline.lsm.table;

import org.jspecify.annotations.NullMarked;
