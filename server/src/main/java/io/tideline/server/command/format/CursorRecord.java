package io.tideline.server.command.format;

import io.tideline.lsm.ReadView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * How far a reader has consumed a timeline: the value of a record in {@link RecordTables#CURSOR}.
 *
 * @param epoch of the timeline when it was written: a cursor of an earlier one is as good as none
 * @param sequenceId the last consumed id
 * @param updateTimeMillis when it last moved, milliseconds since the epoch
 */
public record CursorRecord(long epoch, long sequenceId, long updateTimeMillis) {

  private static final int VERSION = 1;
  private static final int BYTES = 1 + 3 * Long.BYTES;

  /**
   * Key of the record: timeline, reader, length of the reader as two big-endian bytes. The timeline
   * comes first so that a range of timelines is a range of records, and so that those of one
   * timeline are neighbours, by reader.
   */
  public static byte[] key(byte[] timeline, byte[] reader) {
    return ByteBuffer.allocate(timeline.length + reader.length + Character.BYTES)
        .put(timeline)
        .put(reader)
        .putChar((char) reader.length)
        .array();
  }

  /** The smallest key of a reader that is not before this one. */
  public static byte[] lowestKey(byte[] timeline, byte[] reader) {
    byte[] key = Arrays.copyOf(timeline, timeline.length + reader.length);
    System.arraycopy(reader, 0, key, timeline.length, reader.length);
    return key;
  }

  /**
   * Above all keys of a timeline: no reader's name has this byte. A walk that ended nowhere would
   * look for the next cursor among all that were ever deleted behind.
   */
  public static byte[] end(byte[] timeline) {
    byte[] end = Arrays.copyOf(timeline, timeline.length + 1);
    end[timeline.length] = (byte) 0xFF;
    return end;
  }

  /** The reader in a key of the timeline. */
  public static String reader(byte[] timeline, byte[] key) {
    return new String(
        key, timeline.length, key.length - timeline.length - 2, StandardCharsets.UTF_8);
  }

  /** A reader's cursor; null if they have none in this epoch of the timeline. */
  public static @Nullable CursorRecord read(
      ReadView view, byte[] timeline, byte[] reader, long epoch) throws IOException {
    Optional<byte[]> stored = view.record(RecordTables.CURSOR, key(timeline, reader));
    CursorRecord cursor = stored.isPresent() ? decode(stored.get()) : null;
    return cursor != null && cursor.epoch == epoch ? cursor : null;
  }

  public static CursorRecord decode(byte[] bytes) throws FormatException {
    if (bytes.length != BYTES || bytes[0] != VERSION) {
      throw new FormatException(
          "cursor of " + bytes.length + " bytes, version " + (bytes.length > 0 ? bytes[0] : -1));
    }
    ByteBuffer in = ByteBuffer.wrap(bytes, 1, BYTES - 1);
    return new CursorRecord(in.getLong(), in.getLong(), in.getLong());
  }

  /** Version byte, then the three numbers in order, 8 big-endian bytes each. */
  public byte[] encode() {
    return ByteBuffer.allocate(BYTES)
        .put((byte) VERSION)
        .putLong(epoch)
        .putLong(sequenceId)
        .putLong(updateTimeMillis)
        .array();
  }
}
