package io.tideline.server.command.format;

import com.google.protobuf.ByteString;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.util.Arrays;

/**
 * Steps through the fields of a protobuf message that a node has encoded. It copies nothing.
 *
 * <p>Bytes that are no message are a defect, and cause an {@link IllegalStateException}. An {@link
 * IOException} would be told as a fault of the disk.
 *
 * <p>Threading: confined to one thread.
 */
public final class WireFields {

  private static final int VARINT_BITS = 7;

  private final byte[] bytes;
  private final int limit;

  // Of the present field.
  private int tag;
  private long bits;
  private int start;
  private int valueStart;
  private int end;

  public WireFields(byte[] bytes) {
    this(bytes, 0, bytes.length);
  }

  public WireFields(byte[] bytes, int from, int limit) {
    this.bytes = bytes;
    this.end = from;
    this.limit = limit;
  }

  /** Moves to the next field; false after the last, where the value is empty. */
  public boolean next() {
    start = end;
    valueStart = end;
    if (end >= limit) {
      return false;
    }
    tag = (int) readVarint();
    readValue(WireFormat.getTagWireType(tag));
    return true;
  }

  /** Moves to the next of a packed list's values, which have no tags; false after the last. */
  public boolean nextValue(int wireType) {
    if (end >= limit) {
      return false;
    }
    readValue(wireType);
    return true;
  }

  private void readValue(int wireType) {
    switch (wireType) {
      case WireFormat.WIRETYPE_LENGTH_DELIMITED -> skip(readVarint());
      case WireFormat.WIRETYPE_VARINT -> {
        bits = readVarint();
        valueStart = end;
      }
      case WireFormat.WIRETYPE_FIXED64 -> readFixed(Long.BYTES);
      case WireFormat.WIRETYPE_FIXED32 -> readFixed(Integer.BYTES);
      default -> throw unreadable("the wire type " + wireType);
    }
  }

  private void skip(long size) {
    if (size < 0 || size > remaining()) {
      throw unreadable("a value of " + size + " bytes");
    }
    valueStart = end;
    end += (int) size;
  }

  private void readFixed(int size) {
    skip(size);
    bits = 0;
    for (int at = end - 1; at >= valueStart; at--) {
      bits = (bits << Byte.SIZE) | (bytes[at] & 0xFF);
    }
  }

  private long readVarint() {
    long value = 0;
    for (int shift = 0; end < limit; shift += VARINT_BITS) {
      byte part = bytes[end++];
      value |= (part & 0x7FL) << shift;
      if (part >= 0) {
        return value;
      }
    }
    throw unreadable("an unfinished number");
  }

  private IllegalStateException unreadable(String what) {
    return new IllegalStateException(
        "a message that a node has encoded has " + what + " at byte " + end + " of " + limit);
  }

  /** Moves on to a field, or past the last. Returns itself. */
  public WireFields find(int fieldNumber) {
    boolean hasField = next();
    while (hasField && number() != fieldNumber) {
      hasField = next();
    }
    return this;
  }

  public int number() {
    return WireFormat.getTagFieldNumber(tag);
  }

  public boolean hasLength() {
    return WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED;
  }

  /** Of a value without a length. */
  public long bits() {
    return bits;
  }

  public byte[] bytes() {
    return bytes;
  }

  /** Where in {@link #bytes} a value with a length begins. */
  public int valueStart() {
    return valueStart;
  }

  public int valueSize() {
    return end - valueStart;
  }

  /** Where in {@link #bytes} the next field begins. */
  public int position() {
    return end;
  }

  /** The fields of the present field's value. */
  public WireFields inner() {
    return new WireFields(bytes, valueStart, end);
  }

  /** Bytes of the fields that follow the present one. */
  public int remaining() {
    return limit - end;
  }

  /** Compares the value with other bytes. */
  public int compareValue(byte[] other) {
    return Arrays.compareUnsigned(bytes, valueStart, end, other, 0, other.length);
  }

  public <T> T parseValue(Parser<T> parser) throws IOException {
    return parser.parseFrom(bytes, valueStart, end - valueStart);
  }

  /** The present field with its tag. It shares the bytes. */
  public ByteString field() {
    return UnsafeByteOperations.unsafeWrap(bytes, start, end - start);
  }

  /** The fields that follow the present one. It shares the bytes. */
  public ByteString rest() {
    return UnsafeByteOperations.unsafeWrap(bytes, end, remaining());
  }
}
