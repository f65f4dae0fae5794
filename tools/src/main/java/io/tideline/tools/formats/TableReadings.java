package io.tideline.tools.formats;

import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.TextWidth;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.formats.TableRows.Row;
import io.tideline.tools.formats.TableRows.SyntaxException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads a table of unknown dialect in every dialect. It is taken only if all readings that parse
 * agree. If each has rows that do not fit the header, those with the fewest must agree.
 */
record TableReadings(ExportFile file, TableHeader header, TableColumns columns) {
  private static final int SHOWN_WIDTH_MAX = 40;
  private static final int SHOWN_BEFORE_DIFFERENCE = 15;

  /**
   * @param misfits rows that have another number of values than the header
   */
  private record Reading(
      TableDialect dialect,
      long rows,
      long misfits,
      boolean dependsOnDialect,
      boolean hasUnescaped,
      boolean hasBareBackslash) {}

  /**
   * Any of the dialects that agree.
   *
   * @throws ToolException naming {@code --dialect}, if two readings differ
   * @throws SyntaxException if none parses
   */
  TableDialect agreed() throws IOException, SyntaxException {
    Reading csv;
    try {
      csv = read(TableDialect.CSV, Long.MAX_VALUE);
    } catch (SyntaxException notCsv) {
      // A reading with misfits could be that of a CSV file that was cut off within quotes.
      List<TableDialect> others = bestFitting(null);
      if (others.isEmpty()) {
        throw notCsv;
      }
      return agreedAmong(others);
    }
    return csv.dependsOnDialect() ? agreedAmong(bestFitting(csv)) : TableDialect.CSV;
  }

  private List<TableDialect> bestFitting(@Nullable Reading csv) throws IOException {
    List<TableDialect> best = new ArrayList<>(csv == null ? List.of() : List.of(csv.dialect()));
    long misfits = csv == null ? 0 : csv.misfits();
    for (TableDialect dialect : TableDialect.values()) {
      if (dialect == TableDialect.CSV || !header.allows(dialect)) {
        continue;
      }
      Reading reading;
      try {
        reading = read(dialect, misfits);
      } catch (SyntaxException ruledOut) {
        continue;
      }
      if (reading.misfits() <= misfits && rivals(reading, csv)) {
        if (reading.misfits() < misfits) {
          best.clear();
          misfits = reading.misfits();
        }
        best.add(dialect);
      }
    }
    return best;
  }

  /**
   * Between commas or semicolons, quotes alone raise no question: RFC 4180 says what they mean. It
   * takes an escape, or whole rows within quotes.
   */
  private boolean rivals(Reading other, @Nullable Reading csv) {
    // RFC 4180 has doubled apostrophes as text too often to ask about them.
    if (other.dialect() == TableDialect.CSV_APOSTROPHE) {
      return other.hasUnescaped() && (csv == null || other.misfits() < csv.misfits());
    }
    // ENCLOSED BY puts every text in quotes.
    if (other.dialect() == TableDialect.MYSQL_QUOTED
        && other.hasBareBackslash()
        && csv != null
        && csv.misfits() == 0) {
      return false;
    }
    return (header.separator() != ',' && header.separator() != ';')
        || other.hasUnescaped()
        || (csv != null && other.rows() > csv.rows());
  }

  /** Ends early above {@code misfitsMax}. */
  private Reading read(TableDialect dialect, long misfitsMax) throws IOException, SyntaxException {
    long count = 0;
    long misfits = 0;
    try (TableRows rows = new TableRows(file.open(), header, dialect)) {
      for (Row row = rows.next(); row != null && misfits <= misfitsMax; row = rows.next()) {
        count++;
        misfits += header.fits(row.cells()) ? 0 : 1;
      }
      return new Reading(
          dialect,
          count,
          misfits,
          rows.dependsOnDialect(),
          rows.hasUnescaped(),
          rows.hasBareBackslash());
    }
  }

  private TableDialect agreedAmong(List<TableDialect> fitting) throws IOException, SyntaxException {
    for (TableDialect other : fitting.subList(1, fitting.size())) {
      String difference = difference(fitting.getFirst(), other);
      if (difference != null) {
        throw new ToolException(
            ExitCode.USAGE,
            difference,
            fitting.stream()
                .map(TableDialect::advice)
                .collect(
                    Collectors.joining(
                        " or ", "Say what wrote the file: ", ". Nothing was written.")));
      }
    }
    return fitting.getFirst();
  }

  private @Nullable String difference(TableDialect one, TableDialect other)
      throws IOException, SyntaxException {
    Row none = new Row(Long.MAX_VALUE, List.of(), true);
    try (TableRows ones = new TableRows(file.open(), header, one);
        TableRows others = new TableRows(file.open(), header, other)) {
      while (true) {
        Row left = Objects.requireNonNullElse(ones.next(), none);
        Row right = Objects.requireNonNullElse(others.next(), none);
        if (left.equals(none) && right.equals(none)) {
          return null;
        }
        for (int i = 0; i < header.names().size(); i++) {
          String a = columns.cell(left, i);
          String b = columns.cell(right, i);
          if (!a.equals(b)) {
            int at = Arrays.mismatch(a.toCharArray(), b.toCharArray());
            return "%s: '%s' is '%s' with --dialect %s, and '%s' with --dialect %s"
                .formatted(
                    file.place(Math.min(left.line(), right.line())),
                    header.names().get(i),
                    around(a, at),
                    one,
                    around(b, at),
                    other);
          }
        }
      }
    }
  }

  /** Control characters get names, because backslashes are what is in question. */
  private static String around(String value, int index) {
    int skipped = Math.max(0, value.codePointCount(0, index) - SHOWN_BEFORE_DIFFERENCE);
    String rest = (skipped > 0 ? "…" : "") + value.substring(value.offsetByCodePoints(0, skipped));
    return TextWidth.start(
        rest.replace("\t", "<TAB>").replace("\n", "<LF>").replace("\r", "<CR>"), SHOWN_WIDTH_MAX);
  }
}
