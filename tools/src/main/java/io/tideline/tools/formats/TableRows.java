package io.tideline.tools.formats;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Splits the text below a table's header into rows, in one {@link TableDialect}. It refuses escapes
 * that the dialect's writers never write, which lets {@link TableReadings} rule dialects out.
 *
 * <p>Commons CSV cannot read the databases' dialects: it knows neither {@code \0} nor {@code \v},
 * takes the text {@code \\N} for null, ends a row at a bare CR, and has no limit for a row.
 *
 * <p>Memory is bounded by the limits of a row. Not thread-safe.
 */
final class TableRows implements Closeable {
  /** Of all values, decoded. No node takes a message of this size. */
  static final int ROW_BYTES_MAX = 8 << 20;

  /** The width of an Excel sheet. */
  static final int CELLS_MAX = 16_384;

  private static final int END = -1;

  /**
   * @param line where it begins
   * @param cells empty where the dialect has a null
   * @param isUtf8 if not, the cells cannot be used
   */
  record Row(long line, List<String> cells, boolean isUtf8) {
    String cell(int index) {
      return index < cells.size() ? cells.get(index) : "";
    }
  }

  /** A row is too long, or not in the dialect. Its end is unknown, so it cannot be skipped. */
  static final class SyntaxException extends Exception {
    private static final long serialVersionUID = 1;
    private final long line;

    private SyntaxException(long line, String reason) {
      super(reason);
      this.line = line;
    }

    ToolException refusal(ExportFile file) {
      return new ToolException(
          ExitCode.DATA,
          file.place(line) + ": " + getMessage(),
          "Correct the row, or name the file's --dialect: one of "
              + List.of(TableDialect.values())
              + ".",
          this);
    }
  }

  private final InputStream in;
  private final TableHeader header;
  private final TableDialect dialect;
  private final char separator;
  private final byte[] buffer = new byte[8192];
  private int position;
  private int limit;
  private long line = 1;
  private boolean dependsOnDialect;
  private boolean hasUnescaped;
  private boolean hasBareBackslash;

  private long rowLine;
  private long rowBytes;
  private boolean isUtf8;
  private byte[] cell = new byte[256];
  private int cellSize;

  /**
   * @param in UTF-8, from the file's first line on
   */
  TableRows(InputStream in, TableHeader header, TableDialect dialect) {
    this.in = in;
    this.header = header;
    this.dialect = dialect;
    this.separator = header.separator();
  }

  /** The cells of a text's first row; none if it is not in the dialect. */
  static List<String> first(String text, char separator, String lineEnd, TableDialect dialect) {
    TableHeader none = new TableHeader(0, separator, lineEnd, List.of(), false, false);
    try (TableRows rows =
        new TableRows(new ByteArrayInputStream(text.getBytes(UTF_8)), none, dialect)) {
      return rows.row().cells();
    } catch (SyntaxException notInThisDialect) {
      return List.of();
    } catch (IOException notFromAnArray) {
      throw new UncheckedIOException(notFromAnArray);
    }
  }

  /** The next row that has any value; null at the end. */
  @Nullable Row next() throws IOException, SyntaxException {
    while (line <= header.line() && peek(0) != END) {
      take();
    }
    while (peek(0) != END) {
      Row row = row();
      if (!row.cells().stream().allMatch(String::isBlank)) {
        return row;
      }
    }
    return null;
  }

  /** If not, all dialects read the rows so far alike. */
  boolean dependsOnDialect() {
    return dependsOnDialect;
  }

  /** Whether an escape was read so far. */
  boolean hasUnescaped() {
    return hasUnescaped;
  }

  /** Whether a value without quotes has had a backslash so far, other than that of a null. */
  boolean hasBareBackslash() {
    return hasBareBackslash;
  }

  private Row row() throws IOException, SyntaxException {
    rowLine = line;
    rowBytes = 0;
    isUtf8 = true;
    // pg_dump ends a table's rows with this line.
    if (dialect == TableDialect.POSTGRES && peek(0) == '\\' && peek(1) == '.' && endsRow(2)) {
      position += 2;
    }
    List<String> cells = new ArrayList<>();
    int last;
    do {
      if (cells.size() == CELLS_MAX) {
        throw new SyntaxException(rowLine, "it has more than " + CELLS_MAX + " values");
      }
      cells.add(value());
      dependsOnDialect |= endsRow(0) && !endsAsTheHeader(0);
      last = take();
    } while (last == separator);
    if (last == '\r' && peek(0) == '\n') {
      take();
    }
    return new Row(rowLine, cells, isUtf8);
  }

  private String value() throws IOException, SyntaxException {
    cellSize = 0;
    if (dialect.hasEscapes() && peek(0) == '\\' && peek(1) == 'N' && endsValue(2)) {
      hasUnescaped = true;
      position += 2;
      return "";
    }
    while (isAtPadding()) {
      append(take());
    }
    dependsOnDialect |= peek(0) == '"';
    if (dialect.hasQuotes() && peek(0) == '"') {
      return quoted();
    }
    while (!endsValue(0)) {
      hasBareBackslash |= peek(0) == '\\';
      append(unescaped(take()));
      appendOrdinaryBytes();
    }
    return header.isPadded() ? decoded().strip() : decoded();
  }

