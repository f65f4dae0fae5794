package io.tideline.server.tablestore.filter;

import com.google.protobuf.ByteString;
import io.tideline.server.tablestore.wire.Cell;
import io.tideline.server.tablestore.wire.OtsException;
import io.tideline.server.tablestore.wire.Row;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.LongConsumer;

/** Says which rows pass, or which of their columns. It is immutable. */
public final class RowFilter {

  /** Lets everything pass. */
  public static final RowFilter NONE =
      new RowFilter((_, _) -> true, 0, Integer.MAX_VALUE, Set.of(), 0);

  private final BiPredicate<Row, LongConsumer> predicate;
  private final int columnOffset;
  private final int columnLimit;
  private final Set<String> columns;
  private final long heapBytes;

  RowFilter(
      BiPredicate<Row, LongConsumer> predicate,
      int columnOffset,
      int columnLimit,
      Set<String> columns,
      long heapBytes) {
    this.columns = Set.copyOf(columns);
    this.heapBytes = heapBytes;
    this.predicate = predicate;
    this.columnOffset = columnOffset;
    this.columnLimit = columnLimit;
  }

  /**
   * Reads the filter of a read.
   *
   * @throws OtsException if it is damaged or over a limit
   */
  public static RowFilter parse(ByteString columnFilter) {
    return new FilterParser().filter(columnFilter);
  }

  /**
   * Reads the column condition of a write, which cannot be a column pagination.
   *
   * @throws OtsException if it is damaged or over a limit
   */
  public static RowFilter parseCondition(ByteString columnFilter) {
    return new FilterParser().condition(columnFilter);
  }

  /**
   * A filter sees key columns too. For a row that is absent, pass one without any cell.
   *
   * @param work told of what regular expressions cost, in bytes; may wait, and may throw to end it
   */
  public boolean matches(Row row, LongConsumer work) {
    return predicate.test(row, work);
  }

  /** The names of those that it compares. */
  public Set<String> columns() {
    return columns;
  }

  /** About the memory that it takes beside its constants. */
  public long heapBytes() {
    return heapBytes;
  }

  /** What a column pagination leaves of columns that are in the order of their names. */
  public List<Cell> paginate(List<Cell> columns) {
    int from = Math.min(columnOffset, columns.size());
    return columns.subList(from, from + Math.min(columnLimit, columns.size() - from));
  }
}
