package io.tideline.tools.dump;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tideline.client.StoreInfo;
import io.tideline.tools.cli.Json;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.zip.ZipException;
import org.jspecify.annotations.Nullable;

/**
 * Reads a dump, an item for each line. Only the end of the stream proves that the items were the
 * ones that were written. Wrong content is a {@link BadDumpException}.
 */
final class DumpReader implements StoreSource {
  private static final String GET_ANOTHER = "Fetch the file again, or make a new dump.";

  private final DumpLines lines;
  private final Sha256 sum = new Sha256();
  private final DumpHeader header;
  private final LineOrder order;

  /** Of the line that is being read, from 1. */
  private long lineNumber = 1;

  private @Nullable String checksum;

  /** Reads the first line, and takes over the stream. */
  static DumpReader open(InputStream in) throws IOException {
    DumpLines lines = new DumpLines(in);
    try {
      return new DumpReader(lines);
    } catch (IOException | RuntimeException failure) {
      lines.close();
      throw failure;
    }
  }

  private DumpReader(DumpLines lines) throws IOException {
    this.lines = lines;
    byte[] line = requireLine(lines, 1);
    sum.addLine(line);
    header = readHeader(line);
    order = new LineOrder(header.store().identifierSchema());
  }

  private static DumpHeader readHeader(byte[] line) throws BadDumpException {
    if (!new String(line, UTF_8).contains('"' + HeaderLine.FORMAT + '"')) {
      throw new BadDumpException(
          "is no dump: line 1 does not name the format " + HeaderLine.FORMAT,
          "'tideline store dump' makes dumps. Chat logs and exports are read by 'tideline import'.");
    }
    try {
      JsonFields json = parse(line);
      long version = json.number("version");
      if (version != HeaderLine.VERSION) {
        throw new BadDumpException(
            "has format version "
                + version
                + ", and this program reads version "
                + HeaderLine.VERSION,
            "Use the version of tideline that made the dump, or a newer one.");
      }
      DumpHeader header = HeaderLine.read(json);
      // Refuses options that no store can have.
      var _ = header.source().spec(header.store().name()).build();
      return header;
    } catch (IllegalArgumentException wrong) {
      throw malformed(1, wrong);
    }
  }

  DumpHeader header() {
    return header;
  }

  @Override
  public StoreInfo store() {
    return header.store();
  }

  @Override
  public @Nullable StoreItem next() throws IOException {
    StoreItem item = null;
    while (item == null && checksum == null) {
      item = nextLine();
    }
    return item;
  }

  /** Null for a line that has no item. */
  private @Nullable StoreItem nextLine() throws IOException {
    lineNumber++;
    byte[] line = requireLine(lines, lineNumber);
    try {
      JsonFields json = parse(line);
      if (json.text("type").equals("end")) {
        end(json.text("sha256"));
        return null;
      }
      sum.addLine(line);
      if (List.of(NewerContent.LINE_TYPE, NewerContent.LINE_TYPE_0_7, NewerContent.LINE_TYPE_0_8)
          .contains(json.text("type"))) {
        return null;
      }
      StoreItem item = TimelineLines.read(header.store().name(), json);
      order.check(item);
      return item;
    } catch (IllegalArgumentException wrong) {
      throw malformed(lineNumber, wrong);
    }
  }

  private void end(String expected) throws IOException {
    String found = sum.finish();
    if (!found.equals(expected)) {
      throw new BadDumpException(
          "was altered: lines 1 to "
              + (lineNumber - 1)
              + " have the checksum "
              + found
              + ", but line "
              + lineNumber
              + " says "
              + expected,
          GET_ANOTHER + " After an intended edit, see docs/reference/dump-format.md.");
    }
    if (readLine(lines, lineNumber + 1) != null) {
      throw new BadDumpException(
          "goes on after its end line, in line " + (lineNumber + 1),
          "Keep each dump in a file of its own.");
    }
    checksum = found;
  }

  /** Of the whole dump, once {@link #next} has returned null. */
  String checksum() {
    if (checksum == null) {
      throw new IllegalStateException("the dump is not read to its end");
    }
    return checksum;
  }

  private static JsonFields parse(byte[] line) {
    return new JsonFields(Json.parseObject(new String(line, UTF_8)));
  }

  private static byte[] requireLine(DumpLines lines, long number) throws IOException {
    byte[] line = readLine(lines, number);
    if (line == null) {
      throw new BadDumpException(
          number == 1
              ? "is empty"
              : "is cut: it stops after line " + (number - 1) + ", without an end line",
          GET_ANOTHER);
    }
    return line;
  }

  private static byte @Nullable [] readLine(DumpLines lines, long number) throws IOException {
    try {
      return lines.next();
    } catch (EOFException cut) {
      throw new BadDumpException("is cut: it stops in line " + number, GET_ANOTHER);
    } catch (ZipException damaged) {
      throw new BadDumpException(
          "has damaged gzip data at line " + number + ": " + damaged.getMessage(), GET_ANOTHER);
    } catch (IllegalArgumentException tooLong) {
      throw malformed(number, tooLong);
    }
  }

  private static BadDumpException malformed(long line, IllegalArgumentException cause) {
    return new BadDumpException(
        "is malformed in line " + line + ": " + cause.getMessage(), GET_ANOTHER);
  }

  @Override
  public void close() throws IOException {
    lines.close();
  }
}
