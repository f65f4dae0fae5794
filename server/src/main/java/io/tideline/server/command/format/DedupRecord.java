package io.tideline.server.command.format;

import com.google.common.hash.Hashing;
import com.google.common.primitives.Bytes;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The first result of an append whose message key is in no receipt, or of an edit that may be
 * repeated: the value of a record in {@link RecordTables#DEDUP}. For an edit the id is that of its
 * announcement, 0 if it has none, and the fingerprint is 0, or the revision that it gave the entry
 * if its request had an id, or that of what was deleted from a MANUAL store.
 *
 * @param sequenceId id the entry got
 * @param previousSequenceId the timeline's last id before it
 * @param appendTimeMillis the time that the entry bears
 * @param expiresAtMillis from when on the key is forgotten, milliseconds since the epoch
 * @param fingerprint {@link #fingerprint} of its content
 */
public record DedupRecord(
    long sequenceId,
    long previousSequenceId,
    long appendTimeMillis,
    long expiresAtMillis,
    long fingerprint) {

  private static final int VERSION = 1;
  private static final int BYTES = 1 + 5 * Long.BYTES;

  /**
   * Key of the record: timeline, message key, length of the message key as two big-endian bytes.
   * The timeline comes first so that a range of timelines is a range of records; the length comes
   * last so that no two pairs share a key.
   */
  public static byte[] key(byte[] timeline, byte[] messageKey) {
    byte[] key = Arrays.copyOf(timeline, timeline.length + messageKey.length + 2);
    System.arraycopy(messageKey, 0, key, timeline.length, messageKey.length);
    key[key.length - 2] = (byte) (messageKey.length >>> 8);
    key[key.length - 1] = (byte) messageKey.length;
    return key;
  }

  /** What a remembered edit did to its entry. On disk, never renumbered. */
  public static final int EDIT_REPLACED = 1;

  public static final int EDIT_DELETED = 2;

  /** The records under these two marks are a {@code RememberedUpdate} instead. */
  public static final int EDIT_ENTRY_FIELDS = 3;

  public static final int EDIT_META_FIELDS = 4;

  /** A request has put a meta. */
  public static final int META_PUT = 5;

  /** A request has set a cursor. */
  public static final int CURSOR_SET = 6;

  /** When a cursor was set last, by whatever request. */
  public static final int CURSOR_LAST_SET = 7;

  /** Cursors of the timeline were removed. */
  public static final int CURSORS_REMOVED = 8;

  /** A delete with a request id, from cluster version 0.5 on: a {@code RememberedUpdate}. */
  public static final int DELETE_REQUEST = 9;

  /** As {@link #EDIT_ENTRY_FIELDS}, where the other kind of edit has that key. */
  public static final int SECOND_EDIT = 10;

  /** A request has changed members. Its counts stand for the previous id. */
  public static final int MEMBERS_CHANGED = 40;

  /** A step of a conversation, by its request id. Its record is a {@code RememberedUpdate}. */
  public static final int STEP = 41;

  /** Instead of an id: an entry was put where one was deleted. The fingerprint is its revision. */
  public static final long PUT_SINCE = -1;

  /** No UTF-8 text, and so no message key, begins with this byte. */
  private static final byte NO_MESSAGE_KEY = (byte) 0xFE;

  /** What the keys of one kind of edit in a timeline begin with. The entry's id follows. */
  public static byte[] editPrefix(byte[] timeline, int edit) {
    return Bytes.concat(timeline, new byte[] {NO_MESSAGE_KEY, (byte) edit});
  }

  /** Of the timeline that a {@link #key} begins with. */
  public static int timelineLength(byte[] key) {
    return key.length - 2 - ByteBuffer.wrap(key).getChar(key.length - 2);
  }

  /** Which edit a key is of; 0 if it has a message key. */
  public static int editOf(byte[] key) {
    int at = timelineLength(key);
    return key[at] == NO_MESSAGE_KEY ? key[at + 1] : 0;
  }

  /** The {@link #key} of what is remembered of an edit, whoever asked for it. */
  public static byte[] editKey(byte[] timeline, int edit, long sequenceId) {
    return editKey(timeline, edit, sequenceId, new byte[0]);
  }

  /**
   * As above, of one request. Instead of a message key it has: mark, what was done, the entry's id,
   * the request's id.
   */
  public static byte[] editKey(byte[] timeline, int edit, long sequenceId, byte[] requestId) {
    return key(
        timeline,
        ByteBuffer.allocate(2 + Long.BYTES + requestId.length)
            .put(NO_MESSAGE_KEY)
            .put((byte) edit)
            .putLong(sequenceId)
            .put(requestId)
            .array());
  }

  /**
   * 64 bits that tell whether a message key came with the same message. FarmHash's fingerprint is
   * specified never to change, which a value on disk needs. Two different messages under one key
   * collide once in 2^64 by chance; who crafts a collision harms only the timelines it may write.
   */
  public static long fingerprint(int kind, byte[] value) {
    return Hashing.farmHashFingerprint64().hashBytes(value).asLong() * 31 + kind;
  }

  public static DedupRecord decode(byte[] bytes) throws FormatException {
    if (bytes.length != BYTES || bytes[0] != VERSION) {
      throw new FormatException(
          "dedup record of "
              + bytes.length
              + " bytes, version "
              + (bytes.length > 0 ? bytes[0] : -1));
    }
    ByteBuffer in = ByteBuffer.wrap(bytes, 1, BYTES - 1);
    return new DedupRecord(in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getLong());
  }

  /** Version byte, then the five numbers in order, 8 big-endian bytes each. */
  public byte[] encode() {
    return ByteBuffer.allocate(BYTES)
        .put((byte) VERSION)
        .putLong(sequenceId)
        .putLong(previousSequenceId)
        .putLong(appendTimeMillis)
        .putLong(expiresAtMillis)
        .putLong(fingerprint)
        .array();
  }
}
