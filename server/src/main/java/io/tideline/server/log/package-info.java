/**
 * The log that all Raft groups of a node share. It keeps entries, terms and votes in one stream of
 * files. One sync makes the requests of many groups durable.
 *
 * <p>Start at {@link io.tideline.server.log.GroupLog} and {@link io.tideline.server.log.LogGroup};
 * then {@code LogWriter} (writes records), {@code LogRecovery} (reads them at start), {@code
 * LogCollector} (deletes files). This package knows group ids, indexes, terms and bytes. It must
 * not depend on the replication library, the content of entries or the time of day.
 *
 * <h2>Files</h2>
 *
 * <ul>
 *   <li>{@code 0000000000000001.log}, {@code …02.log}, …: segments, numbered without gaps; the
 *       oldest are deleted when no longer needed. Only the newest is written.
 *   <li>{@code spare.tmp}: the next segment while it is prepared; it gets its number by a rename
 *       once it holds its header and checkpoint durably. May be deleted while the node is stopped.
 *   <li>{@code newest-2-67108864}: an empty file whose name has the number of the newest segment
 *       and its least size in bytes, so that a lost end is noticed. A log without it is opened, and
 *       gets it with its next segment.
 *   <li>{@code LOCK}: held by the process that has the log open.
 * </ul>
 *
 * <h2>Layout</h2>
 *
 * <pre>
 * segment = header | checkpoint record per group | record ... | zeros to the reserved size
 *
 * header, 80 bytes                          record, 48 bytes + payload, padded to 8
 *  0 u64 magic "TIDELOG\n"                   0 u32 headerCrc
 *  8 u32 version = 1                         4 u32 prevCrc
 * 12 u32 header length = 80                  8 u32 payloadLength
 * 16 16B log id                             12 u32 payloadCrc
 * 32 u64 segment number                     16 u32 syncedEnd
 * 40 u64 previousEnd                        20 u8  type
 * 48 u32 previousCrc                        21 u8  tag
 * 52 u32 0                                  22 u16 0
 * 56 u64 checkpointEnd                      24 u64 group
 * 64 u64 0                                  32 u64 index
 * 72 u32 0                                  40 u64 term
 * 76 u32 crc                                48 payload, then zeros
 * </pre>
 *
 * <h2>Fields</h2>
 *
 * All numbers are little-endian; checksums are CRC32C.
 *
 * <ul>
 *   <li>previousEnd, previousCrc: where the segment before ended and the headerCrc of its last
 *       record; 0 in segment 1.
 *   <li>checkpointEnd: where the checkpoint records end.
 *   <li>crc: of the 76 bytes before it.
 *   <li>headerCrc: of log id (two u64), segment number, the record's offset, and bytes 4..48 of the
 *       record. So a record is valid in its own place only.
 *   <li>prevCrc: headerCrc of the record before, or crc of the header: the chain.
 *   <li>payloadCrc: of payload and padding.
 *   <li>syncedEnd: up to which offset the segment was durable when this was written; 0 in
 *       checkpoint records.
 *   <li>type: 1 ENTRY, 2 META, 3 TRUNCATE_PREFIX, 4 TRUNCATE_SUFFIX, 5 RESET, 6 DESTROY, 7
 *       ENTRY_COPY, 8 CHECKPOINT, 9 MARK.
 *   <li>index, term: of an ENTRY or ENTRY_COPY its own; TRUNCATE_PREFIX index = first kept,
 *       TRUNCATE_SUFFIX last kept, RESET next; META term = current term, payload = vote (UTF-8);
 *       CHECKPOINT index = first, term = current term, payload = last index (u64), vote.
 * </ul>
 *
 * <h2>Example</h2>
 *
 * Entry 1 of group 1, term 3, payload "100", at offset 136 right after a META record:
 *
 * <pre>
 * 88: 95 4e a1 1a  fa bc 6d 02  03 00 00 00  28 fc 9a a8   headerCrc, prevCrc, length 3, payloadCrc
 * 98: 88 00 00 00  01 00 00 00  01 00 00 00  00 00 00 00   syncedEnd 0x88, ENTRY, tag 0; group 1
 * a8: 01 00 00 00  00 00 00 00  03 00 00 00  00 00 00 00   index 1, term 3
 * b8: 31 30 30 00  00 00 00 00                             "100", padding
 * </pre>
 *
 * <h2>Compatibility</h2>
 *
 * Magic, version, header length and the place of the header's crc stay in all versions, so a reader
 * can distinguish a newer version from damage. A reader refuses unknown versions. Type codes are
 * never reused. The golden files {@code segment-v1-*.bin} pin version 1.
 *
 * <h2>Design</h2>
 *
 * <p>Truncating a prefix is synced with the next batch. Truncated entries stay readable until their
 * segment is deleted, because a slow follower may be reading them. Memory holds the position of
 * each entry (12 bytes), and a cache of recent entries from which leaders serve slow followers.
 *
 * <p>Linux reserves a segment's space with {@code fallocate}, so a busy log writes each byte once.
 * Where that call is missing, the node writes zeros. After eight batches in a row below 64 KiB,
 * {@code ZeroFill} fills the next 256 KiB. A request never spans two segments. Reclaiming copies a
 * mebibyte after each batch.
 *
 * <p>To free the oldest segment, the log copies its live entries to the end if they fill at most an
 * eighth of it. Otherwise the node flushes the groups that need it. A flush cannot help a group
 * without a running replica or without a majority. Such entries are copied however many they are,
 * provided that a quarter of the log is garbage.
 *
 * <p>Once everything is verified, recovery writes and syncs the last batch again, because after a
 * failed sync the page cache may show bytes that the disk lacks. It then cuts the file after the
 * last record and continues in a new segment. A crash during recovery leaves a log that recovers to
 * the same state.
 *
 * <h2>Behaviour</h2>
 *
 * <p>An acknowledged request survives a crash or power cut. Damage is detected and never served,
 * because checksums cover each record, its position and its predecessor. Terms and votes go into
 * the same stream, so an election needs no extra files.
 *
 * <h3>Segments</h3>
 *
 * <p>The log consists of segments, which are allocated in full before use. Old ones are not
 * recycled, because recovery would meet their stale records. Each begins with a <b>checkpoint</b>
 * of all groups, so the oldest can be deleted as soon as no group needs its entries.
 *
 * <h3>Space</h3>
 *
 * <p>Writes are refused above {@code log.backlog_bytes_max} (2 GiB). These thresholds keep the log
 * below it:
 *
 * <ul>
 *   <li><b>1/16 to 1/8, held back by one partition:</b> The partition is flushed, even if it gets
 *       no writes. Each has its own threshold, so that memtables are not all full at the same time.
 *       It <em>holds back</em> all bytes from its first unflushed entry to the end of the log.
 *   <li><b>3/16 since a partition's last cut:</b> It is flushed, and its log is cut up to the
 *       previous cut. Partitions that became busy together reach this together. So it keeps 3/16 to
 *       3/8 for members that were away, or a third of that if the disk is short of space.
 *   <li><b>1/2, whole log:</b> This is the soft limit. Every flush cuts its partition's log, and
 *       the oldest segment is freed.
 *   <li><b>3/4, whole log:</b> {@code cluster health} warns, and names the partition that holds
 *       back the most.
 * </ul>
 *
 * <p>Every flush also cuts the log while entry positions take more than a sixteenth of the heap.
 *
 * <p>Backups and the archive also hold segments, as the package {@code backup.archive} explains.
 *
 * <p><b>Reclaiming.</b> On a quiet node, truncated entries could stay in a segment for ever. {@code
 * LogReclaim} takes them off the disk on request.
 *
 * <p><b>Full disk.</b> The end of each segment is reserved for votes and truncations. When no new
 * segment can be prepared, appends fail, but the node can still flush partitions and truncate their
 * logs. So a log on a dedicated disk recovers automatically. A member that cannot even save a vote
 * casts none.
 *
 * <h3>Recovery</h3>
 *
 * <p>At start-up the log verifies and replays every record. It drops a <b>torn tail</b>, a last
 * write that was interrupted and never acknowledged. If durable bytes have changed, it reports
 * <b>corruption</b> with file and offset, and changes nothing.
 *
 * <p>{@code LogRecovery} explains how it tells them apart. Damage to the final batch looks like a
 * torn write. To narrow that window, the log writes a MARK record after one idle second, and when
 * it closes.
 *
 * <p>A newest segment that is missing, or shorter than {@code newest-NUMBER-BYTES} says, is also
 * corruption. If that file is lost too, or the whole directory was rolled back, the loss is noticed
 * only when a partition has flushed an entry of a later term.
 *
 * <h2>Why one log for all groups</h2>
 *
 * <p><b>Context.</b> A node carries hundreds of partitions, each a Raft group. JRaft's stock log
 * storage keeps one embedded database per group, and syncs each separately. The Raft log is also
 * the engine's only write-ahead log.
 *
 * <p><b>Choice.</b> All groups of a node write into one segmented stream, the {@code GroupLog},
 * behind JRaft's {@code LogStorage} and {@code RaftMetaStorage} interfaces. One writer thread
 * gathers the waiting batches of all groups and syncs once.
 *
 * <p><b>Alternatives.</b>
 *
 * <ul>
 *   <li><em>A log per group:</em> syncs multiply with the number of partitions. The stock storage
 *       also cannot run on the tests' simulated file systems.
 *   <li><em>A second log inside the engine:</em> every byte would be written twice.
 * </ul>
 *
 * <p><b>Consequences.</b> The durability of every partition depends on one piece of code, so it has
 * the heaviest crash and fault tests. Partitions that pin an old segment are flushed, and small
 * leftovers are moved forward.
 */
@NullMarked
package io.tideline.server.log;

import org.jspecify.annotations.NullMarked;
