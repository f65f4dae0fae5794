package io.tideline.server.service.write;

import com.google.common.base.Utf8;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;

/**
 * Reads protobuf's wire format as far as it is <em>plain</em>, which is how protobuf writes it:
 * fields in the order of their numbers, and each number in its shortest form. The caller asks for
 * the fields that may come, in turn.
 *
 * <p>Threading: confined to one thread.
 */
final class PlainWire {

  /** The bytes may be right or wrong: protobuf and the validators have to tell. */
  static final class NotPlain extends Exception {
    private static final long serialVersionUID = 1L;

    private NotPlain() {
      super(null, null, false, false);
    }
  }

  final byte[] bytes;
  private int position;

  /** Of the message that is being read. */
  private int end;

  PlainWire(byte[] bytes) {
    this.bytes = bytes;
    this.end = bytes.length;
  }

  static void require(boolean isPlain) throws NotPlain {
    if (!isPlain) {
      throw new NotPlain();
    }
  }

  int position() {
    return position;
  }

  /** Whether this number is next; then its value is. */
  boolean takesNumber(int field) {
    return takes(field, WireFormat.WIRETYPE_VARINT);
  }

  /** As above, of a double. */
  boolean takesDouble(int field) {
    return takes(field, WireFormat.WIRETYPE_FIXED64);
  }

  /** As above, of text, bytes or a message. */
  boolean takesBytes(int field) {
    return takes(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
  }

  /**
   * As above, of a field from 16 to 2047, whose tag has two bytes. The others are for fields below
   * 16.
   */
  boolean takesLaterBytes(int field) {
    int tag = field << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
    if (end - position >= 2
        && bytes[position] == (byte) (tag | 0x80)
        && bytes[position + 1] == tag >>> 7) {
      position += 2;
      return true;
    }
    return false;
  }

  private boolean takes(int field, int wireType) {
    if (position < end && bytes[position] == (field << 3 | wireType)) {
      position++;
      return true;
    }
    return false;
  }

  long number() throws NotPlain {
    require(position < end);
    long value = bytes[position++];
    if (value >= 0) {
      return value;
    }
    value &= 0x7f;
    for (int shift = 7; ; shift += 7) {
      require(position < end);
      byte next = bytes[position++];
      require(next != 0 && (shift < Long.SIZE - 1 || next == 1));
      value |= (next & 0x7fL) << shift;
      if (next > 0) {
        return value;
      }
    }
  }

  /** Of type sint64. */
  long signedNumber() throws NotPlain {
    return CodedInputStream.decodeZigZag64(number());
  }

  /** An int64 that must not be negative; 0 if another field is next. */
  long optionalNumber(int field) throws NotPlain {
    long value = takesNumber(field) ? number() : 0;
    require(value >= 0);
    return value;
  }

  double doubleValue() throws NotPlain {
    require(end - position >= Long.BYTES);
    long bits = 0;
    for (int shift = 0; shift < Long.SIZE; shift += Byte.SIZE) {
      bits |= (bytes[position++] & 0xffL) << shift;
    }
    return Double.longBitsToDouble(bits);
  }

  /** Goes past bytes; returns where they begin. They end at {@link #position}. */
  int skipBytes() throws NotPlain {
    int length = length();
    position += length;
    return position - length;
  }

  /** As above, of UTF-8. */
  int skipText() throws NotPlain {
    int start = skipBytes();
    require(Utf8.isWellFormed(bytes, start, position - start));
    return start;
  }

  /** Goes into a message; returns what {@link #leave} needs. */
  int enter() throws NotPlain {
    int outerEnd = end;
    int length = length();
    end = position + length;
    return outerEnd;
  }

  /** Goes on behind a message, of which nothing may be left. */
  void leave(int outerEnd) throws NotPlain {
    require(position == end);
    end = outerEnd;
  }

  private int length() throws NotPlain {
    long length = number();
    require(length >= 0 && length <= end - position);
    return (int) length;
  }
}
