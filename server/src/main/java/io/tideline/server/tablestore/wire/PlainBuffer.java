package io.tideline.server.tablestore.wire;

import com.google.protobuf.ByteString;
import java.util.List;

/**
 * Tablestore's encoding of rows. Numbers are little-endian.
 *
 * <pre>
 * buffer   75 00 00 00  row*
 * row      01 cell*  [02 cell*]  [08]  [0B int32 extension]  09 crc
 * cell     03  04 int32 name  [05 int32 variant]  [06 operation]  [07 int64 time]  0A crc
 * variant  00 int64 | 01 double | 02 bool | 03 int32 text | 07 int32 bytes | 09 | 0A | 0B
 * </pre>
 *
 * <p>Checksums are CRC-8 with the polynomial 07. A cell's covers name, variant, time and operation,
 * in this order. A row's covers those of its cells, and then 1 with a delete marker or else 0.
 */
public final class PlainBuffer {

  static final int HEADER = 0x75;

  static final int KEY = 0x01;
  static final int COLUMNS = 0x02;
  static final int CELL = 0x03;
  static final int NAME = 0x04;
  static final int VALUE = 0x05;
  static final int OPERATION = 0x06;
  static final int TIME = 0x07;
  static final int DELETE_MARKER = 0x08;
  static final int ROW_CRC = 0x09;
  static final int CELL_CRC = 0x0A;
  static final int EXTENSION = 0x0B;

  static final int INT = 0x00;
  static final int REAL = 0x01;
  static final int BOOL = 0x02;
  static final int TEXT = 0x03;
  static final int BLOB = 0x07;
  static final int INF_MIN = 0x09;
  static final int INF_MAX = 0x0A;
  static final int AUTO_INCREMENT = 0x0B;

  static final int DELETE_COLUMN = 0x01;
  static final int DELETE_VERSION = 0x03;
  static final int INCREMENT = 0x04;

  private PlainBuffer() {}

  /**
   * Reads a buffer of exactly one row.
   *
   * @throws OtsException if it is damaged
   */
  public static Row readRow(ByteString buffer) {
    return new PlainBufferReader(buffer).onlyRow();
  }

  /**
   * Reads a variant that stands alone, as in filters and queries.
   *
   * @throws OtsException if it is damaged
   */
  public static Variant readVariant(ByteString variant) {
    return new PlainBufferReader(variant).onlyVariant();
  }

  /** No rows are no bytes, not even a header. */
  public static ByteString write(List<Row> rows) {
    return rows.isEmpty() ? ByteString.EMPTY : new PlainBufferWriter().rows(rows);
  }

  public static ByteString write(Row row) {
    return write(List.of(row));
  }

  public static ByteString writeVariant(Variant variant) {
    return new PlainBufferWriter().onlyVariant(variant);
  }
}
