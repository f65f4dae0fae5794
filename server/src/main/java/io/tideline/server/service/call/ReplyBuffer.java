package io.tideline.server.service.call;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import com.google.protobuf.WireFormat;
import io.tideline.lsm.RowCursor;
import io.tideline.proto.v1.Entry;
import io.tideline.server.command.format.WireEntry;
import io.tideline.server.service.call.Marshallers.Reply;
import java.io.IOException;
import java.util.Arrays;

/**
 * Composes the wire bytes of a reply field by field, copying rows straight from the engine into it.
 * Takes memory of its call as it grows: a page costs what it holds, not what it might.
 *
 * <p>Threading: confined to one thread.
 */
public final class ReplyBuffer {

  /** A timeline without news takes some hundred bytes of a Sync, which may name a thousand. */
  private static final int INITIAL_BYTES = 128;

  /** Below, it grows to twice its size. */
  private static final int SMALL_BYTES_MAX = 16 << 10;

  private static final byte[] NOTHING = {};

  /**
   * Tag and length of one length-delimited field at most: field numbers below 16, int32 lengths.
   */
  private static final int FIELD_HEADER_BYTES_MAX = 1 + 5;

  private final CallContext context;
  private byte[] bytes = NOTHING;
  private int size;

  public ReplyBuffer(CallContext context) {
    this.context = context;
  }

  int size() {
    return size;
  }

  /** Bytes that it takes at most as a message within another. */
  public int nestedSizeMax() {
    return fieldSizeMax(size);
  }

  /** Bytes that a field takes at most whose content has so many. */
  public static int fieldSizeMax(int contentBytes) {
    return FIELD_HEADER_BYTES_MAX + contentBytes;
  }

  /** Makes room for bytes that are to come, in one step. */
  public void expect(int more) {
    int needed = Math.addExact(size, more);
    if (needed > bytes.length) {
      grow(needed);
    }
  }

  /** Encoded size of the row as an {@link Entry}, without tag and length. */
  public static int entrySize(RowCursor row) {
    return rowFieldsSize(row) + row.valueSize();
  }

  /** Adds the row as an {@link Entry} in field {@code number}. */
  public void entry(int number, RowCursor row) {
    int rowFields = rowFieldsSize(row);
    int valueSize = row.valueSize();
    header(number, rowFields + valueSize, rowFields + valueSize);
    size = WireEntry.writeHead(row.sequenceId(), row.timestampMillis(), bytes, size);
    row.copyValue(bytes, size);
    size += valueSize;
  }

  /** Adds a message in field {@code number}. */
  public void message(int number, MessageLite message) {
    int length = message.getSerializedSize();
    header(number, length, length);
    append(message);
  }

  /** Adds an encoded message in field {@code number}. */
  public void encoded(int number, byte[] message) {
    header(number, message.length, message.length);
    System.arraycopy(message, 0, bytes, size, message.length);
    size += message.length;
  }

  /** Adds what another buffer holds as the message in field {@code number}. */
  public void nested(int number, ReplyBuffer message) {
    nested(number, message, 0);
  }

  /**
   * The same for a message that goes on.
   *
   * @param restBytes of its further fields, which the caller adds next
   */
  public void nested(int number, ReplyBuffer message, int restBytes) {
    header(number, message.size + restBytes, message.size + restBytes);
    System.arraycopy(message.bytes, 0, bytes, size, message.size);
    size += message.size;
  }

  /**
   * Adds in field {@code number} a message that has nothing but a reply, in field {@code inner}.
   */
  public void wrapped(int number, int inner, Reply reply) {
    int length = headerSize(inner, reply.size()) + reply.size();
    header(number, length, length);
    header(inner, reply.size(), reply.size());
    System.arraycopy(reply.bytes(), 0, bytes, size, reply.size());
    size += reply.size();
  }

  /** Adds the fields of a message to those of this one: concatenated messages are merged. */
  public void append(MessageLite message) {
    int length = message.getSerializedSize();
    ensure(length);
    CodedOutputStream out = CodedOutputStream.newInstance(bytes, size, length);
    try {
      message.writeTo(out);
    } catch (IOException e) {
      throw new AssertionError("writing to memory failed", e);
    }
    out.checkNoSpaceLeft();
    size += length;
  }

  public Reply toReply() {
    return new Reply(bytes, size);
  }

  private static int rowFieldsSize(RowCursor row) {
    return WireEntry.headSize(row.sequenceId(), row.timestampMillis());
  }

  private void header(int number, int length, int room) {
    ensure(FIELD_HEADER_BYTES_MAX + room);
    tag(number, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    varint(length);
  }

  private static int headerSize(int number, int length) {
    return CodedOutputStream.computeTagSize(number)
        + CodedOutputStream.computeUInt32SizeNoTag(length);
  }

  private void tag(int number, int wireType) {
    varint(number << 3 | wireType);
  }

  /** There is room. By hand, for a page has two of them for each entry. */
  private void varint(long value) {
    long rest = value;
    while ((rest & ~0x7FL) != 0) {
      bytes[size++] = (byte) (rest | 0x80);
      rest >>>= 7;
    }
    bytes[size++] = (byte) rest;
  }

  private void ensure(int more) {
    int needed = Math.addExact(size, more);
    if (needed > bytes.length) {
      int spare = bytes.length < SMALL_BYTES_MAX ? bytes.length : bytes.length / 2;
      grow(Math.max(INITIAL_BYTES, Math.max(needed, bytes.length + spare)));
    }
  }

  private void grow(int length) {
    context.reserve(length - bytes.length);
    bytes = Arrays.copyOf(bytes, length);
  }
}
