package io.tideline.tools.formats;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.tideline.tools.chat.ChatFormat;
import io.tideline.tools.chat.ChatMessage;
import io.tideline.tools.chat.DateSurvey;
import io.tideline.tools.chat.MalformedLineException;
import io.tideline.tools.chat.OpenQuestionException;
import io.tideline.tools.chat.TimeFormat;
import io.tideline.tools.chat.TimeLayouts;
import io.tideline.tools.chat.WrittenTime;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.TextWidth;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.formats.TableColumns.Field;
import io.tideline.tools.formats.TableRows.Row;
import io.tideline.tools.formats.TableRows.SyntaxException;
import java.io.IOException;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A table with a header and one message a row, as databases and spreadsheets write it. Values stay
 * strings, so that the id 0041 is not 41.
 *
 * @param format CSV, for a header with tabs, also names the {@link TableDialect}
 */
record TableReader(ExportFormat format) implements ExportReader {
  private static final int SHOWN_VALUE_WIDTH_MAX = 40;

  private static final String TITLES = "lines above the header";
  private static final String ROUNDED = "last digits of ids rounded by a spreadsheet";

  private static final List<Field> IDS =
      List.of(
          Field.CONVERSATION, Field.SENDER, Field.RECEIVER, Field.ID, Field.REPLY_TO, Field.THREAD);