  private String quoted() throws IOException, SyntaxException {
    cellSize = 0;
    take();
    while (peek(0) != '"' || (dialect == TableDialect.CSV && peek(1) == '"')) {
      int next = take();
      if (next == END) {
        throw wronglyQuoted("a quote is never closed");
      }
      append(next == '"' ? take() : withinQuotes(next));
      appendOrdinaryBytes();
    }
    do {
      take();
    } while (isAtPadding());
    if (!endsValue(0)) {
      throw wronglyQuoted("text follows the closing quote in line " + line);
    }
    return decoded();
  }

  private int withinQuotes(int taken) throws IOException, SyntaxException {
    if (taken != '\'' || dialect != TableDialect.CSV_APOSTROPHE) {
      return unescaped(taken);
    }
    if (peek(0) != '"' && peek(0) != '\'') {
      throw wronglyQuoted("an apostrophe in line " + line + " escapes nothing");
    }
    hasUnescaped = true;
    return take();
  }

  private SyntaxException wronglyQuoted(String reason) {
    return new SyntaxException(
        rowLine, "the row is cut off or wrongly quoted for the dialect " + dialect + ": " + reason);
  }

  private int unescaped(int taken) throws IOException, SyntaxException {
    dependsOnDialect |= taken == '\\';
    if (taken != '\\' || !dialect.hasEscapes()) {
      return taken;
    }
    int code = take();
    int meaning = dialect.unescape(code, separator);
    if (meaning < 0) {
      throw new SyntaxException(
          rowLine,
          "it has %s, which the dialect %s never writes"
              .formatted(
                  code > ' ' && code <= '~' ? "\\" + (char) code : "a lone backslash", dialect));
    }
    hasUnescaped = true;
    return meaning;
  }

  private boolean isAtPadding() throws IOException {
    return peek(0) == ' ' || (peek(0) == '\t' && separator != '\t');
  }

  private boolean endsValue(int ahead) throws IOException {
    return peek(ahead) == separator || endsRow(ahead);
  }

  private boolean endsRow(int ahead) throws IOException {
    int next = peek(ahead);
    return (next == '\n' || next == '\r' || next == END)
        && (!dialect.hasBareLineBreaks() || endsAsTheHeader(ahead));
  }

  private boolean endsAsTheHeader(int ahead) throws IOException {
    String end = header.lineEnd();
    return peek(ahead) == END
        || (peek(ahead) == end.charAt(0) && (end.length() == 1 || peek(ahead + 1) == '\n'));
  }

  /** The fast path: takes the buffered bytes that are text in every dialect. */
  private void appendOrdinaryBytes() throws SyntaxException {
    int end = position;
    for (; end < limit; end++) {
      byte next = buffer[end];
      if (next == separator
          || next == '"'
          || next == '\''
          || next == '\\'
          || next == '\n'
          || next == '\r') {
        break;
      }
    }
    reserve(end - position);
    System.arraycopy(buffer, position, cell, cellSize, end - position);
    cellSize += end - position;
    position = end;
  }

  private void append(int value) throws SyntaxException {
    reserve(1);
    cell[cellSize++] = (byte) value;
  }

  private void reserve(int size) throws SyntaxException {
    rowBytes += size;
    if (rowBytes > ROW_BYTES_MAX) {
      throw new SyntaxException(
          rowLine,
          "it is longer than "
              + ROW_BYTES_MAX
              + " bytes"
              + (line > rowLine ? ", or a quote is never closed" : ""));
    }
    if (cellSize + size > cell.length) {
      cell = Arrays.copyOf(cell, Math.min(ROW_BYTES_MAX, 2 * (cellSize + size)));
    }
  }

  private String decoded() {
    String value = new String(cell, 0, cellSize, UTF_8);
    if (value.indexOf('\uFFFD') >= 0
        && !Arrays.equals(value.getBytes(UTF_8), Arrays.copyOf(cell, cellSize))) {
      isUtf8 = false;
    }
    return value;
  }

  private int take() throws IOException {
    int next = peek(0);
    if (next != END) {
      position++;
    }
    if (next == '\n'
        || (next == '\r'
            && peek(0) != '\n'
            && (line <= header.line() || header.lineEnd().equals("\r")))) {
      line++;
    }
    return next;
  }

  private int peek(int ahead) throws IOException {
    if (position + ahead >= limit) {
      int kept = limit - position;
      System.arraycopy(buffer, position, buffer, 0, kept);
      position = 0;
      limit = kept + in.readNBytes(buffer, kept, buffer.length - kept);
    }
    return position + ahead < limit ? buffer[position + ahead] & 0xFF : END;
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}
