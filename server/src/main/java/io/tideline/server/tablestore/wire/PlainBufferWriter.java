package io.tideline.server.tablestore.wire;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;

/** Writes one {@link PlainBuffer}. */
final class PlainBufferWriter {

  /** Enough for the key that answers a write. */
  private static final int FIRST_BYTES = 128;

  private byte[] bytes = new byte[FIRST_BYTES];
  private ByteBuffer out = wrap(bytes);
  private int rowCrc;

  ByteString rows(List<Row> rows) {
    room(Integer.BYTES).putInt(PlainBuffer.HEADER);
    rows.forEach(this::row);
    return written();
  }

  ByteString onlyVariant(Variant variant) {
    variant(variant);
    return written();
  }

  private void row(Row row) {
    rowCrc = 0;
    put(PlainBuffer.KEY);
    row.key().forEach(this::cell);
    if (!row.columns().isEmpty()) {
      put(PlainBuffer.COLUMNS);
      row.columns().forEach(this::cell);
    }
    if (row.hasDeleteMarker()) {
      put(PlainBuffer.DELETE_MARKER);
    }
    put(PlainBuffer.ROW_CRC);
    put(Crc8.add(rowCrc, row.hasDeleteMarker() ? 1 : 0));
  }

  private void cell(Cell cell) {
    byte[] name = cell.name().getBytes(UTF_8);
    put(PlainBuffer.CELL);
    put(PlainBuffer.NAME);
    room(Integer.BYTES + name.length).putInt(name.length).put(name);
    int crc = Crc8.add(0, name, 0, name.length);
    Variant value = cell.value();
    if (value != null) {
      put(PlainBuffer.VALUE);
      int start = room(Integer.BYTES).putInt(0).position();
      variant(value);
      out.putInt(start - Integer.BYTES, out.position() - start);
      crc = Crc8.add(crc, bytes, start, out.position());
    }
    int operation = code(cell.operation());
    if (operation != 0) {
      put(PlainBuffer.OPERATION);
      put(operation);
    }
    if (cell.timeMillis() != Cell.NO_TIME) {
      put(PlainBuffer.TIME);
      room(Long.BYTES).putLong(cell.timeMillis());
      crc = Crc8.add(crc, bytes, out.position() - Long.BYTES, out.position());
    }
    if (operation != 0) {
      crc = Crc8.add(crc, operation);
    }
    put(PlainBuffer.CELL_CRC);
    put(crc);
    rowCrc = Crc8.add(rowCrc, crc);
  }

  /** 0 for the one that is not written. */
  private static int code(Cell.Operation operation) {
    return switch (operation) {
      case PUT -> 0;
      case DELETE_COLUMN -> PlainBuffer.DELETE_COLUMN;
      case DELETE_VERSION -> PlainBuffer.DELETE_VERSION;
      case INCREMENT -> PlainBuffer.INCREMENT;
    };
  }

  private void variant(Variant variant) {
    switch (variant) {
      case Variant.Int(long value) -> typed(PlainBuffer.INT, Long.BYTES).putLong(value);
      case Variant.Real(double value) -> typed(PlainBuffer.REAL, Double.BYTES).putDouble(value);
      case Variant.Bool(boolean value) -> typed(PlainBuffer.BOOL, 1).put((byte) (value ? 1 : 0));
      case Variant.Text(ByteString utf8) -> sized(PlainBuffer.TEXT, utf8);
      case Variant.Blob(ByteString blob) -> sized(PlainBuffer.BLOB, blob);
      case Variant.Placeholder.INF_MIN -> put(PlainBuffer.INF_MIN);
      case Variant.Placeholder.INF_MAX -> put(PlainBuffer.INF_MAX);
      case Variant.Placeholder.AUTO_INCREMENT -> put(PlainBuffer.AUTO_INCREMENT);
    }
  }

  private void sized(int type, ByteString value) {
    value.copyTo(typed(type, Integer.BYTES + value.size()).putInt(value.size()));
  }

  private ByteBuffer typed(int type, int size) {
    put(type);
    return room(size);
  }

  private void put(int value) {
    room(1).put((byte) value);
  }

  private ByteBuffer room(int size) {
    if (out.remaining() < size) {
      bytes = Arrays.copyOf(bytes, Math.max(2 * bytes.length, out.position() + size));
      out = wrap(bytes).position(out.position());
    }
    return out;
  }

  private ByteString written() {
    return UnsafeByteOperations.unsafeWrap(bytes, 0, out.position());
  }

  private static ByteBuffer wrap(byte[] array) {
    return ByteBuffer.wrap(array).order(ByteOrder.LITTLE_ENDIAN);
  }
}