  private static final Pattern NO = Pattern.compile("(?i)|0|f|false|n|no|null");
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
      try {
        readFile(file, options, sink);
      } catch (SyntaxException malformed) {
        throw malformed.refusal(file);
      }
    }
  }

  private void readFile(ExportFile file, ReadOptions options, ExportSink sink)
      throws IOException, SyntaxException {
    String head = file.head();
    TableHeader header =
        options.header().isEmpty()
            ? TableHeader.find(head, options.columns()).orElseThrow(() -> noHeader(file))
            : TableHeader.given(options.header(), head)
                .orElseThrow(() -> otherWidth(file, options.header()));
    TableColumns columns =
        TableColumns.of(
            header.names(), options, header.line() == 0 ? "--header" : file.place(header.line()));
    TableDialect dialect;
    if (options.dialect().isPresent()) {
      dialect = options.dialect().get();
    } else if (format == ExportFormat.CSV && header.separator() == '\t' && header.line() > 0) {
      dialect = TableDialect.CSV;
    } else {
      dialect = new TableReadings(file, header, columns).agreed();
    }
    Table table = new Table(file, header, dialect, columns, options.conversation());
    TimeFormat times = options.times();
    if (times.order().isEmpty() && times.pattern().isEmpty()) {
      times = TextFiles.withOrder(times, table.provenOrder());
    }
    leaveOut(sink, TITLES, header.titles(head));
    table.read(times, sink);
  }

  private static void leaveOut(ExportSink sink, String reason, long count) throws IOException {
    for (long i = 0; i < count; i++) {
      sink.leftOut(reason);
    }
  }

  private static ToolException otherWidth(ExportFile file, List<String> names) {
    return new ToolException(
        ExitCode.USAGE,
        "%s: the row does not have the %d values that --header names within its first %d bytes"
            .formatted(file.place(1), names.size(), ExportFile.HEAD_BYTES),
        "Name every column, in the order of the file.");
  }

  private static ToolException noHeader(ExportFile file) {
    return new ToolException(
        ExitCode.DATA,
        "none of the first %d lines of %s names the columns of a table"
            .formatted(TableHeader.LINE_MAX, file.path()),
        "Name them with --header. Commas, semicolons, tabs or | must separate the values.");
  }

  private record Table(
      ExportFile file,
      TableHeader header,
      TableDialect dialect,
      TableColumns columns,
      Optional<String> conversation) {

    /** Reads on only while the dates leave the order open. */
    Optional<TimeFormat.DateOrder> provenOrder() throws IOException, SyntaxException {
      DateSurvey dates = DateSurvey.ofValues();
      Row first = null;
      try (TableRows rows = new TableRows(file.open(), header, dialect)) {
        for (Row row = rows.next(); row != null && !dates.isSettled(); row = rows.next()) {
          String value = value(row, Field.TIME);
          Optional<WrittenTime> time = TimeLayouts.read(value);
          if (time.isPresent() && time.get().needsOrder()) {
            dates.add(time.get());
            first = first == null ? row : first;
          } else if (time.isPresent() || value.matches("[\\d.]+")) {
            break;
          }
        }
      }
      if (first == null) {
        return Optional.empty();
      }
      try {
        return dates.order(name(Field.TIME), value(first, Field.TIME));
      } catch (OpenQuestionException question) {
        throw Exports.ask(file.place(first.line()), question);
      }
    }

    void read(TimeFormat times, ExportSink sink) throws IOException, SyntaxException {
      Map<Field, RoundedNumbers> ids = new EnumMap<>(Field.class);
      try (TableRows rows = new TableRows(file.open(), header, dialect)) {
        for (Row row = rows.next(); row != null; row = rows.next()) {
          String place = file.place(row.line());
          try {
            check(row);
            if (isDeleted(row, times)) {
              sink.leftOut(ExportSink.DELETED);
            } else {
              checkIds(row, ids);
              ChatMessage message = ChatFormat.of(fields(row, times), TimeFormat.MILLIS);
              sink.message(message, place);
              pair(row).forEach(user -> sink.member(message.conversation(), user));
            }
          } catch (OpenQuestionException question) {
            throw Exports.ask(place, question);
          } catch (MalformedLineException malformed) {
            sink.bad(place, malformed.reason());
          }
        }
      }
      leaveOut(
          sink, ROUNDED, ids.values().stream().mapToLong(RoundedNumbers::filledWithZeros).sum());
    }

    /** A row with a value too many is not stored, because any of its values may have shifted. */
    private void check(Row row) throws MalformedLineException {
      if (!row.isUtf8()) {
        throw new MalformedLineException("it is not UTF-8; save the file as UTF-8");
      }
      if (!header.fits(row.cells())) {
        throw new MalformedLineException(
            "it has %d values, but %s has %d: %s, or the --dialect is not %s"
                .formatted(
                    row.cells().size(),
                    header.line() == 0 ? "--header" : "the header in line " + header.line(),
                    header.names().size(),
                    row.cells().size() > header.names().size()
                        ? "a column lacks its name, a value with the separator lacks quotes"
                        : "the row is cut off, a line break lacks quotes",
                    dialect));
      }
    }

    private void checkIds(Row row, Map<Field, RoundedNumbers> ids) throws MalformedLineException {
      for (Field field : IDS) {
        String id = value(row, field);
        if (RoundedNumbers.isRoundedId(id)) {
          throw rounded(field, id);
        }
        ids.computeIfAbsent(field, first -> new RoundedNumbers()).add(id);
      }
    }

    private MalformedLineException rounded(Field field, String value) {
      return new MalformedLineException(
          "'%s' is %s, which a spreadsheet has rounded: import the original file, or load that column into the spreadsheet as text"
              .formatted(name(field), value));
    }

    private boolean saysNo(String value, Row row, TimeFormat times) {
      return NO.matcher(value).matches()
          || SentinelTimes.meansNever(value, value(row, Field.TIME), times);
    }

    private boolean isDeleted(Row row, TimeFormat times) throws MalformedLineException {
      String value = value(row, Field.DELETED);
      if (saysNo(value, row, times)) {
        return false;
      }
      if (YES.matcher(value).matches()
          || value.matches("[\\d.]{9,}")
          || times.read(value).isPresent()) {
        return true;
      }
      throw new MalformedLineException(
          "'%s' must be empty, true, false or a time to tell of a deletion, found \"%s\""
              .formatted(name(Field.DELETED), TextWidth.start(value, SHOWN_VALUE_WIDTH_MAX)));
    }

    private ObjectNode fields(Row row, TimeFormat times) throws MalformedLineException {
      ObjectNode fields = Json.object();
      fields.put(ChatFormat.CONVERSATION, conversationOf(row));
      fields.put(ChatFormat.SENDER, required(row, Field.SENDER));
      fields.put(ChatFormat.TIME_MILLIS, millis(Field.TIME, required(row, Field.TIME), times));
      fields.put(ChatFormat.TEXT, joined(row, Field.TEXT));
      putUnlessEmpty(fields, Fields.SOURCE_ID, value(row, Field.ID));
      putUnlessEmpty(fields, Fields.REPLY_TO, value(row, Field.REPLY_TO));
      if (!value(row, Field.THREAD).equals(value(row, Field.ID))) {
        putUnlessEmpty(fields, Fields.THREAD, value(row, Field.THREAD));
      }
      String edited = value(row, Field.EDITED);
      if (YES.matcher(edited).matches()) {
        fields.put(Fields.EDITED, true);
      } else if (!saysNo(edited, row, times)) {
        fields.put(Fields.EDITED_MILLIS, millis(Field.EDITED, edited, times));
      }
      columns.others().forEach((i, name) -> putUnlessEmpty(fields, name, columns.cell(row, i)));
      return fields;
    }

    private String conversationOf(Row row) throws MalformedLineException {
      if (columns.mapped().containsKey(Field.RECEIVER)) {
        // Without escapes, "a:b" and "c" would share a conversation with "a" and "b:c".
        return pair(row).stream()
            .map(user -> user.replace("%", "%25").replace(":", "%3A"))
            .collect(Collectors.joining(":", "direct:", ""));
      }
      return conversation.isPresent() ? conversation.get() : required(row, Field.CONVERSATION);
    }

    /** The users of a direct message, sorted; none in other tables. */
    private SortedSet<String> pair(Row row) throws MalformedLineException {
      return new TreeSet<>(
          columns.mapped().containsKey(Field.RECEIVER)
              ? List.of(required(row, Field.SENDER), required(row, Field.RECEIVER))
              : List.of());
    }

    private long millis(Field field, String value, TimeFormat times) throws MalformedLineException {
      if (RoundedNumbers.isRoundedTime(value)) {
        throw rounded(field, value);
      }
      if (times.unit().isEmpty()
          && times.pattern().isEmpty()
          && SMALL_NUMBER.matcher(value).matches()) {
        throw new OpenQuestionException(
            "'%s' is %s, which may be a spreadsheet's count of days: format the column as dates,"
                    .formatted(name(field), value)
                + " or say what it counts since 1970 with --time-unit");
      }
      return times.millis(name(field), TextNode.valueOf(value));
    }

    private String required(Row row, Field field) throws MalformedLineException {
      String value = value(row, field);
      if (value.isEmpty()) {
        throw new MalformedLineException("'" + name(field) + "' has no value");
      }
      return value;
    }

    /** Empty for null, and for a field without a column. */
    private String value(Row row, Field field) {
      String value = joined(row, field).strip();
      if (TableColumns.isNull(value)) {
        return "";
      }
      return value.endsWith(".0") && WHOLE_DOUBLE.matcher(value).matches()
          ? value.substring(0, value.length() - 2)
          : value;
    }

    private String joined(Row row, Field field) {
      List<Integer> indexes = columns.mapped().getOrDefault(field, List.of());
      return indexes.size() == 1
          ? columns.cell(row, indexes.getFirst())
          : String.join(" ", indexes.stream().map(i -> columns.cell(row, i)).toList());
    }

    private String name(Field field) {
      return header.names().get(columns.mapped().getOrDefault(field, List.of()).getFirst());
    }

    private static void putUnlessEmpty(ObjectNode fields, String name, String value) {
      if (!value.isEmpty()) {
        fields.put(name, value);
      }
    }
  }
}
