package io.tideline.server.tablestore.filter;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.tideline.proto.internal.tablestore.ColumnFilter;
import io.tideline.proto.internal.tablestore.CompositeFilter;
import io.tideline.proto.internal.tablestore.PaginationFilter;
import io.tideline.proto.internal.tablestore.SingleFilter;
import io.tideline.server.tablestore.call.Protos;
import io.tideline.server.tablestore.wire.OtsException;
import io.tideline.server.tablestore.wire.Row;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.LongConsumer;

/** Reads one filter, within the limits of its size. */
final class FilterParser {

  /** Tablestore's own limit. */
  private static final int COMPARISONS_MAX = 32;

  /** Enough for a chain of all comparisons, with a NOT at each link. */
  private static final int DEPTH_MAX = 2 * COMPARISONS_MAX;

  /** Each level of a filter is a copy of the bytes below it, so this bounds memory. */
  private static final int NESTED_BYTES_MAX = 16 << 20;

  /** Of all levels; two bytes can become an object. The most comparisons need a thousand. */
  private static final int FIELDS_MAX = 4_096;

  private static final int COMPARISON_HEAP_BYTES = 256;

  /** The largest program, with its matcher. */
  private static final int REGEX_HEAP_BYTES = 128 << 10;

  private final Set<String> columns = new HashSet<>();
  private long heapBytes;
  private int comparisons;
  private int fields;
  private long nestedBytes;

  RowFilter filter(ByteString bytes) {
    ColumnFilter filter = decode(ColumnFilter.getDefaultInstance(), bytes);
    if (filter.getType() != ColumnFilter.Type.PAGINATION) {
      return ofRows(filter);
    }
    PaginationFilter page = decode(PaginationFilter.getDefaultInstance(), filter.getBody());
    if (page.getOffset() < 0 || page.getLimit() <= 0) {
      throw OtsException.invalid(
          "A column pagination needs an offset of 0 or more and a limit of 1 or more, not %d and %d."
              .formatted(page.getOffset(), page.getLimit()));
    }
    return new RowFilter((_, _) -> true, page.getOffset(), page.getLimit(), Set.of(), 0);
  }

  RowFilter condition(ByteString bytes) {
    return ofRows(decode(ColumnFilter.getDefaultInstance(), bytes));
  }

  private RowFilter ofRows(ColumnFilter filter) {
    BiPredicate<Row, LongConsumer> predicate = predicate(filter, 1);
    return new RowFilter(predicate, 0, Integer.MAX_VALUE, columns, heapBytes);
  }

  private BiPredicate<Row, LongConsumer> predicate(ColumnFilter filter, int depth) {
    if (depth > DEPTH_MAX) {
      throw OtsException.invalid("The filter is nested more than " + DEPTH_MAX + " deep.");
    }
    return switch (filter.getType()) {
      case SINGLE -> {
        if (++comparisons > COMPARISONS_MAX) {
          throw tooManyConditions();
        }
        SingleFilter single = decode(SingleFilter.getDefaultInstance(), filter.getBody());
        columns.add(single.getColumn());
        heapBytes += COMPARISON_HEAP_BYTES + (single.hasExtraction() ? REGEX_HEAP_BYTES : 0);
        yield new Comparison(single);
      }
      case COMPOSITE ->
          composite(decode(CompositeFilter.getDefaultInstance(), filter.getBody()), depth);
      case PAGINATION ->
          throw OtsException.invalid(
              "A column pagination cannot be a condition or part of another filter.");
    };
  }

  private BiPredicate<Row, LongConsumer> composite(CompositeFilter filter, int depth) {
    boolean isNot = filter.getOperator() == CompositeFilter.Operator.NOT;
    int count = filter.getFiltersCount();
    if (isNot ? count != 1 : count < 2) {
      throw OtsException.invalid(
          "The operator %s needs %s, not %d."
              .formatted(filter.getOperator(), isNot ? "1 filter" : "2 filters or more", count));
    }
    List<BiPredicate<Row, LongConsumer>> operands = new ArrayList<>();
    for (ColumnFilter operand : filter.getFiltersList()) {
      operands.add(predicate(operand, depth + 1));
    }
    return switch (filter.getOperator()) {
      case NOT -> operands.getFirst().negate();
      case AND -> operands.stream().reduce(BiPredicate::and).orElseThrow();
      case OR -> operands.stream().reduce(BiPredicate::or).orElseThrow();
    };
  }

  private static OtsException tooManyConditions() {
    return OtsException.invalid("The filter has more than " + COMPARISONS_MAX + " conditions.");
  }

  @SuppressWarnings("unchecked") // A message's parser gives its own type.
  private <M extends Message> M decode(M prototype, ByteString bytes) {
    nestedBytes += bytes.size();
    if (nestedBytes > NESTED_BYTES_MAX) {
      throw OtsException.invalid(
          "The levels of the filter have more than " + NESTED_BYTES_MAX + " bytes together.");
    }
    try {
      fields += Protos.countFields(prototype.getDescriptorForType(), bytes);
      if (fields > FIELDS_MAX) {
        throw tooManyConditions();
      }
      return (M) prototype.getParserForType().parseFrom(bytes);
    } catch (IOException e) {
      throw OtsException.invalid("The filter cannot be read: " + e.getMessage());
    }
  }
}
