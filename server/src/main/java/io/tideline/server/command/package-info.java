/**
 * Commands of the replicated log and how a partition applies them.
 *
 * <p>Commands and results are plain values: no requests, no Raft types, no clock. Applying depends
 * only on the state and the log entry, so every replica reaches the same state.
 *
 * <p>Start reading at {@link io.tideline.server.command.Command} and {@link
 * io.tideline.server.command.result.CommandResult}. {@link
 * io.tideline.server.command.TimelineStateMachine} applies them.
 *
 * <h2>Format of a command batch, version 1</h2>
 *
 * <p><b>Files.</b> None of its own: the payload of one data entry of the replicated log.
 *
 * <p><b>Layout.</b> Integers are little-endian; {@code bytes} is a length and that many bytes; a
 * length or count is an unsigned varint, 7 bits a byte, low bits first.
 *
 * <pre>
 * batch   := version u8 | time i64 [ lag i64  if version &amp; 16 ] [ seed i64 * 3  if version &amp; 32 ]
 *            | count varint | command * count | crc32c u32
 * command := type u8 | body
 *
 * 1 APPEND         := flags u8 | kind u8 | timeline bytes
 *                     [ messageKey bytes      if flags &amp; 1 ]
 *                     [ expectedLastId i64    if flags &amp; 2 ]
 *                     [ firstAttemptTime i64  if flags &amp; 4 ]
 *                     [ appendTime i64        if flags &amp; 8 ] | value bytes
 * 2 PUT            := timeline bytes | sequenceId i64 | overwrite u8 | kind u8 | value bytes
 * 3 TRIM           := timeline bytes | throughSequenceId i64
 * 4 PUT_META       := timeline bytes | expectedVersion i64 | value bytes
 * 5 DELETE_META    := timeline bytes
 * 6 ADVANCE_TIME   :=
 * 7 SET_OPTIONS    := revision i64 | options bytes
 * 8 CHANGE_CATALOG := change bytes
 * 9 REPLACE_ENTRY    := flags u8 | timeline bytes | sequenceId i64 | expectedFingerprint i64
 *                       | kind u8 | value bytes [ announcement if flags &amp; 1 ]
 *                       [ requestId bytes if flags &amp; 4 ] [ requestFingerprint i64 if flags &amp; 8 ]
 * 10 DELETE_ENTRY    := flags u8 | timeline bytes | sequenceId i64 [ announcement if flags &amp; 1 ]
 *                       [ requestId bytes if flags &amp; 4 ]
 * 11 DELETE_TIMELINE := timeline bytes
 * announcement       := kind u8 | value bytes
 * 12 FAN_OUT         := flags u8 | kind u8 | messageKey bytes [ firstAttemptTime i64 if flags &amp; 1 ]
 *                       [ appendTime i64 if flags &amp; 2 ]
 *                       | value bytes | count varint | timeline bytes * count
 * 13 COMMIT_CURSORS  := count varint | (timeline bytes | reader bytes | sequenceId i64) * count
 * 14 FLUSH           :=
 * 15 SPLIT           := firstPartitionId i64 | count varint | splitPoint bytes * count
 * 16 SEAL            := mergeId i64
 * 17 UNSEAL          := mergeId i64
 * 18 SET_VERSIONED_OPTIONS := clusterVersion u8 | revision i64 | options bytes
 * 19 RAISE_ID_FLOOR  := time i64
 * 20 ERASE           := time i64 | salt bytes | count varint | prefix bytes * count
 * 23 LOAD            := count varint | piece * count
 * piece := flags u8 | timeline bytes | count varint | deletedId i64 * count
 *          | count varint | (sequenceId i64 | time i64 | kind u8 | value bytes) * count
 *          [ lastId i64 | lastTime i64 | appendedCount i64 | epoch i64 | trimmedThrough i64
 *            [ trimmedUntil i64 if flags &amp; 2 ] | SKIPPED_IDS bytes  if flags &amp; 1 ]
 *          [ revision i64 | updateTime i64 | meta bytes  if flags &amp; 4; flags &amp; 8 deletes it ]
 *          | count varint | (reader bytes | sequenceId i64 | updateTime i64) * count
 * 24 UPDATE_FIELDS   := timeline bytes | ofEntry u8 [ sequenceId i64 if ofEntry ] | room varint
 *                       | FieldUpdate bytes, of field_update.proto
 * 25 PUT_META_ONCE        := the body of PUT_META | requestId bytes
 * 26 COMMIT_CURSORS_AGAIN := the body of COMMIT_CURSORS | retryAge i64
 * 27 SET_CURSORS          := the body of COMMIT_CURSORS | requestId bytes
 * 28 REMOVE_CURSORS       := reader bytes | withDevices u8 | count varint | timeline bytes * count
 * 40 WRITE_CONVERSATION   := ConversationWrite bytes, of conversation_state.proto
 * 41 DELIVER              := DeliveryWrite bytes, of inbox_writes.proto
 * 42 WRITE_CONSUMER       := ConsumerWrite bytes, of change_notes.proto
 * 43 APPEND_OF_MEMBER     := the body of APPEND | sender bytes
 * 50 PUT_MEMBERSHIP       := the body of PUT_META_ONCE; 50 to 52 from cluster version 0.6 on
 * 51 DELETE_MEMBERSHIP    := timeline bytes
 * 52 DELETE_MEMBERSHIP_TIMELINE := timeline bytes
 * </pre>
 *
 * <p><b>Fields.</b> {@code options}: {@code StoreOptions} of store.proto. {@code announcement}: an
 * entry appended in the same step; flag 2 of REPLACE_ENTRY: at most once. {@code time}: the
 * leader's clock at the proposal, milliseconds since the epoch. {@code lag}: {@code time} minus the
 * time that has certainly passed, at least 1; absent if there is no difference. {@code seed}: 128
 * random bits, then the longest time since a timeline's last append with which it gets a receipt;
 * from cluster version 0.3 on. {@code crc32c}: of everything before it. The leader computes it.
 * Replicas check it when they decode the entry, to detect damage in memory, log or network.
 * Durations and times are milliseconds.
 *
 * <p>From cluster version 0.4 on, the {@code expectedFingerprint} -1 is {@link
 * io.tideline.server.command.Command.ReplaceEntry#NOT_RECALLED}.
 *
 * <p><b>Example</b>, appending "hi" to timeline 0x61 at time 1 (crc in the last four bytes):
 *
 * <pre>
 * 01  01 00 00 00 00 00 00 00  01  01 00 01  01 61  02 68 69  xx xx xx xx
 * </pre>
 *
 * <p><b>Compatibility.</b> A reader refuses versions, types, flags and options it does not know.
 *
 * <h2>Formats of records</h2>
 *
 * <p><b>Files.</b> None of their own: values in the record tables of a partition's engine ({@link
 * io.tideline.server.command.format.RecordTables}), whose blocks carry checksums.
 *
 * <pre>
 * META       key timeline
 *            value format u8 | revision i64 | version i64 | updateTime i64 | content to the end     (big-endian)
 * DEDUP      key timeline | messageKey | length of messageKey u16                                 (big-endian)
 *            value format u8 | sequenceId i64 | previousSequenceId i64 | appendTime i64
 *                  | expiresAt i64 | fingerprint i64                                              (big-endian)
 *            of an edit: instead of the message key FE | 1 replaced, 2 deleted u8 | sequenceId i64
 *                  [ | requestId ]; fingerprint is 0, or with requestId the revision that the edit
 *                  gave, or without it that of what was deleted from a MANUAL store
 *            of a PUT_META_ONCE: FE | 5 | fingerprint of the value i64 | requestId; the ids are the
 *                  meta's revision and version
 *            of a SET_CURSORS: FE | 6 | sequenceId i64 | reader | 00 | requestId; and, with the time
 *                  of the cursor's last one, FE | 7 | 0 i64 | reader
 *            of the last REMOVE_CURSORS: FE | 8 | 0 i64; the id rises with each
 *            of UPDATE_FIELDS: key as of an edit, with 3 for an entry, or 4 and the id 0 for meta
 *                  value RememberedUpdate of field_update.proto; from cluster version 0.5 on,
 *                  also of every other edit with a requestId; a delete has 9 for the 3
 *                  from 0.6 on, 10 for the 3 if the other kind of edit has that key; see RememberedEdit
 * CURSOR     key timeline | reader | length of reader u16                                         (big-endian)
 *            value format u8 | epoch i64 | sequenceId i64 | updateTime i64                        (big-endian)
 * PARTITION  key 01
 *            value format u8 [ | clusterVersion u8 from format 2 ] | revision i64 | options bytes
 *                  | agingWindow i64 | changedAt i64
 *                  | floor i64 | retentionSince i64 | behindSince i64                             (little-endian)
 *                  [ | olderUntil i64 | hasChangeIndex u8 in format 3 ]
 *            key 02
 *            value format u8 | revision i64, the highest that a deleted META had                   (little-endian)
 *            key 03
 *            value format u8 | mergeId i64 | index i64 | term i64, where it is sealed, or 0         (little-endian)
 *            key 05
 *            value format u8 | time i64 | throughSequenceId i64 | indexOffset i64                 (little-endian)
 *            key 06; from cluster version 0.6 on
 *            value format u8 | id i64, the highest time id, if identifiers have several fields    (little-endian)
 *            key 31; from cluster version 0.6 on; empty, once a conversation has had an expiry
 *            key 20
 *            value format u8 | salt bytes | appliedTime i64, of the last erasure                  (little-endian)
 *            key 21 | hash of an erased identifier or prefix
 *            value format u8 | erasureTime i64 | appliedTime i64                                  (little-endian)
 * SKIPPED_IDS key timeline
 *            value format u8 | count varint | (after i64 | through i64) * count                   (little-endian)
 * RETENTION  key timeline
 *            value format u8 | since i64 | rows i64 | valueBytes i64                              (little-endian)
 * TRIM_TIME  key timeline
 *            value format u8 | throughSequenceId i64 | newestTime i64                             (little-endian)
 * OLDEST_TIME key timeline
 *            value format u8 | time i64                                                           (little-endian)
 * CHANGES    key timeline; from cluster version 0.5 on
 *            value format u8 [ | count varint | (after i64 | through i64) * count, the vacant ids,
 *                  in format 2, from cluster version 0.6 on ]
 *                  | searchedThrough i64 | sweptThrough i64 | mark i64 | sinceMark i64
 *                  | firstPage i64 | lastPage i64 | pagesExpireAt i64 | page                      (little-endian)
 *            key timeline | 01 | number of a page i64 (big-endian)
 *            value format u8 | page
 *            key timeline | 02 | id of a target i64 (big-endian)
 *            value format u8 | id of the CHANGE entry that the next one supersedes i64
 *            page := after i64 | idsBefore i64 | newestTime i64
 *                  | count varint | (after i64 | through i64 | entries u8) * count
 * INSERT_COUNT key timeline
 *            value format u8 | entries i64                                                        (little-endian)
 * </pre>
 *
 * <p>The format is 1, unless another is stated. A reader refuses others.
 *
 * <p>TRIM_TIME and INSERT_COUNT are written from the entry on that gives the partition options of
 * cluster version 0.3. So are {@link io.tideline.server.receipt receipts}, which take the place of
 * many DEDUP records.
 *
 * <h2>Cost of caps</h2>
 *
 * <p>{@code retention_max_bytes}, and {@code retention_max_entries} outside DENSE, must count, and
 * read about eight messages for each one written. One batch of writes reads at most the largest of
 * 16 MiB, 16 times the bytes written, and one whole timeline. The timelines that it skips can
 * exceed their cap until a later write.
 */
@NullMarked
package io.tideline.server.command;

import org.jspecify.annotations.NullMarked;
