package io.tideline.tools.formats;

import de.siegmar.fastcsv.reader.CsvParseException;
import de.siegmar.fastcsv.reader.CsvReader;
import de.siegmar.fastcsv.reader.CsvRecord;
import de.siegmar.fastcsv.reader.CsvRecordHandler;
import de.siegmar.fastcsv.reader.FieldMismatchStrategy;
import de.siegmar.fastcsv.reader.FieldModifier;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Iterator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The rows below a table's header. Not thread-safe. */
final class TableRows implements Closeable {
  /** How PostgreSQL and MySQL write null. */
  static final String NULL = "\\N";

  /** The parser needs some quote character, and no text has this one. */
  private static final char NO_QUOTE = '\uFFFF';

  private static final String ESCAPES = "\\tnrbfv0";
  private static final String ESCAPED = "\\\t\n\r\b\f\u000B\0";
  private static final Pattern ESCAPE = Pattern.compile("\\\\(.?)");

  /** How a value holds separators and line breaks. */
  enum Dialect {
    /** As in RFC 4180, and as spreadsheets write TSV. */
    QUOTED,
    /** As PostgreSQL and MySQL write TSV: by backslashes. Quotes are text. */
    ESCAPED,
    /** Not at all. */
    PLAIN;

    /** The one that fits all cells of a file with tabs. */
    static Dialect ofTabs(ExportFile file, TableHeader header) throws IOException {
      boolean hasQuotes = false;
      boolean quotesFit = true;
      boolean escapesFit = true;
      try (BufferedReader lines = TextFiles.open(file)) {
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
          String[] cells = line.split("\t", -1);
          for (String cell : cells) {
            if (cell.startsWith("\"")) {
              hasQuotes = true;
              int end = cell.substring(1).replace("\"\"", "..").indexOf('"') + 2;
              // A shorter line may lie within quotes.
              quotesFit &= cells.length < header.names().size() || end == 1 || end == cell.length();
            }
            if (cell.equals(NULL)) {
              quotesFit = false;
            } else if (cell.contains("\\")) {
              escapesFit &=
                  ESCAPE.matcher(cell).results().allMatch(found -> code(found.group(1)) >= 0);
            }
          }
        }
      }
      if (hasQuotes && quotesFit) {
        return QUOTED;
      }
      return escapesFit ? ESCAPED : PLAIN;
    }
  }

  private final ExportFile file;
  private final CsvReader<CsvRecord> reader;
  private final Iterator<CsvRecord> records;

  private TableRows(ExportFile file, CsvReader<CsvRecord> reader) {
    this.file = file;
    this.reader = reader;
    this.records = reader.iterator();
  }

  static CsvReader.CsvReaderBuilder parser(char separator) {
    return CsvReader.builder()
        .fieldSeparator(separator)
        .trimWhitespacesAroundQuotes(true)
        .allowUnclosedQuote(false)
        .extraFieldStrategy(FieldMismatchStrategy.IGNORE)
        .missingFieldStrategy(FieldMismatchStrategy.IGNORE);
  }

  static TableRows open(ExportFile file, TableHeader header, Dialect dialect) throws IOException {
    FieldModifier values =
        new FieldModifier() {
          @Override
          public String modify(long line, int column, boolean quoted, String cell) {
            String value = header.isPadded() && !quoted ? cell.strip() : cell;
            return dialect == Dialect.ESCAPED ? unescape(value) : value;
          }
        };
    CsvReader<CsvRecord> reader =
        parser(header.separator())
            .quoteCharacter(dialect == Dialect.QUOTED ? '"' : NO_QUOTE)
            .build(CsvRecordHandler.builder().fieldModifier(values).build(), TextFiles.open(file));
    try {
      reader.skipLines(header.line());
    } catch (UncheckedIOException failed) {
      reader.close();
      throw failed.getCause();
    }
    return new TableRows(file, reader);
  }

  private static String unescape(String value) {
    if (value.equals(NULL) || !value.contains("\\")) {
      return value;
    }
    return ESCAPE
        .matcher(value)
        .replaceAll(
            found -> {
              int code = code(found.group(1));
              return Matcher.quoteReplacement(
                  code < 0 ? found.group() : ESCAPED.substring(code, code + 1));
            });
  }

  private static int code(String afterBackslash) {
    return afterBackslash.isEmpty() ? -1 : ESCAPES.indexOf(afterBackslash);
  }

  /** The next row that has any value; null at the end. */
  @Nullable CsvRecord next() throws IOException {
    try {
      while (records.hasNext()) {
        CsvRecord row = records.next();
        if (!row.getFields().stream().allMatch(String::isBlank)) {
          return row;
        }
      }
      return null;
    } catch (UncheckedIOException failed) {
      throw failed.getCause();
    } catch (CsvParseException malformed) {
      // Where the next row begins is unknown, so it cannot be skipped.
      throw new ToolException(
          ExitCode.DATA,
          file.path() + " is cut off or wrongly quoted: " + malformed.getMessage(),
          "Export it again. Within quotes, a quote must be doubled.",
          malformed);
    }
  }

  @Override
  public void close() throws IOException {
    reader.close();
  }
}
