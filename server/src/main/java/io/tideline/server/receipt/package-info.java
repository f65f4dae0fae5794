/**
 * Remembers the message keys of many appends in one record, a <i>receipt</i>.
 *
 * <p>It knows bytes and an engine's records, and nothing of commands. Start reading at {@link
 * io.tideline.server.receipt.Receipts}.
 *
 * <p>A group is one fan-out, or a block of one client's keys. It has a summary, with a bit for each
 * of its keys. One look-up thus shows that a whole batch is new, and only a repeated key has
 * receipts read. A key gets at most one receipt, which bounds that reading. Every other append gets
 * a record of its own, and a look-up asks for both.
 *
 * <p>A node caches up to 65,536 secrets, and reading another from disk costs more than a receipt
 * saves. So the leader estimates how long its cache keeps an unused secret, and puts that time in
 * the log entry. A timeline that was idle for longer gets a record for its key, and its secret is
 * not read. Replicas decide by the entry and the timeline's head, never by their caches.
 *
 * <h2>Format of receipts, summaries and secrets, version 1</h2>
 *
 * <p><b>Files.</b> None of their own: three record tables of a partition's engine, written from
 * cluster version 0.3 on.
 *
 * <p><b>Layout.</b> An {@code i64} is little-endian. A {@code delta} is a zigzag varint: the
 * difference from the same field of the outcome before, or from 0.
 *
 * <pre>
 * RECEIPT  key 20 | group i64 | SipHash of the value i64
 *          value format u8 | outcome *
 * outcome := tag i64 | sequenceId delta | sequenceId - previousSequenceId delta | appendTime delta
 *            | expiresAt delta | fingerprint i64
 * SUMMARY  key 20 | group i64
 *          value format u8 | expiresAt i64 | slots to the end
 * SECRET   key timeline
 *          value format u8 | k0 i64 | k1 i64
 * </pre>
 *
 * <p><b>Fields.</b> {@code group}: for a block, FarmHash's 64-bit fingerprint of the producer plus
 * the counter divided by 1,024. For a fan-out, the fingerprint of its message key. Group 0 has only
 * a summary, which exists while a fan-out with a key of the caller has a receipt. SipHash is
 * SipHash-2-4 with 128 bits of output. {@code tag}: the first half of the SipHash of the key that
 * the append's DEDUP record would have, with the timeline's secret as the key. {@code fingerprint}:
 * XORed with the second half. {@code k0}, {@code k1}: the SipHash of the timeline, with the seed of
 * the log entry as the key. A receipt's key has the first half of a SipHash whose key is 0. {@code
 * slots}: bit {@code n % 8} of byte {@code n / 8} stands for the counter with remainder {@code n};
 * other groups have only slot 0. A receipt or summary expires with its last outcome; a secret never
 * does.
 *
 * <p><b>Example</b>, a summary with slots 0 and 9 that expires at time 258:
 *
 * <pre>
 * 01  02 01 00 00 00 00 00 00  01 02
 * </pre>
 *
 * <p><b>Compatibility.</b> A reader refuses other formats.
 *
 * <h2>Why keys share receipts</h2>
 *
 * <p><b>Context.</b> A partition remembers the first result of each message key for the dedup
 * window. A record for each key costs about as much processor time as the entry itself, although
 * few keys ever come again.
 *
 * <p><b>Choice.</b> A log entry writes one <em>receipt</em> for eight or more appends of a group. A
 * group is one fan-out, or a block of 1,024 consecutive keys of one Java client. Apply recognises
 * those keys by their spelling: 16 base64url characters, a hyphen and a counter in base 36. A
 * receipt holds a hash of each timeline and key, with the result.
 *
 * <p>A receipt's hashes of a timeline and its message are keyed with that timeline's
 * <em>secret</em>. The secret is a record of the timeline, derived from random bits in the log
 * entry that first needs it. An erasure removes it, and so makes those hashes useless in every
 * partition.
 *
 * <p><b>Alternatives.</b>
 *
 * <ul>
 *   <li><em>The last sequence number of each producer:</em> it needs a client that sends in order,
 *       and cannot answer an older retry with its id.
 *   <li><em>A flag on retries:</em> a first attempt can arrive after its retry.
 *   <li><em>Rewriting receipts at an erasure:</em> it would read all receipts of all partitions,
 *       because both parts of a split inherit them.
 *   <li><em>Bitmaps in memory instead of summaries:</em> each unknown producer would cost a search
 *       of every run.
 * </ul>
 *
 * <p><b>Consequences.</b> The wire format and the answers are the same for all keys. Receipts
 * belong to no range of timelines, so every part of a split keeps all of them until they expire,
 * and a merge unites them. A timeline in a receipt keeps its secret of 16 bytes for good. With far
 * more active timelines than a node caches, only the busy ones share receipts.
 */
@NullMarked
package io.tideline.server.receipt;

import org.jspecify.annotations.NullMarked;
