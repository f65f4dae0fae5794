package io.tideline.server.tablestore.filter;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.tablestore.SingleFilter;
import io.tideline.server.tablestore.wire.Cell;
import io.tideline.server.tablestore.wire.OtsException;
import io.tideline.server.tablestore.wire.PlainBuffer;
import io.tideline.server.tablestore.wire.Row;
import io.tideline.server.tablestore.wire.Variant;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.IntPredicate;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Compares one column with a constant. Values of different types are unequal and unordered. */
final class Comparison implements BiPredicate<Row, LongConsumer> {

  private final String column;
  private final SingleFilter.Comparator comparator;
  private final Variant constant;
  private final boolean passesIfMissing;
  private final @Nullable Extraction extraction;

  Comparison(SingleFilter filter) {
    column = filter.getColumn();
    comparator = filter.getComparator();
    constant = PlainBuffer.readVariant(filter.getValue());
    passesIfMissing = !filter.getFilterIfMissing();
    extraction = filter.hasExtraction() ? new Extraction(filter.getExtraction()) : null;
    if (constant instanceof Variant.Placeholder) {
      throw OtsException.invalid("A filter cannot compare " + column + " with " + constant + ".");
    }
  }

  @Override
  public boolean test(Row row, LongConsumer work) {
    Variant value = find(row.columns());
    if (value == null) {
      value = find(row.key());
    }
    if (value != null && extraction != null) {
      value = extraction.from(value, work);
    }
    return switch (comparator) {
      case EXIST -> value != null;
      case NOT_EXIST -> value == null;
      case NOT_EQUAL -> value == null ? passesIfMissing : !holds(value, order -> order == 0);
      case EQUAL -> holds(value, order -> order == 0);
      case GREATER -> holds(value, order -> order > 0);
      case GREATER_OR_EQUAL -> holds(value, order -> order >= 0);
      case LESS -> holds(value, order -> order < 0);
      case LESS_OR_EQUAL -> holds(value, order -> order <= 0);
    };
  }

  private @Nullable Variant find(List<Cell> cells) {
    for (Cell cell : cells) {
      if (cell.name().equals(column)) {
        return cell.value();
      }
    }
    return null;
  }

  private boolean holds(@Nullable Variant value, IntPredicate order) {
    return switch (value) {
      case null -> passesIfMissing;
      case Variant.Int(long a) when constant instanceof Variant.Int(long b) ->
          order.test(Long.compare(a, b));
      // Adding zero makes -0.0 equal to 0.0.
      case Variant.Real(double a) when constant instanceof Variant.Real(double b) ->
          !Double.isNaN(a) && !Double.isNaN(b) && order.test(Double.compare(a + 0.0, b + 0.0));
      case Variant.Bool(boolean a) when constant instanceof Variant.Bool(boolean b) ->
          order.test(Boolean.compare(a, b));
      case Variant.Text(ByteString a) when constant instanceof Variant.Text(ByteString b) ->
          order.test(ByteString.unsignedLexicographicalComparator().compare(a, b));
      case Variant.Blob(ByteString a) when constant instanceof Variant.Blob(ByteString b) ->
          order.test(ByteString.unsignedLexicographicalComparator().compare(a, b));
      default -> false;
    };
  }
}
