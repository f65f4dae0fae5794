package io.tideline.server.command.format;

import com.google.common.primitives.Bytes;
import io.tideline.proto.v1.Entry;
import java.util.Arrays;

/**
 * How often an entry was changed, and whether it was recalled, read without decoding it. So a Put
 * at an id that had an entry can go on counting, and nobody takes the new entry for the old one.
 *
 * <p>A row's value is a protobuf message whose field 5, a varint, is the revision; absent for 0. Of
 * several the last counts, as protobuf has it, so one is set by adding it at the end.
 */
public final class Revision {

  private static final int MESSAGE_TAG = 4 << 3 | 2;
  private static final int TAG = 5 << 3;
  private static final int RECALLED_TAG = 6 << 3;
  private static final int TTL_TAG = 24 << 3;
  private static final int EARLIER_TAG = 26 << 3 | 2;
  private static final int REACTIONS_TAG = 27 << 3 | 2;
  private static final int VARINT_BYTES_MAX = 10;

  private final byte[] value;
  private int position;

  private Revision(byte[] value) {
    this.value = value;
  }

  /** The revision of a row's value. */
  public static int of(byte[] value) throws FormatException {
    return (int) new Revision(value).read(TAG);
  }

  /** Whether the entry was recalled, with or without fields that it keeps. */
  public static boolean isRecalled(byte[] value) throws FormatException {
    return new Revision(value).read(RECALLED_TAG) != 0;
  }

  /** Whether the entry was recalled, and keeps no field. */
  public static boolean isWhollyRecalled(byte[] value) throws FormatException {
    return isRecalled(value) && new Revision(value).read(MESSAGE_TAG) == 0;
  }

  /** Whether the entry keeps versions that edits have replaced. */
  public static boolean hasEarlier(byte[] value) throws FormatException {
    return new Revision(value).read(EARLIER_TAG) != 0;
  }

  /** Whether the entry counts any reaction that is a record. */
  public static boolean hasReactions(byte[] value) {
    try {
      return new Revision(value).read(REACTIONS_TAG) != 0;
    } catch (FormatException _) {
      return false; // Whoever reads the row reports the damage.
    }
  }

  /** The entry's own TTL; 0 for none. */
  public static long ttlMillis(byte[] value) {
    try {
      return new Revision(value).read(TTL_TAG);
    } catch (FormatException _) {
      return 0; // Whoever reads the row reports the damage.
    }
  }

  /** The value with this TTL, unless it has a shorter one. 0 changes nothing. */
  public static byte[] withTtl(byte[] value, long ttlMillis) {
    if (ttlMillis == 0) {
      return value;
    }
    long own = ttlMillis(value);
    return own != 0 && own <= ttlMillis
        ? value
        : Bytes.concat(value, Entry.newBuilder().setTtlMs(ttlMillis).build().toByteArray());
  }

  /** The value with another revision. */
  public static byte[] set(byte[] value, int revision) {
    byte[] with = Arrays.copyOf(value, value.length + 1 + 5);
    int end = value.length;
    with[end++] = TAG;
    int left = revision;
    for (; (left & ~0x7f) != 0; left >>>= 7) {
      with[end++] = (byte) (left | 0x80);
    }
    with[end++] = (byte) left;
    return Arrays.copyOf(with, end);
  }

  /** The number that a field has, or its length; 0 if it is absent. */
  private long read(int wanted) throws FormatException {
    long found = 0;
    while (position < value.length) {
      long tag = varint();
      switch ((int) tag & 7) {
        case 0 -> {
          long number = varint();
          if (tag == wanted) {
            found = number;
          }
        }
        case 1 -> skip(Long.BYTES);
        case 2 -> {
          long length = varint();
          skip(length);
          if (tag == wanted) {
            found = length;
          }
        }
        case 5 -> skip(Integer.BYTES);
        default -> throw malformed();
      }
    }
    return found;
  }

  private long varint() throws FormatException {
    long number = 0;
    for (int i = 0; i < VARINT_BYTES_MAX && position < value.length; i++) {
      byte next = value[position++];
      number |= (next & 0x7fL) << (7 * i);
      if (next >= 0) {
        return number;
      }
    }
    throw malformed();
  }

  private void skip(long bytes) throws FormatException {
    if (bytes < 0 || bytes > value.length - position) {
      throw malformed();
    }
    position += (int) bytes;
  }

  private FormatException malformed() {
    return new FormatException(
        "an entry of " + value.length + " bytes is no protobuf message at byte " + position);
  }
}
