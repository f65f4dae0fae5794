package io.tideline.tools.formats;

import static io.tideline.tools.formats.TextRows.UTC;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.tools.chat.TimeFormat;
import io.tideline.tools.chat.TimeFormat.DateOrder;
import io.tideline.tools.chat.TimePattern;
import io.tideline.tools.cli.ToolException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class TableReaderTest {
  private static final String HEADER = "room,author,sent_at,body\n";
  private static final String TABLE =
      HEADER + "crew,007,2021-06-30 08:00Z,Ahoi ⚓\ncrew,012,2021-06-30 08:01Z,\"a \"\"b\"\"\"\n";

  @TempDir Path directory;

  static Stream<String> layouts() {
    return Stream.of(
        TABLE,
        TABLE.strip(),
        "\uFEFF" + TABLE,
        TABLE.replace("\n", "\r\n"),
        TABLE.replace("\n", "\r"),
        TABLE.replace(",", ";"),
        TABLE.replace(",", "\t").replace("room", "\"room\""),
        TABLE.replace(",", "|").replace("room", "\"room\""),
        TABLE.replace(",", ", "),
        TABLE.replace("\n", ",\n"),
        TABLE.replace("\n", "\n\n,,,\n  \n"),
        TABLE.replace("sent_at", "Sent At "),
        "sep=;\n" + TABLE.replace(",", ";"),
        "\n,,,\n" + TABLE);
  }

  @ParameterizedTest
  @MethodSource("layouts")
  void layoutChangesNoRow(String table) throws IOException {
    List<String> expected =
        List.of("crew|007|2021-06-30T08:00:00Z|Ahoi ⚓", "crew|012|2021-06-30T08:01:00Z|a \"b\"");

    assertThat(read(table, UTC)).isEqualTo(expected);
    assertThat(TextRows.of(Files.writeString(file(), table.replace("\uFEFF", ""), UTF_16), UTC))
        .isEqualTo(expected);
  }

  @Test
  void repliesEditsAndOtherColumnsAreFieldsAndDeletedRowsAreCounted() throws IOException {
    String table =
        """
        id,room,author,ts,body,reply_to_id,thread_id,edited_at,deleted_at,mood,mood
        1,crew,ana,1625040000000,NULL,NULL,1,\\N,NULL,,
        2,crew,bo,1625040001000,"two
        lines",1.0,1,2021-06-30 08:05Z,0000-00-00 00:00:00,calm,glad
        3,crew,bo,1625040002000,oops,,,,2021-06-30 08:06Z,,
        4,crew,bo,1625040003000,hm,,,,perhaps,,
        """;

    assertThat(read(table, UTC))
        .containsExactly(
            "crew|ana|2021-06-30T08:00:00Z|NULL|{source_id:1}",
            "crew|bo|2021-06-30T08:00:01Z|two\nlines|{source_id:2,reply_to:1,thread:1,"
                + "edited_ms:1625040300000,mood:calm,column_11:glad}",
            "deleted messages",
            "line 6: 'deleted_at' must be empty, true, false or a time to tell of a deletion, found"
                + " \"perhaps\"");
  }

  @Test
  void unclearColumnsAreAskedForAndTakenAsGiven() throws IOException {
    String table = "Tag;Zeit;user;author;Inhalt;text\n30.06.2021;08:00;u1;Ana;Moin;x\n";

    assertThatThrownBy(() -> read(table, UTC))
        .hasMessageContaining("line 1: the header does not tell which column is 'conversation'")
        .hasMessageContaining("it has Tag, Zeit, user, author, Inhalt, text")
        .isInstanceOfSatisfying(
            ToolException.class,
            e ->
                assertThat(e.nextStep())
                    .contains("--column sender=NAME --column time=NAME.", "--conversation"));
    assertThat(read(table, crew(Map.of("time", "Tag+Zeit", "sender", "author", "text", "inhalt"))))
        .containsExactly("crew|Ana|2021-06-30T08:00:00Z|Moin|{user:u1,column_6:x}");
    assertThatThrownBy(() -> read(table, crew(Map.of("time", "Datum"))))
        .hasMessageContaining("exactly one column 'Datum'");
    assertThatThrownBy(() -> read(table, crew(Map.of("Zeit", "time"))))
        .hasMessageContaining("--column Zeit=time names no field");
  }

  @Test
  void orderOfDayAndMonthIsProvenByAnyRowOrAskedFor() throws IOException {
    String open = HEADER + "c,s,06/07/2021 08:00,a\n";

    assertThat(read(open + "c,s,06/30/2021 08:00,b\nc,s,30/06/2021 08:00,c\n", UTC))
        .containsExactly(
            "c|s|2021-06-07T08:00:00Z|a",
            "c|s|2021-06-30T08:00:00Z|b",
            "line 4: 'sent_at' is \"30/06/2021 08:00\", which is no date in the order mdy: see"
                + " --date-order");
    assertThatThrownBy(() -> read(open, UTC)).hasMessageContainingAll("line 2", "--date-order");
    assertThat(read(open, TextRows.ordered(DateOrder.DMY)))
        .containsExactly("c|s|2021-07-06T08:00:00Z|a");
  }

  @Test
  void zoneAndUnitAreAskedFor() {
    assertThatThrownBy(() -> read(HEADER + "c,s,2021-06-30 08:00,a\n", ReadOptions.NONE))
        .hasMessageContainingAll("line 2: 'sent_at'", "--time-zone");
    assertThatThrownBy(() -> read(HEADER + "c,s,1625040000,a\n", UTC))
        .hasMessageContaining("--time-unit s");
    assertThatThrownBy(() -> read(HEADER + "c,s,44377.33,a\n", UTC))
        .hasMessageContaining("spreadsheet's count of days");
  }

  @Test
  void titlesAreCounted() throws IOException {
    assertThat(read("Messages, all rooms, \"June\n,,,\n# exported at noon\n" + TABLE, UTC))
        .hasSize(4)
        .startsWith("lines above the header", "lines above the header")
        .containsSequence(read(TABLE, UTC));
  }

  @Test
  void aTimeThatMeansNeverIsNeitherDeletionNorEdit() throws IOException {
    String start = "room,author,ts,body,edited_at,deleted_at\nc,s,2021-06-30 08:00,a,";

    for (String never :
        List.of(
            "1970-01-01 00:00:00",
            "1969-12-31 19:00:00-05",
            "1/1/1900 0:00",
            "2000-01-01",
            "946684800",
            "9999-12-31 23:59:59",
            "253402300799000",
            "infinity",
            "0.0")) {
      assertThat(read(start + never + "," + never, UTC))
          .as(never)
          .containsExactly("c|s|2021-06-30T08:00:00Z|a");
    }
    for (String time : List.of("2021-06-30", "2021-06-29 23:00", "1625040001", "07/01/2021")) {
      assertThat(read(start + "," + time, UTC)).as(time).containsExactly(ExportSink.DELETED);
    }
  }

  @Test
  void whatASpreadsheetHasRoundedIsRefusedOrCounted() throws IOException {
    String filled =
        HEADER + "c,8812345678901230000,2021-06-30,a\nc,8812345678901240000,2021-06-30,a\n";

    assertThat(
            read(
                HEADER
                    + "8.81235E+17,s,2021-06-30,a\nc,s,\"1,62504E+12\",a\n1e+05,s,1.625040001e+12,1E+18",
                UTC))
        .satisfiesExactly(
            row -> assertThat(row).startsWith("line 2: 'room' is 8.81235E+17, which a spreadsheet"),
            row -> assertThat(row).startsWith("line 3: 'sent_at' is 1,62504E+12, which a spread"),
            row -> assertThat(row).isEqualTo("1e+05|s|2021-06-30T08:00:01Z|1E+18"));
    assertThat(read(filled, UTC))
        .hasSize(4)
        .endsWith("last digits of ids rounded by a spreadsheet");
    assertThat(read(filled + "c,8812345678901240001,2021-06-30,a", UTC)).hasSize(3);
  }

  @Test
  void aHugeRowIsRefusedWithItsLine() {
    String start = TABLE + "c,s,2021-06-30,";

    assertThatThrownBy(() -> read(start + "a".repeat(TableRows.ROW_BYTES_MAX), UTC))
        .hasMessage("line 4: it is longer than 8388608 bytes");
    assertThatThrownBy(() -> read(start + ",".repeat(TableRows.CELLS_MAX), UTC))
        .hasMessage("line 4: it has more than 16384 values");
  }

  @Test
  void badRowsAreNamedAndTheRestIsRead() throws IOException {
    String table =
        HEADER
            + "c,s,2021-06-30,a, b\nc,,2021-06-30,a\nc,s,2021-06-30,é\nc,s,2021-06-30,ok\nc,s,20";

    assertThat(TextRows.of(Files.writeString(file(), table, ISO_8859_1), UTC))
        .satisfiesExactly(
            row -> assertThat(row).startsWith("line 2: it has 5 values, but the header in line 1"),
            row -> assertThat(row).isEqualTo("line 3: 'author' has no value"),
            row -> assertThat(row).startsWith("line 4: it is not UTF-8"),
            row -> assertThat(row).isEqualTo("c|s|2021-06-30T00:00:00Z|ok"),
            row -> assertThat(row).startsWith("line 6: it has 3 values").contains("cut off"));
  }

  @Test
  void utf16WithoutAMarkIsNamed() {
    assertThatThrownBy(() -> TextRows.of(Files.writeString(file(), TABLE, UTF_16LE), UTC))
        .hasMessageContaining("has no byte order mark");
  }

  @Test
  void aTimeFormatHoldsForEveryColumnOfTimes() throws IOException {
    TimeFormat days =
        new TimeFormat(
            Optional.empty(),
            UTC.times().zone(),
            Optional.empty(),
            Optional.of(new TimePattern("ddMMyyyy")));
    String table =
        """
        room,author,ts,body,edited_at,deleted_at
        c,s,03062021,a,04062021,01011900
        c,s,03062021,b,,05062021
        """;

    assertThat(read(table, UTC.withTimes(days)))
        .containsExactly(
            "c|s|2021-06-03T00:00:00Z|a|{edited_ms:1622764800000}", ExportSink.DELETED);
  }

  @Test
  void fileThatEndsWithinQuotesIsRefused() {
    assertThatThrownBy(() -> read(TABLE + "crew,007,2021-06-30,\"and\nthen", UTC))
        .isInstanceOf(ToolException.class)
        .hasMessageContainingAll("cut off", "line 4");
  }

  @Test
  void proseWithCommasIsNoTable() throws IOException {
    Files.writeString(file(), "Dear Ana, dear Bo, hello\nwell, well, well\n");

    assertThat(Exports.detect(file())).isEqualTo(ExportFormat.TIDELINE);
  }

  private static ReadOptions crew(Map<String, String> columns) {
    return new ReadOptions(UTC.times(), columns, Optional.of("crew"));
  }

  private List<String> read(String table, ReadOptions options) throws IOException {
    return TextRows.of(Files.writeString(file(), table), options);
  }

  private Path file() {
    return directory.resolve("table");
  }
}
