package io.tideline.tools.chat;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.tideline.tools.cli.BoundedLines;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.util.Arrays;
import org.apache.commons.io.input.BoundedInputStream;
import org.apache.commons.io.input.CloseShieldInputStream;
import org.apache.commons.io.input.TeeInputStream;
import org.jspecify.annotations.Nullable;

/** Cuts UTF-8 text into the records of a log, in bounded memory. Not thread-safe. */
public sealed interface RecordSplitter permits RecordSplitter.Lines, JsonElements {
  /**
   * A bound on memory only, above the line of any message: a node takes at most 3 MiB, and JSON
   * writes a byte as at most six.
   */
  int RECORD_BYTES_MAX = 19 << 20;

  /**
   * The first lines tell the layout: JSON Lines, or an array or a series of indented objects.
   *
   * @param in stays open
   * @param placePrefix stands before "line 7" in the place of each record
   */
  static RecordSplitter of(InputStream in, String placePrefix) throws IOException {
    int headBytesMax = 1 << 16;
    ByteArrayOutputStream head = new ByteArrayOutputStream();
    BoundedLines lines =
        new BoundedLines(
            BoundedInputStream.builder()
                .setInputStream(new TeeInputStream(in, head))
                .setMaxCount(headBytesMax)
                .get(),
            headBytesMax);
    String first = nextVisible(lines);
    boolean hasElements =
        first.matches("(?s)\\[\\s*([{\\]].*)?")
            || (first.startsWith("{")
                && !first.endsWith("}")
                && nextVisible(lines).startsWith("\""));
    InputStream whole =
        new SequenceInputStream(
            new ByteArrayInputStream(head.toByteArray()), CloseShieldInputStream.wrap(in));
    return hasElements
        ? new JsonElements(whole, placePrefix)
        : new Lines(new BoundedLines(whole, RECORD_BYTES_MAX), placePrefix);
  }

  private static String nextVisible(BoundedLines lines) throws IOException {
    for (byte[] line = lines.next(); line != null; line = lines.next()) {
      String text = new String(line, ISO_8859_1).trim();
      if (!text.isEmpty()) {
        return text;
      }
    }
    return "";
  }

  /**
   * The next record, null at the end.
   *
   * @throws EOFException if the text ends within an array or an indented object
   */
  @Nullable LogRecord next(long number) throws IOException;

  /** Whether the next record is likely to come without a wait for the source. */
  boolean hasBuffered();

  /** JSON Lines. No line is parsed here, so a malformed one does not hide the next. */
  record Lines(BoundedLines lines, String placePrefix) implements RecordSplitter {
    /** Files that were joined have one at each of their beginnings. */
    private static final byte[] BYTE_ORDER_MARK = {(byte) 0xEF, (byte) 0xBB, (byte) 0xBF};

    @Override
    public @Nullable LogRecord next(long number) throws IOException {
      byte[] line = lines.next();
      if (line == null) {
        return null;
      }
      String place = placePrefix + "line " + lines.number();
      if (lines.isCut()) {
        return new LogRecord(number, place, new byte[0], LogRecord.State.TOO_LONG);
      }
      int mark = BYTE_ORDER_MARK.length;
      int start =
          line.length >= mark && Arrays.equals(line, 0, mark, BYTE_ORDER_MARK, 0, mark) ? mark : 0;
      // Lines that were copied out of an array end with a comma.
      int visible = line.length;
      while (visible > 0 && (line[visible - 1] == ' ' || line[visible - 1] == '\t')) {
        visible--;
      }
      boolean hasComma = visible > 1 && line[visible - 2] == '}' && line[visible - 1] == ',';
      int end = hasComma ? visible - 1 : line.length;
      return new LogRecord(
          number,
          place,
          end - start == line.length ? line : Arrays.copyOfRange(line, start, end),
          lines.hasLineBreak() ? LogRecord.State.WHOLE : LogRecord.State.OPEN);
    }

    @Override
    public boolean hasBuffered() {
      return lines.hasBuffered();
    }
  }
}
