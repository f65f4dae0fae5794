package io.tideline.tools.formats;

import de.siegmar.fastcsv.reader.CsvParseException;
import de.siegmar.fastcsv.reader.CsvRecord;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The line of a table that names its columns. Titles and comments may precede it.
 *
 * @param line counts from 1
 * @param names without blanks around them; some may be empty
 * @param isPadded whether a blank follows each separator, and so is no part of a value
 */
record TableHeader(int line, char separator, List<String> names, boolean isPadded) {
  static final int LINE_MAX = 20;

  /** A sender, a time and a text. */
  private static final int COLUMNS_MIN = 3;

  private static final String SEPARATORS = ",;\t|";
  private static final Pattern NAME = Pattern.compile("[\\p{L}_][^\"{}\\t]{0,63}");

  /**
   * The first of the lines that name most of a message's fields, or else most columns.
   *
   * @param head the beginning of the file
   * @param given names of columns, by field
   */
  static Optional<TableHeader> find(String head, Map<String, String> given) {
    List<String> lines = head.lines().limit(LINE_MAX).toList();
    TableHeader best = null;
    for (int i = 0; i < lines.size(); i++) {
      for (int s = 0; s < SEPARATORS.length(); s++) {
        TableHeader header = of(i + 1, lines.get(i), SEPARATORS.charAt(s));
        if (header.names().size() >= COLUMNS_MIN
            && header.named() >= COLUMNS_MIN - 1
            && (best == null || header.isBetterThan(best, given))) {
          best = header;
        }
      }
    }
    return Optional.ofNullable(best);
  }

  private static TableHeader of(int number, String line, char separator) {
    List<String> cells;
    try {
      cells =
          TableRows.parser(separator).ofCsvRecord(line).stream()
              .findFirst()
              .map(CsvRecord::getFields)
              .orElse(List.of());
    } catch (CsvParseException notWithThisSeparator) {
      cells = List.of();
    }
    return new TableHeader(
        number,
        separator,
        cells.stream().map(String::strip).toList(),
        line.contains(separator + " "));
  }

  private boolean isBetterThan(TableHeader other, Map<String, String> given) {
    int more = fields(given) - other.fields(given);
    return more > 0 || (more == 0 && named() > other.named());
  }

  /** One such word may be a value, such as the role "user". */
  private int fields(Map<String, String> given) {
    int fields = TableColumns.countKnown(names, given);
    return fields > 1 ? fields : 0;
  }

  private long named() {
    return names.stream().filter(name -> NAME.matcher(name).matches()).count();
  }

  /** Whether it is a header by its words or by the line below it, and not prose with commas. */
  boolean isConvincing(String head) {
    return fields(Map.of()) > 0
        || head.lines()
            .skip(line)
            .limit(LINE_MAX)
            .map(below -> of(0, below, separator).names())
            .anyMatch(
                cells ->
                    cells.size() == names.size()
                        && cells.stream().anyMatch(cell -> cell.matches("\\d.{7,}")));
  }
}
