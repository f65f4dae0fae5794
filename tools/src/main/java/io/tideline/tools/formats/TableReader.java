package io.tideline.tools.formats;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import de.siegmar.fastcsv.reader.CsvRecord;
import io.tideline.tools.chat.ChatFormat;
import io.tideline.tools.chat.MalformedLineException;
import io.tideline.tools.chat.OpenQuestionException;
import io.tideline.tools.chat.TimeFormat;
import io.tideline.tools.chat.WrittenTime;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.TextWidth;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.formats.TableColumns.Field;
import io.tideline.tools.formats.TableRows.Dialect;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A table with a header and one message a row, as databases and spreadsheets write it. Values stay
 * strings, so that the id 0041 is not 41.
 *
 * @param format CSV always has quotes, whatever its separator. TSV has any {@link Dialect}
 */
record TableReader(ExportFormat format) implements ExportReader {
  private static final int SHOWN_VALUE_WIDTH_MAX = 40;

  /** MySQL and Go write the first day of the calendar for no time. */
  private static final Pattern NO =
      Pattern.compile("(?i)|0|f|false|n|no|null|000[01]-0[01]-0[01].*");

  private static final Pattern YES = Pattern.compile("(?i)1|t|true|y|yes");

  /** Below 10^8, where {@link TimeFormat} suspects no other unit. */
  private static final Pattern SMALL_NUMBER = Pattern.compile("\\d{1,8}(\\.\\d*)?");

  /** Data frames write the whole numbers of a column with gaps as 7.0. */
  private static final Pattern WHOLE_DOUBLE = Pattern.compile("\\d{1,15}\\.0");

  @Override
  public boolean recognizes(ExportFile file, String head) {
    return !head.stripLeading().startsWith("{")
        && !head.stripLeading().startsWith("[")
        && TableHeader.find(head, ReadOptions.NONE.columns())
            .filter(header -> (header.separator() == '\t') == (format == ExportFormat.TSV))
            .filter(header -> header.isConvincing(head))
            .isPresent();
  }

  @Override
  public void read(List<ExportFile> files, ReadOptions options, ExportSink sink)
      throws IOException {
    for (ExportFile file : TextFiles.select(files, this, format)) {
      TableHeader header =
          TableHeader.find(file.head(), options.columns()).orElseThrow(() -> noHeader(file));
      Table table =
          new Table(
              file,
              header,
              format == ExportFormat.TSV && header.separator() == '\t'
                  ? Dialect.ofTabs(file, header)
                  : Dialect.QUOTED,
              TableColumns.of(header.names(), options, file.place(header.line())),
              options.conversation());
      TimeFormat times = options.times();
      if (times.order().isEmpty()) {
        times = TextFiles.withOrder(times, table.provenOrder());
      }
      table.read(times, sink);
    }
  }

  private static ToolException noHeader(ExportFile file) {
    return new ToolException(
        ExitCode.DATA,
        "none of the first %d lines of %s names the columns of a table"
            .formatted(TableHeader.LINE_MAX, file.path()),
        "Export it with a header, and with commas, semicolons, tabs or | between the values.");
  }

