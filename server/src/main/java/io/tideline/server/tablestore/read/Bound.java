package io.tideline.server.tablestore.read;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.tablestore.table.RowKey;
import io.tideline.server.tablestore.table.Table;
import io.tideline.server.tablestore.wire.Cell;
import io.tideline.server.tablestore.wire.Variant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A place between rows: just before, or just after, all keys that begin with some columns. So
 * {@code ("a", INF_MAX, 7)} is after {@code ("a")}, and {@code ("a", "", 7)} is before it, because
 * no stored key has an empty string.
 */
record Bound(List<IdentifierValue> columns, boolean isAfter) {

  private static final ByteString ZERO_BYTE = ByteString.copyFrom(new byte[1]);

  /**
   * @param isAfter the side of a whole key
   */
  static Bound read(Table table, List<Cell> key, boolean isAfter) {
    RowKey.requireNames(table, key);
    List<IdentifierValue> columns = new ArrayList<>();
    Bound shorter = null;
    for (int i = 0; i < key.size(); i++) {
      Cell cell = key.get(i);
      boolean isMax = cell.value() == Variant.Placeholder.INF_MAX;
      boolean isInfinite = isMax || cell.value() == Variant.Placeholder.INF_MIN;
      if (shorter == null && (isInfinite || isEmpty(cell))) {
        shorter = new Bound(List.copyOf(columns), isMax);
      }
      if (!isInfinite) {
        columns.add(RowKey.field(table.primaryKey().get(i), cell));
      }
    }
    return shorter != null ? shorter : new Bound(columns, isAfter);
  }

  /** Whether it has a string or bytes of no length, which no identifier has. */
  static boolean isEmpty(Cell cell) {
    return (cell.value() instanceof Variant.Text(ByteString utf8) && utf8.isEmpty())
        || (cell.value() instanceof Variant.Blob(ByteString bytes) && bytes.isEmpty());
  }

  /** Whether it lies in a timeline, or at one of its ends. */
  boolean isAt(TimelineId timeline) {
    int count = timeline.getFieldsCount();
    return columns.size() >= count && columns.subList(0, count).equals(timeline.getFieldsList());
  }

  /** This one, or if it lies within a timeline, the given side of that. */
  Bound outside(int identifierFields, boolean after) {
    return columns.size() > identifierFields
        ? new Bound(columns.subList(0, identifierFields), after)
        : this;
  }

  /**
   * The same place as the bound of a listing: the leading fields that it is just before. It has no
   * fields before all keys, and is empty after all.
   */
  Optional<TimelineId> toListingBound() {
    if (!isAfter) {
      return Optional.of(TimelineId.newBuilder().addAllFields(columns).build());
    }
    for (int last = columns.size() - 1; last >= 0; last--) {
      IdentifierValue column = columns.get(last);
      if (column.getInt64Value() != Long.MAX_VALUE) {
        return Optional.of(
            TimelineId.newBuilder()
                .addAllFields(columns.subList(0, last))
                .addFields(successor(column))
                .build());
      }
    }
    return Optional.empty();
  }

  private static IdentifierValue.Builder successor(IdentifierValue value) {
    IdentifierValue.Builder next = IdentifierValue.newBuilder();
    return switch (value.getKindCase()) {
      case INT64_VALUE -> next.setInt64Value(value.getInt64Value() + 1);
      case STRING_VALUE -> next.setStringValue(value.getStringValue() + '\0');
      case BYTES_VALUE -> next.setBytesValue(value.getBytesValue().concat(ZERO_BYTE));
      case KIND_NOT_SET -> throw new IllegalArgumentException("a key column of no kind");
    };
  }
}
