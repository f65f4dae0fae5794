package io.tideline.server.http;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.io.UncheckedIOException;

/** Steps through the fields of a message that this node has encoded, and copies nothing. */
final class WireFields {

  private final byte[] bytes;
  private final int start;
  private final int end;
  private final CodedInputStream in;

  // Of the present field.
  private int tag;
  private long bits;
  private int valueStart;

  WireFields(byte[] bytes) {
    this(bytes, 0, bytes.length);
  }

  WireFields(byte[] bytes, int start, int end) {
    this.bytes = bytes;
    this.start = start;
    this.end = end;
    this.in = CodedInputStream.newInstance(bytes, start, end - start);
  }

  /** Goes to the next field; false at the end. */
  boolean next() {
    try {
      tag = in.readTag();
    } catch (IOException e) {
      throw unreadable(e);
    }
    return tag != 0 && nextValue(WireFormat.getTagWireType(tag));
  }

  /** Goes to the next of a packed list's values, which have no tags; false at the end. */
  boolean nextValue(int wireType) {
    if (position() == end) {
      return false;
    }
    try {
      switch (wireType) {
        case WireFormat.WIRETYPE_VARINT -> bits = in.readRawVarint64();
        case WireFormat.WIRETYPE_FIXED32 -> bits = in.readRawLittleEndian32();
        case WireFormat.WIRETYPE_FIXED64 -> bits = in.readRawLittleEndian64();
        case WireFormat.WIRETYPE_LENGTH_DELIMITED -> {
          int length = in.readRawVarint32();
          valueStart = position();
          in.skipRawBytes(length);
        }
        default -> throw new IOException("wire type " + wireType);
      }
    } catch (IOException e) {
      throw unreadable(e);
    }
    return true;
  }

  int number() {
    return WireFormat.getTagFieldNumber(tag);
  }

  boolean hasLength() {
    return WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED;
  }

  /** Of a value without a length. */
  long bits() {
    return bits;
  }

  byte[] bytes() {
    return bytes;
  }

  /** Where in {@link #bytes} a value with a length begins. */
  int valueStart() {
    return valueStart;
  }

  int valueSize() {
    return position() - valueStart;
  }

  /** Where in {@link #bytes} the next field begins. */
  int position() {
    return start + in.getTotalBytesRead();
  }

  /** The fields of the present value. */
  WireFields inner() {
    return new WireFields(bytes, valueStart, position());
  }

  /** Not an {@link UncheckedIOException}, which would be told as a fault of the disk. */
  private static IllegalStateException unreadable(IOException cause) {
    return new IllegalStateException("a reply of this node is not a message", cause);
  }
}
