package io.tideline.tools.formats;

import static io.tideline.tools.formats.TextRows.UTC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class TableDialectsTest {
  private static final String HEADER = "room\tsender\ttime\ttext\n";
  private static final String START = "c\ts\t2021-06-30\t";
  private static final String ROW = "c|s|2021-06-30T00:00:00Z|";

  @TempDir Path directory;

  static ReadOptions options(Optional<TableDialect> dialect, String... header) {
    return new ReadOptions(UTC.times(), Map.of(), Optional.empty(), dialect, List.of(header));
  }

  /** The tables are small, because those are the ones that several dialects can read. */
  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "CSV_APOSTROPHE")
  void noWordVanishesUncounted(TableDialect dialect) throws IOException {
    Random random = new Random(AwkwardTexts.SEED);
    int taken = 0;
    for (int round = 0; round < 60; round++) {
      String separator = dialect.hasQuotes() && random.nextBoolean() ? "," : "\t";
      List<String> expected = new ArrayList<>(List.of("lines above the header"));
      StringBuilder table = new StringBuilder("All rooms\n");
      table.append("room,sender,time,deleted,column_6,,text\n".replace(",", separator));
      for (int rows = 1 + random.nextInt(3); rows > 0; rows--) {
        String text = AwkwardTexts.next(random, 4);
        text = dialect == TableDialect.PLAIN ? text.replaceAll("[\t\r\n]", "") : text;
        boolean isDeleted = random.nextInt(8) == 0;
        String word = "w" + random.nextInt(1000);
        table.append(
            Stream.of("c", "s", "2021-06-30", isDeleted ? "t" : "f", word, word + "x", text)
                .map(value -> written(value, dialect, separator))
                .collect(Collectors.joining(separator, "", "\n")));
        expected.add(
            isDeleted
                ? ExportSink.DELETED
                : ROW + text + "|{column_6:" + word + ",column_6_:" + word + "x}");
      }
      String which = "seed " + AwkwardTexts.SEED + ": " + table;

      assertThat(read(table.toString(), dialect)).as(which).isEqualTo(expected);
      try {
        assertThat(read(table.toString())).as(which).isEqualTo(expected);
        taken++;
      } catch (ToolException question) {
        assertThat(question.nextStep()).as(which).contains(dialect.advice());
      }
    }
    assertThat(taken).isPositive();
  }

  private static String written(String value, TableDialect dialect, String separator) {
    String doubled = value.replace("\\", "\\\\");
    return switch (dialect) {
      case CSV ->
          value.matches("[^\"\r\n" + separator + "]*")
              ? value
              : '"' + value.replace("\"", "\"\"") + '"';
      case POSTGRES -> doubled.replace("\t", "\\t").replace("\n", "\\n").replace("\r", "\\r");
      case MYSQL -> doubled.replaceAll("[\t\n]", "\\\\$0");
      case MYSQL_QUOTED -> '"' + doubled.replaceAll("[\"\n]", "\\\\$0") + '"';
      case MYSQL_BATCH -> doubled.replace("\t", "\\t").replace("\n", "\\n");
      case PLAIN -> value;
      case CSV_APOSTROPHE -> '"' + value.replaceAll("['\"]", "'$0") + '"';
    };
  }

  @Test
  void anApostropheEscapesWhereCsvCannotBeMeantOrTheDialectSaysSo() throws IOException {
    String start = "room,sender,time,text\nc,s,2021-06-30,";
    assertThat(read(start + "\"The '\"old'\" one?\"\nc,s,2021-06-30,it's\n"))
        .containsExactly(ROW + "The \"old\" one?", ROW + "it's");
    assertThat(read(start + "\"it''s, so\"\n")).containsExactly(ROW + "it''s, so");

    Random random = new Random(AwkwardTexts.SEED);
    for (int round = 0; round < 60; round++) {
      String text = "'" + AwkwardTexts.next(random, 4) + "'\"";
      String table = start + written(text, TableDialect.CSV_APOSTROPHE, ",") + "\n";
      assertThat(read(table, TableDialect.CSV_APOSTROPHE)).as(table).containsExactly(ROW + text);
    }
  }

  @Test
  void theQuestionShowsTheFirstDifference() {
    assertThatThrownBy(() -> read(HEADER + START + "a\n" + START + "E:\\notes\n"))
        .hasMessage(
            "line 3: 'text' is 'E:\\notes' with --dialect csv, and 'E:<LF>otes' with --dialect postgres")
        .isInstanceOfSatisfying(
            ToolException.class, e -> assertThat(e.exitCode()).isEqualTo(ExitCode.USAGE));
  }

  @Test
  void quotesNeverMergeRowsUnasked() throws IOException {
    String tabs = HEADER + START + "\"a\n" + START + "12\"\n";

    for (String table : List.of(tabs, tabs.replace('\t', ','))) {
      assertThatThrownBy(() -> read(table)).hasMessageContainingAll("line 2", "--dialect postgres");
      assertThat(read(table, TableDialect.POSTGRES)).containsExactly(ROW + "\"a", ROW + "12\"");
    }
  }

  @Test
  void theOnlyReadingIsTaken() throws IOException {
    assertThat(read(HEADER + START + "C:\\Users\\new\n")).containsExactly(ROW + "C:\\Users\\new");
    assertThat(read(HEADER + START + "\"a\\n\tb\n\"\"c\"\"\"\n"))
        .containsExactly(ROW + "a\\n\tb\n\"c\"");
    assertThat(read(HEADER + START + "a\\\nb\n")).containsExactly(ROW + "a\nb");
    assertThat(read(HEADER + START + "\"so\" I\\nsaid\n\\.\n"))
        .containsExactly(ROW + "\"so\" I\nsaid");
  }

  @Test
  void aBackslashOutsideQuotesIsNotFromEnclosedBy() throws IOException {
    String tabs = HEADER + START + "\"a, b\"\n" + START + "see \\\\nas\n";

    assertThat(read(tabs.replace('\t', ','))).containsExactly(ROW + "a, b", ROW + "see \\\\nas");
  }

  @Test
  void formatCsvInsistsOnQuotesBetweenTabs() throws IOException {
    assertThat(TextRows.of(file(HEADER + START + "\"a\\n\"\n"), ExportFormat.CSV, UTC))
        .containsExactly(ROW + "a\\n");
  }

  @Test
  void aWrongDialectIsRefused() {
    assertThatThrownBy(() -> read(HEADER + START + "C:\\Users\n", TableDialect.POSTGRES))
        .hasMessage("line 2: it has \\U, which the dialect postgres never writes");
  }

  @Test
  void aGivenHeaderMustNameEveryColumn() {
    ReadOptions three = options(Optional.empty(), "sender", "time", "text");

    assertThatThrownBy(() -> TextRows.of(file(START + "a\n"), ExportFormat.TSV, three))
        .hasMessageContaining("line 1: the row does not have the 3 values that --header names");
  }

  private List<String> read(String table) throws IOException {
    return TextRows.of(file(table), ExportFormat.TSV, UTC);
  }

  private List<String> read(String table, TableDialect dialect) throws IOException {
    return TextRows.of(file(table), ExportFormat.TSV, options(Optional.of(dialect)));
  }

  private Path file(String table) throws IOException {
    return Files.writeString(Files.createTempFile(directory, "table", ""), table);
  }
}
