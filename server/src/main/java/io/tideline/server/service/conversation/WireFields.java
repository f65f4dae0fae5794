package io.tideline.server.service.conversation;

import com.google.protobuf.ByteString;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.util.Arrays;

/**
 * Steps through the fields of a protobuf message that a node has encoded. It copies nothing.
 *
 * <p>Threading: confined to one thread.
 */
final class WireFields {

  private static final int VARINT_BITS = 7;

  private final byte[] bytes;
  private final int limit;
  private int tag;
  private int start;
  private int contentStart;
  private int end;

  WireFields(byte[] bytes) {
    this(bytes, 0, bytes.length);
  }

  private WireFields(byte[] bytes, int from, int limit) {
    this.bytes = bytes;
    this.end = from;
    this.limit = limit;
  }

  /** Moves to the next field; false after the last, where the content is empty. */
  boolean next() {
    start = end;
    contentStart = end;
    if (end >= limit) {
      return false;
    }
    tag = (int) readVarint();
    int size =
        switch (WireFormat.getTagWireType(tag)) {
          case WireFormat.WIRETYPE_LENGTH_DELIMITED -> (int) readVarint();
          case WireFormat.WIRETYPE_VARINT -> {
            var _ = readVarint();
            yield 0;
          }
          case WireFormat.WIRETYPE_FIXED64 -> Long.BYTES;
          case WireFormat.WIRETYPE_FIXED32 -> Integer.BYTES;
          default -> throw new IllegalStateException("a stored message has the tag " + tag);
        };
    contentStart = end;
    end += size;
    return true;
  }

  private long readVarint() {
    long value = 0;
    for (int shift = 0; ; shift += VARINT_BITS) {
      byte part = bytes[end++];
      value |= (part & 0x7FL) << shift;
      if (part >= 0) {
        return value;
      }
    }
  }

  /** Moves on to a field, or past the last. Returns itself. */
  WireFields find(int fieldNumber) {
    boolean hasField = next();
    while (hasField && number() != fieldNumber) {
      hasField = next();
    }
    return this;
  }

  int number() {
    return WireFormat.getTagFieldNumber(tag);
  }

  /** The fields of the present field's content. */
  WireFields inner() {
    return new WireFields(bytes, contentStart, end);
  }

  /** Bytes of the fields that follow the present one. */
  int remaining() {
    return limit - end;
  }

  /** Compares the content with other bytes. */
  int compareContent(byte[] other) {
    return Arrays.compareUnsigned(bytes, contentStart, end, other, 0, other.length);
  }

  <T> T parseContent(Parser<T> parser) throws IOException {
    return parser.parseFrom(bytes, contentStart, end - contentStart);
  }

  /** The present field with its tag. It shares the bytes. */
  ByteString field() {
    return UnsafeByteOperations.unsafeWrap(bytes, start, end - start);
  }

  /** The fields that follow the present one. It shares the bytes. */
  ByteString rest() {
    return UnsafeByteOperations.unsafeWrap(bytes, end, remaining());
  }
}
