package io.tideline.server.tablestore.write;

import static com.google.protobuf.CodedOutputStream.computeBoolSize;
import static com.google.protobuf.CodedOutputStream.computeBytesSize;
import static com.google.protobuf.CodedOutputStream.computeDoubleSize;
import static com.google.protobuf.CodedOutputStream.computeSInt64Size;
import static com.google.protobuf.CodedOutputStream.computeStringSize;
import static com.google.protobuf.CodedOutputStream.computeUInt32SizeNoTag;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.BatchAppendItem;
import io.tideline.proto.v1.BatchAppendRequest;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Value;
import io.tideline.server.tablestore.table.Columns;
import io.tideline.server.tablestore.wire.Cell;
import io.tideline.server.tablestore.wire.Variant;
import java.io.IOException;
import java.util.List;

/**
 * Encodes rows straight into native requests, with the messages of {@link Columns#toMessage}.
 * Protobuf's maps and strings would cost about as much as the appends do.
 */
final class AppendEncoder {

  // A map is a repeated message of these two.
  private static final int NAME = 1;
  private static final int VALUE = 2;

  private static final List<Cell> NO_COLUMNS =
      List.of(Cell.of(Columns.EMPTY_MARK, Columns.toVariant(Columns.EMPTY_MARK_VALUE)));

  private interface Fields {
    void writeTo(CodedOutputStream out) throws IOException;
  }

  private AppendEncoder() {}

  /** Returns an {@link AppendRequest}. */
  static byte[] single(RowWrite write) {
    String store = write.table().storeName();
    int messageSize = messageSize(write);
    return encode(
        computeStringSize(AppendRequest.STORE_FIELD_NUMBER, store) + itemSize(write, messageSize),
        out -> {
          out.writeString(AppendRequest.STORE_FIELD_NUMBER, store);
          out.writeMessage(AppendRequest.TIMELINE_FIELD_NUMBER, write.key().timeline());
          writeMessage(AppendRequest.MESSAGE_FIELD_NUMBER, write, messageSize, out);
          out.writeString(AppendRequest.MESSAGE_KEY_FIELD_NUMBER, write.id());
        });
  }

  /**
   * Returns a {@link BatchAppendRequest}.
   *
   * @param writes of one table; at least one
   */
  static byte[] batch(List<RowWrite> writes) {
    String store = writes.getFirst().table().storeName();
    int[] messageSizes = new int[writes.size()];
    int size = computeStringSize(BatchAppendRequest.STORE_FIELD_NUMBER, store);
    for (int i = 0; i < messageSizes.length; i++) {
      messageSizes[i] = messageSize(writes.get(i));
      size += nested(itemSize(writes.get(i), messageSizes[i]));
    }
    return encode(
        size,
        out -> {
          out.writeString(BatchAppendRequest.STORE_FIELD_NUMBER, store);
          for (int i = 0; i < messageSizes.length; i++) {
            writeItem(writes.get(i), messageSizes[i], out);
          }
        });
  }

  private static byte[] encode(int size, Fields fields) {
    byte[] bytes = new byte[size];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    try {
      fields.writeTo(out);
    } catch (IOException e) {
      throw new IllegalStateException("a request is larger than its computed size", e);
    }
    out.checkNoSpaceLeft();
    return bytes;
  }

  private static int messageSize(RowWrite write) {
    int size = 0;
    for (Cell column : columns(write)) {
      size += nested(entrySize(column, valueSize(column)));
    }
    return size;
  }

  private static List<Cell> columns(RowWrite write) {
    List<Cell> columns = write.change().content();
    return columns.isEmpty() ? NO_COLUMNS : columns;
  }

  /** Of so many bytes, as a field with a number below 16. */
  private static int nested(int size) {
    return 1 + computeUInt32SizeNoTag(size) + size;
  }

  /** Ids are ASCII. */
  private static int itemSize(RowWrite write, int messageSize) {
    return nested(write.key().timeline().getSerializedSize())
        + nested(messageSize)
        + nested(write.id().length());
  }

  /** The names of columns are ASCII. */
  private static int entrySize(Cell column, int valueSize) {
    return nested(column.name().length()) + nested(valueSize);
  }

  private static int valueSize(Cell column) {
    return switch (column.value()) {
      case Variant.Text(ByteString utf8) -> computeBytesSize(Value.STRING_VALUE_FIELD_NUMBER, utf8);
      case Variant.Int(long number) -> computeSInt64Size(Value.INT64_VALUE_FIELD_NUMBER, number);
      case Variant.Blob(ByteString blob) -> computeBytesSize(Value.BYTES_VALUE_FIELD_NUMBER, blob);
      case Variant.Real(double real) -> computeDoubleSize(Value.DOUBLE_VALUE_FIELD_NUMBER, real);
      case Variant.Bool(boolean flag) -> computeBoolSize(Value.BOOL_VALUE_FIELD_NUMBER, flag);
      case null, default -> throw notRefused(column);
    };
  }

  private static void writeItem(RowWrite write, int messageSize, CodedOutputStream out)
      throws IOException {
    begin(BatchAppendRequest.ITEMS_FIELD_NUMBER, itemSize(write, messageSize), out);
    out.writeMessage(BatchAppendItem.TIMELINE_FIELD_NUMBER, write.key().timeline());
    writeMessage(BatchAppendItem.MESSAGE_FIELD_NUMBER, write, messageSize, out);
    out.writeString(BatchAppendItem.MESSAGE_KEY_FIELD_NUMBER, write.id());
  }

  private static void writeMessage(int field, RowWrite write, int size, CodedOutputStream out)
      throws IOException {
    begin(field, size, out);
    // Of two entries with one name, protobuf takes the later.
    for (Cell column : columns(write)) {
      int valueSize = valueSize(column);
      begin(Message.FIELDS_FIELD_NUMBER, entrySize(column, valueSize), out);
      out.writeString(NAME, column.name());
      begin(VALUE, valueSize, out);
      writeValue(column, out);
    }
  }

  private static void begin(int field, int size, CodedOutputStream out) throws IOException {
    out.writeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    out.writeUInt32NoTag(size);
  }

  private static void writeValue(Cell column, CodedOutputStream out) throws IOException {
    switch (column.value()) {
      case Variant.Text(ByteString utf8) -> out.writeBytes(Value.STRING_VALUE_FIELD_NUMBER, utf8);
      case Variant.Int(long number) -> out.writeSInt64(Value.INT64_VALUE_FIELD_NUMBER, number);
      case Variant.Blob(ByteString blob) -> out.writeBytes(Value.BYTES_VALUE_FIELD_NUMBER, blob);
      case Variant.Real(double real) -> out.writeDouble(Value.DOUBLE_VALUE_FIELD_NUMBER, real);
      case Variant.Bool(boolean flag) -> out.writeBool(Value.BOOL_VALUE_FIELD_NUMBER, flag);
      case null, default -> throw notRefused(column);
    }
  }

  private static IllegalStateException notRefused(Cell column) {
    return new IllegalStateException("the column " + column.name() + " has no value to store");
  }
}