  private record Table(
      ExportFile file,
      TableHeader header,
      Dialect dialect,
      TableColumns columns,
      Optional<String> conversation) {

    /** Reads on only while the dates leave the order open. */
    Optional<TimeFormat.DateOrder> provenOrder() throws IOException {
      try (TableRows rows = TableRows.open(file, header, dialect)) {
        for (CsvRecord row = rows.next(); row != null; row = rows.next()) {
          String value = value(row, Field.TIME);
          Optional<WrittenTime> time = WrittenTime.of(value);
          if (time.isPresent()
              ? !time.get().needsOrder() || time.get().provenOrder().isPresent()
              : value.matches("[\\d.]+")) {
            return time.flatMap(WrittenTime::provenOrder);
          }
        }
        return Optional.empty();
      }
    }

    void read(TimeFormat times, ExportSink sink) throws IOException {
      try (TableRows rows = TableRows.open(file, header, dialect)) {
        for (CsvRecord row = rows.next(); row != null; row = rows.next()) {
          String place = file.place(row.getStartingLineNumber());
          try {
            check(row);
            if (isDeleted(row)) {
              sink.leftOut(ExportSink.DELETED);
            } else {
              sink.message(ChatFormat.of(fields(row, times), TimeFormat.MILLIS), place);
            }
          } catch (OpenQuestionException question) {
            throw Exports.ask(place, question);
          } catch (MalformedLineException malformed) {
            sink.bad(place, malformed.reason());
          }
        }
      }
    }

    /** Empty cells at the end of a row or of the header do not count. */
    private void check(CsvRecord row) throws MalformedLineException {
      List<String> cells = row.getFields();
      List<String> names = header.names();
      List<String> longer = cells.size() > names.size() ? cells : names;
      for (int i = Math.min(cells.size(), names.size()); i < longer.size(); i++) {
        if (!longer.get(i).isBlank()) {
          throw new MalformedLineException(
              "it has %d values, but the header in line %d has %d: %s"
                  .formatted(
                      cells.size(),
                      header.line(),
                      names.size(),
                      cells.size() > names.size()
                          ? "a value with the separator needs quotes"
                          : "the row is cut off, or a line break lacks quotes"));
        }
      }
      for (String cell : cells) {
        TextFiles.checkDecoded(cell);
      }
    }

    private boolean isDeleted(CsvRecord row) throws MalformedLineException {
      String value = value(row, Field.DELETED);
      if (NO.matcher(value).matches()) {
        return false;
      }
      if (YES.matcher(value).matches()
          || value.matches("[\\d.]{9,}")
          || WrittenTime.of(value).isPresent()) {
        return true;
      }
      throw new MalformedLineException(
          "'%s' must be empty, true, false or a time to tell of a deletion, found \"%s\""
              .formatted(name(Field.DELETED), TextWidth.start(value, SHOWN_VALUE_WIDTH_MAX)));
    }

    private ObjectNode fields(CsvRecord row, TimeFormat times) throws MalformedLineException {
      ObjectNode fields = Json.object();
      fields.put(
          ChatFormat.CONVERSATION,
          conversation.isPresent() ? conversation.get() : required(row, Field.CONVERSATION));
      fields.put(ChatFormat.SENDER, required(row, Field.SENDER));
      fields.put(ChatFormat.TIME_MILLIS, millis(Field.TIME, required(row, Field.TIME), times));
      // "NULL" may be what somebody wrote.
      String text = joined(row, Field.TEXT);
      fields.put(ChatFormat.TEXT, text.equals(TableRows.NULL) ? "" : text);
      putUnlessEmpty(fields, Fields.SOURCE_ID, value(row, Field.ID));
      putUnlessEmpty(fields, Fields.REPLY_TO, value(row, Field.REPLY_TO));
      if (!value(row, Field.THREAD).equals(value(row, Field.ID))) {
        putUnlessEmpty(fields, Fields.THREAD, value(row, Field.THREAD));
      }
      String edited = value(row, Field.EDITED);
      if (YES.matcher(edited).matches()) {
        fields.put(Fields.EDITED, true);
      } else if (!NO.matcher(edited).matches()) {
        fields.put(Fields.EDITED_MILLIS, millis(Field.EDITED, edited, times));
      }
      columns.others().forEach((i, name) -> putUnlessEmpty(fields, name, unlessNull(cell(row, i))));
      return fields;
    }

    private long millis(Field field, String value, TimeFormat times) throws MalformedLineException {
      if (times.unit().isEmpty() && SMALL_NUMBER.matcher(value).matches()) {
        throw new OpenQuestionException(
            "'%s' is %s, which may be a spreadsheet's count of days: format the column as dates,"
                    .formatted(name(field), value)
                + " or say what it counts since 1970 with --time-unit");
      }
      return times.millis(name(field), TextNode.valueOf(value));
    }

    private String required(CsvRecord row, Field field) throws MalformedLineException {
      String value = value(row, field);
      if (value.isEmpty()) {
        throw new MalformedLineException("'" + name(field) + "' has no value");
      }
      return value;
    }

    /** Empty for null, and for a field without a column. */
    private String value(CsvRecord row, Field field) {
      String value = unlessNull(joined(row, field).strip());
      return value.endsWith(".0") && WHOLE_DOUBLE.matcher(value).matches()
          ? value.substring(0, value.length() - 2)
          : value;
    }

    private String joined(CsvRecord row, Field field) {
      List<Integer> indexes = columns.mapped().getOrDefault(field, List.of());
      return indexes.size() == 1
          ? cell(row, indexes.getFirst())
          : String.join(" ", indexes.stream().map(i -> cell(row, i)).toList());
    }

    private String name(Field field) {
      return header.names().get(columns.mapped().getOrDefault(field, List.of()).getFirst());
    }

    private static String cell(CsvRecord row, int index) {
      return index < row.getFieldCount() ? row.getField(index) : "";
    }

    private static String unlessNull(String value) {
      return value.equals(TableRows.NULL) || value.equals("NULL") ? "" : value;
    }

    private static void putUnlessEmpty(ObjectNode fields, String name, String value) {
      if (!value.isEmpty()) {
        fields.put(name, value);
      }
    }
  }
}
