package io.tideline.server.receipt;

import com.google.common.hash.Hashing;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The keys and values of receipts and summaries; the package's documentation has the layout. */
final class ReceiptFormat {

  /** A block's summary is written with each of its receipts, and takes 128 bytes for so many. */
  static final int BLOCK_SLOTS = 1_024;

  /** The group that stands for all fan-outs whose keys are not generated. */
  static final long OTHER_KEYS = 0;

  private static final int VERSION = 1;

  private static final int SECRET_BYTES = 1 + 2 * Long.BYTES;

  /** No encoded identifier begins with this byte, so no erasure removes the records. */
  private static final byte PREFIX = 0x20;

  /** A tag, a fingerprint and four varints. */
  private static final int OUTCOME_BYTES_MAX = 2 * Long.BYTES + 4 * 10;

  private static final int SUMMARY_HEADER_BYTES = 1 + Long.BYTES;

  private static final Outcome ZERO = new Outcome(0, 0, 0, 0, 0);

  private ReceiptFormat() {}

  /** Groups may collide: tags tell their keys apart. */
  static long blockOf(byte[] generatedKey, long counter) {
    return fingerprint(generatedKey, GeneratedKeys.PRODUCER_BYTES) + counter / BLOCK_SLOTS;
  }

  static long fanOutOf(byte[] messageKey) {
    return fingerprint(messageKey, messageKey.length);
  }

  private static long fingerprint(byte[] bytes, int length) {
    return Hashing.farmHashFingerprint64().hashBytes(bytes, 0, length).asLong();
  }

  /** Also what the keys of the group's receipts begin with. */
  static byte[] summaryKey(long group) {
    return buffer(1 + Long.BYTES).put(PREFIX).putLong(group).array();
  }

  /** Equal keys have equal values, so a merge can take the receipts of both partitions. */
  static byte[] receiptKey(long group, byte[] value) {
    long hash = SipHash.of(0, 0, value).low();
    return buffer(1 + 2 * Long.BYTES).put(PREFIX).putLong(group).putLong(hash).array();
  }

  /** Above the keys of a group's receipts, and below those of the next group. */
  static byte[] receiptsEnd(long group) {
    return buffer(2 + 2 * Long.BYTES).put(PREFIX).putLong(group).putLong(-1).array();
  }

  /**
   * @param hashes the {@link Secret#hash} of each outcome
   */
  static byte[] encodeReceipt(List<Outcome> outcomes, SipHash[] hashes) throws IOException {
    byte[] bytes = new byte[1 + outcomes.size() * OUTCOME_BYTES_MAX];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    out.writeRawByte(VERSION);
    Outcome last = ZERO;
    for (int i = 0; i < hashes.length; i++) {
      Outcome next = outcomes.get(i);
      out.writeFixed64NoTag(hashes[i].low());
      out.writeSInt64NoTag(next.sequenceId() - last.sequenceId());
      out.writeSInt64NoTag(step(next) - step(last));
      out.writeSInt64NoTag(next.appendTimeMillis() - last.appendTimeMillis());
      out.writeSInt64NoTag(next.expiresAtMillis() - last.expiresAtMillis());
      out.writeFixed64NoTag(next.fingerprint() ^ hashes[i].high());
      last = next;
    }
    return Arrays.copyOf(bytes, out.getTotalBytesWritten());
  }

  /** The outcomes by tag, with their fingerprints masked. */
  static Map<Long, Outcome> decodeReceipt(byte[] bytes) throws IOException {
    checkHeader(bytes, 1, "receipt");
    CodedInputStream in = CodedInputStream.newInstance(bytes, 1, bytes.length - 1);
    Map<Long, Outcome> outcomes = new LinkedHashMap<>();
    Outcome last = ZERO;
    while (!in.isAtEnd()) {
      long tag = in.readFixed64();
      long sequenceId = last.sequenceId() + in.readSInt64();
      last =
          new Outcome(
              sequenceId,
              sequenceId - (step(last) + in.readSInt64()),
              last.appendTimeMillis() + in.readSInt64(),
              last.expiresAtMillis() + in.readSInt64(),
              in.readFixed64());
      outcomes.put(tag, last);
    }
    return outcomes;
  }

  private static long step(Outcome outcome) {
    return outcome.sequenceId() - outcome.previousSequenceId();
  }

  static byte[] encodeSummary(Summary summary) {
    byte[] slots = summary.slots().toByteArray();
    return buffer(SUMMARY_HEADER_BYTES + slots.length)
        .put((byte) VERSION)
        .putLong(summary.expiresAtMillis())
        .put(slots)
        .array();
  }

  static Summary decodeSummary(byte[] bytes) throws IOException {
    checkHeader(bytes, SUMMARY_HEADER_BYTES, "summary of receipts");
    ByteBuffer in = ByteBuffer.wrap(bytes, 1, bytes.length - 1).order(ByteOrder.LITTLE_ENDIAN);
    long expiresAtMillis = in.getLong();
    return new Summary(BitSet.valueOf(in), expiresAtMillis);
  }

  static byte[] encodeSecret(Secret secret) {
    return buffer(SECRET_BYTES)
        .put((byte) VERSION)
        .putLong(secret.k0())
        .putLong(secret.k1())
        .array();
  }

  static Secret decodeSecret(byte[] bytes) throws IOException {
    checkHeader(bytes, SECRET_BYTES, "secret of a timeline");
    ByteBuffer in = ByteBuffer.wrap(bytes, 1, bytes.length - 1).order(ByteOrder.LITTLE_ENDIAN);
    return new Secret(in.getLong(), in.getLong());
  }

  private static void checkHeader(byte[] bytes, int headerBytes, String what) throws IOException {
    if (bytes.length < headerBytes) {
      throw new IOException(what + " is truncated to " + bytes.length + " bytes");
    }
    if (bytes[0] != VERSION) {
      throw new IOException(what + " has version " + bytes[0] + ", this program reads " + VERSION);
    }
  }

  private static ByteBuffer buffer(int size) {
    return ByteBuffer.allocate(size).order(ByteOrder.LITTLE_ENDIAN);
  }
}
