package io.tideline.server.identifier;

import static io.tideline.server.identifier.IdentifierCodec.ESCAPE;
import static io.tideline.server.identifier.IdentifierCodec.ESCAPED_00;
import static io.tideline.server.identifier.IdentifierCodec.ESCAPED_01;
import static io.tideline.server.identifier.IdentifierCodec.TAG_BYTES;
import static io.tideline.server.identifier.IdentifierCodec.TAG_INT64_ZERO;
import static io.tideline.server.identifier.IdentifierCodec.TAG_STRING;
import static io.tideline.server.identifier.IdentifierCodec.TERMINATOR;

import java.util.Arrays;

/**
 * Encodes identifiers field by field, one after the other, as {@link IdentifierCodec} lays them
 * out.
 *
 * <p>Threading: confined to one thread.
 */
public final class IdentifierWriter {

  /** Most identifiers are shorter. */
  private static final int INITIAL_BYTES = 48;

  private byte[] bytes = new byte[INITIAL_BYTES];
  private int size;

  /** Adds the UTF-8 in {@code [start, end)}, which is not empty. */
  public void putText(byte[] utf8, int start, int end) {
    putEscaped(TAG_STRING, utf8, start, end);
  }

  /** Adds the bytes {@code [start, end)}, which are not empty. */
  public void putBytes(byte[] value, int start, int end) {
    putEscaped(TAG_BYTES, value, start, end);
  }

  public void putInt64(long value) {
    int count = IdentifierCodec.byteCount(value);
    put(TAG_INT64_ZERO + (value < 0 ? -count : count));
    long bits = value < 0 ? ~-value : value;
    for (int shift = 8 * (count - 1); shift >= 0; shift -= 8) {
      put((int) (bits >>> shift));
    }
  }

  /** Bytes of the fields so far. */
  public int size() {
    return size;
  }

  /**
   * The fields so far; what is added next begins another identifier.
   *
   * @throws IdentifierTooLargeException above {@link IdentifierCodec#ENCODED_BYTES_MAX}
   */
  public byte[] take() {
    int taken = size;
    size = 0;
    if (taken > IdentifierCodec.ENCODED_BYTES_MAX) {
      throw new IdentifierTooLargeException(taken, IdentifierCodec.ENCODED_BYTES_MAX);
    }
    return Arrays.copyOf(bytes, taken);
  }

  private void putEscaped(int tag, byte[] value, int start, int end) {
    if (start == end) {
      throw new IllegalArgumentException("text and bytes of an identifier must not be empty");
    }
    put(tag);
    for (int i = start; i < end; i++) {
      byte b = value[i];
      if (b == 0 || b == 1) {
        put(ESCAPE);
        put(b == 0 ? ESCAPED_00 : ESCAPED_01);
      } else {
        put(b);
      }
    }
    put(TERMINATOR);
  }

  private void put(int b) {
    if (size == bytes.length) {
      bytes = Arrays.copyOf(bytes, 2 * size);
    }
    bytes[size++] = (byte) b;
  }
}
