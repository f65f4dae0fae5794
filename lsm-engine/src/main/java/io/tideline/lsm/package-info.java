/**
 * The storage engine of one partition. It stores timelines and records in one directory.
 *
 * <p>The engine does not know stores, messages or replication. It has no write-ahead log: the
 * caller's replicated log serves as one. Every {@link io.tideline.lsm.WriteBatch} carries its log
 * position. After a crash the caller replays the log from the entry after the position in {@link
 * io.tideline.lsm.Engine#durableState()}.
 *
 * <p>Start at {@link io.tideline.lsm.Engine}. {@link io.tideline.lsm.ReadView} has the read
 * operations, {@link io.tideline.lsm.WriteBatch} the write operations.
 *
 * <h2>Sharing tables</h2>
 *
 * <ul>
 *   <li>Split flushes, then creates a directory for each part, with hard links and a manifest that
 *       narrows their bounds. Each part has its own identity and log. Writes pause for the flush
 *       and a few file operations per table, so the owner flushes beforehand.
 *   <li>Merge checks that no key is in both engines, and interleaves their hot runs by age. Cold
 *       runs are joined in pairs. Time and watermark become the larger of the two.
 *   <li>Snapshot creates links and a manifest that names each file by origin, size and checksum.
 *   <li>Erase removes all keys with a prefix. It flushes, and then cuts a hole into the bounds of
 *       each table that has such a key, in the manifest edit that also holds its log position. A
 *       compaction that has read one of these tables meanwhile is discarded.
 * </ul>
 *
 * <p>The owner removes the old engine only after it has recorded that the parts took over. After a
 * crash before that, it replays the log entry, and {@code split} creates only the missing parts.
 * Merges and snapshots are repeated in the same way.
 *
 * <h2>Scrubbing</h2>
 *
 * <p>Once a week the engine compares every file with its checksum in the manifest. It reads up to
 * 37 TiB a week on each disk. {@code cluster health} warns if a pass outlasts its period. A table
 * that is unreadable ten times in a row counts as damaged.
 *
 * <p>Scrubbing finds damage only once a page has left the page cache. It misses an intact block
 * that replaces another of the same length, because each block's own CRC32C cancels out in the
 * file's.
 *
 * <p>A damaged table is hard-linked into {@code quarantine/}, with a note of the affected keys, and
 * is verified at every start until a repair replaces it.
 *
 * <h2>Failures</h2>
 *
 * <ul>
 *   <li><b>A sync or manifest write fails, or a batch cannot be applied:</b> The engine stops for
 *       good. Writes fail, and reads continue. Nothing is retried, because retrying a failed sync
 *       can lose data silently.
 *   <li><b>A file cannot be opened, read or written:</b> The read fails, and the next one tries
 *       again. A flush or compaction is undone and retried with growing pauses. Nine failed flushes
 *       in a row stop the engine.
 *   <li><b>Too many files are open, or the disk is full:</b> Flushes and compactions are retried
 *       every second. On a full disk, writes are refused and expired data is dropped to make room.
 *   <li><b>A read finds damage:</b> It fails with file and offset, and the whole file is verified
 *       at once.
 *   <li><b>Verification confirms damage:</b> The table's run is no longer compacted, and the engine
 *       offers no snapshot until it is repaired. Other reads, appends and flushes continue.
 *   <li><b>The manifest of an open engine is damaged:</b> Scrubbing rewrites it from memory.
 *   <li><b>An idle engine keeps compacting:</b> This is a bug. The engine logs it, and pauses
 *       compaction until the next flush.
 * </ul>
 *
 * <p>If a disk silently loses a write, checksums and manifest seals reveal it. The engine cannot
 * notice that the last manifest edit was lost together with its seal, or that a whole directory was
 * rolled back. The owner can, if its log begins later than the engine's position.
 *
 * <h2>Bounds and range hashes</h2>
 *
 * <p>A table's manifest entry can have <em>bounds</em>: the key ranges that count. Everything else
 * in the file is ignored. So engines can share files through hard links, and no split, merge,
 * snapshot or erase rewrites a table.
 *
 * <p><b>Range hashes</b> ({@code RangeHash}) compare replicas. Replicas that have applied the same
 * log with the same version have the same hash, whatever their files look like.
 *
 * <h2>Limits</h2>
 *
 * <ul>
 *   <li><b>Concurrency.</b> Each engine runs one flush and one compaction at a time.
 *   <li><b>Open files.</b> All engines together keep open a quarter of the process's file limit,
 *       between 64 and 16,384. Other tables are opened when read.
 *   <li><b>The block cache</b> begins with 128 MiB. It grows towards its limit by each block that
 *       is loaded a second time, and shrinks when that block's table is gone. So data that is read
 *       once takes no further memory.
 *   <li><b>Filters and indexes</b> stay in memory while they fit into half of the block cache.
 *       Further ones are cached in parts, and idle tables are evicted.
 *   <li><b>A start</b> opens only the newest hot tables, and checks the others' sizes. Reads and
 *       scrubbing find further damage.
 *   <li><b>Recompression.</b> A compaction decompresses and recompresses every block. With many
 *       timelines, blocks of different runs overlap, so few could be reused unchanged.
 *   <li><b>Rows far in the future</b> delay the rewriting of their table, because the engine
 *       assumes that row times are evenly spread between the oldest and the newest.
 *   <li><b>Old rows</b> count as old data when they are written. They may get zstd at their first
 *       compaction. With {@code SHORT_TTL} they can fall into a closed window, where repeated
 *       compactions exceed the bound on write amplification.
 *   <li><b>Polls</b> of a timeline whose head is not cached read the newest run that may hold it.
 *   <li><b>Reclaiming</b> rewrites all tables of a timeline that is larger than a table, even for
 *       one removed row.
 * </ul>
 */
@NullMarked
package io.tideline.lsm;

import org.jspecify.annotations.NullMarked;
