package io.tideline.server.service.write;

import static io.tideline.server.service.write.PlainWire.require;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.StringList;
import io.tideline.proto.v1.Value;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.read.StoredEntry;
import io.tideline.server.service.validate.MessageValidator;
import io.tideline.server.service.write.PlainWire.NotPlain;
import java.io.IOException;
import java.util.Arrays;

/**
 * Makes what {@link StoredEntry#ofMessage} would of a plain message that {@link MessageValidator}
 * would accept: its fields are copied as they are, in the order of their names.
 *
 * <p>Not plain are also: a geo point, JSON, a name that occurs twice, more than {@link #FIELDS_MAX}
 * fields, and a name with a character beyond U+FFFF, for stored names have the order of Java's
 * strings, which is that of their bytes only without such characters.
 *
 * <p>Threading: confined to one thread.
 */
final class PlainMessages {

  /** Fields are sorted by insertion, which is quick for few. */
  static final int FIELDS_MAX = 64;

  // A map is a repeated message of these two.
  private static final int NAME = 1;
  private static final int VALUE = 2;

  /** The first byte of a character of four bytes has these bits. */
  private static final int FOUR_BYTES = 0xf0;

  /** A stored entry of a message up to the message's length: its kind, and the message's tag. */
  private static final byte[] ENTRY_START = entryStart();

  /** Where a field is in the request, with its tag, and where its name is. */
  private record Field(int start, int end, int nameStart, int nameEnd) {}

  private final PlainWire in;
  private final int bytesMax;
  private final Field[] sorted = new Field[FIELDS_MAX];

  /**
   * @param bytesMax as {@code MessageValidator.bytesMax}
   */
  PlainMessages(PlainWire in, int bytesMax) {
    this.in = in;
    this.bytesMax = bytesMax;
  }

  private static byte[] entryStart() {
    byte[] empty = StoredEntry.ofMessage(Message.getDefaultInstance());
    return Arrays.copyOf(empty, empty.length - 1);
  }

  /** The row value of the message that is next, behind its tag. */
  byte[] read() throws NotPlain {
    int lengthStart = in.position();
    int outer = in.enter();
    int start = in.position();
    int count = 0;
    while (in.takesBytes(Message.FIELDS_FIELD_NUMBER)) {
      require(count < FIELDS_MAX);
      insert(field(), count++);
    }
    in.leave(outer);
    require(count > 0 && in.position() - start <= bytesMax);

    byte[] value = Arrays.copyOf(ENTRY_START, ENTRY_START.length + in.position() - lengthStart);
    int size = copy(lengthStart, start, value, ENTRY_START.length);
    for (int i = 0; i < count; i++) {
      size = copy(sorted[i].start(), sorted[i].end(), value, size);
    }
    return value;
  }

  /** A row value of {@link #read} with one more field. */
  static byte[] withField(byte[] row, String name, Value value, int bytesMax) throws NotPlain {
    int fieldSize =
        CodedOutputStream.computeStringSize(NAME, name)
            + CodedOutputStream.computeMessageSize(VALUE, value);
    try {
      int oldSize =
          CodedInputStream.newInstance(row, ENTRY_START.length, row.length - ENTRY_START.length)
              .readRawVarint32();
      int size = oldSize + 1 + CodedOutputStream.computeUInt32SizeNoTag(fieldSize) + fieldSize;
      byte[] message = new byte[CodedOutputStream.computeUInt32SizeNoTag(size) + size];
      CodedOutputStream out = CodedOutputStream.newInstance(message);
      out.writeUInt32NoTag(size);
      out.writeRawBytes(row, row.length - oldSize, oldSize);
      out.writeTag(Message.FIELDS_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
      out.writeUInt32NoTag(fieldSize);
      out.writeString(NAME, name);
      out.writeMessage(VALUE, value);
      return new PlainMessages(new PlainWire(message), bytesMax).read();
    } catch (IOException e) {
      throw new AssertionError("a row value cannot be copied", e);
    }
  }

  private int copy(int start, int end, byte[] value, int size) {
    System.arraycopy(in.bytes, start, value, size, end - start);
    return size + end - start;
  }

  private Field field() throws NotPlain {
    int start = in.position() - 1;
    int outer = in.enter();
    require(in.takesBytes(NAME));
    int nameStart = in.skipText();
    int nameEnd = in.position();
    require(nameEnd > nameStart && nameEnd - nameStart <= Limits.FIELD_NAME_BYTES_MAX);
    for (int i = nameStart; i < nameEnd; i++) {
      require((in.bytes[i] & FOUR_BYTES) != FOUR_BYTES);
    }
    require(in.takesBytes(VALUE));
    value();
    in.leave(outer);
    return new Field(start, in.position(), nameStart, nameEnd);
  }

  private void value() throws NotPlain {
    int outer = in.enter();
    if (in.takesBytes(Value.STRING_VALUE_FIELD_NUMBER)) {
      var _ = in.skipText();
    } else if (in.takesBytes(Value.BYTES_VALUE_FIELD_NUMBER)) {
      var _ = in.skipBytes();
    } else if (in.takesNumber(Value.INT64_VALUE_FIELD_NUMBER)) {
      var _ = in.number();
    } else if (in.takesNumber(Value.BOOL_VALUE_FIELD_NUMBER)) {
      long truth = in.number();
      require(truth == 0 || truth == 1);
    } else if (in.takesDouble(Value.DOUBLE_VALUE_FIELD_NUMBER)) {
      require(Double.isFinite(in.doubleValue()));
    } else {
      require(in.takesBytes(Value.STRING_LIST_VALUE_FIELD_NUMBER));
      int value = in.enter();
      while (in.takesBytes(StringList.VALUES_FIELD_NUMBER)) {
        var _ = in.skipText();
      }
      in.leave(value);
    }
    in.leave(outer);
  }

  /** Among the first {@code count} of {@link #sorted}. */
  private void insert(Field field, int count) throws NotPlain {
    int place = count;
    for (; place > 0; place--) {
      Field before = sorted[place - 1];
      int order =
          Arrays.compareUnsigned(
              in.bytes,
              before.nameStart(),
              before.nameEnd(),
              in.bytes,
              field.nameStart(),
              field.nameEnd());
      require(order != 0);
      if (order < 0) {
        break;
      }
      sorted[place] = before;
    }
    sorted[place] = field;
  }
}
