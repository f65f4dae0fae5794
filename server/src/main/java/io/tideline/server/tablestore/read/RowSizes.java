package io.tideline.server.tablestore.read;

import io.tideline.proto.v1.Message;
import io.tideline.server.tablestore.table.RowKey;
import io.tideline.server.tablestore.table.Table;

/** Estimates of what a stored row becomes. */
final class RowSizes {

  /** Tags, lengths, time and checksum of a cell. */
  private static final int CELL_BYTES = 28;

  /** The cells, their PlainBuffer, and the reply that holds it. */
  private static final int COPIES = 3;

  private RowSizes() {}

  /** With all its columns, in a reply. */
  static long wireBytes(Table table, RowKey key, Message content) {
    long bytes = (long) key.timeline().getSerializedSize() + content.getSerializedSize();
    for (var column : table.primaryKey()) {
      bytes += column.getName().length() + CELL_BYTES;
    }
    return bytes + (long) content.getFieldsCount() * CELL_BYTES;
  }

  static long heapBytes(long wireBytes) {
    return COPIES * wireBytes;
  }
}
