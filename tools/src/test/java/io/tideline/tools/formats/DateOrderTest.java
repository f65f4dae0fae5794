package io.tideline.tools.formats;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.tools.chat.TimeFormat.DateOrder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The order of day, month and year in a table, a chat and JSON. */
class DateOrderTest {
  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({"24-03-17", "24-03-17;24-03-18", "24-03-17;23-12-30;24-03-02", "24. 3. 17."})
  void aShortYearThatMayComeFirstIsAskedFor(String dates) throws IOException {
    for (Path file : List.of(table(dates), chat(dates), json(dates))) {
      assertThatThrownBy(() -> TextRows.of(file, TextRows.UTC))
          .hasMessageContainingAll("line ", "--date-order ymd");
      assertThat(TextRows.of(file, TextRows.ordered(DateOrder.YMD)).getFirst())
          .contains("2024-03-17T09:00");
    }
  }

  @ParameterizedTest
  @CsvSource({"17-03-24;18-03-24", "17.03.24", "03/17/24", "17-03-2024", "24年3月17日"})
  void datesThatShowTheirOrderNeedNoOption(String dates) throws IOException {
    for (Path file : List.of(table(dates), chat(dates))) {
      assertThat(TextRows.of(file, TextRows.UTC).getFirst()).contains("2024-03-17T09:00");
    }
  }

  @ParameterizedTest
  @CsvSource({"17/03/24", "17/03/24;18/03/24", "17.03.24"})
  void valuesWithSlashesOrDotsBeginWithTheDay(String dates) throws IOException {
    for (Path file : List.of(table(dates), json(dates))) {
      assertThat(TextRows.of(file, TextRows.UTC).getFirst()).contains("2024-03-17T09:00");
    }
  }

  @Test
  void slashesAreAskedForInAChatOrIfTheLastNumberChangesMoreOften() throws IOException {
    for (Path file : List.of(table("24/03/17;24/03/18"), chat("24/03/17"))) {
      assertThatThrownBy(() -> TextRows.of(file, TextRows.UTC))
          .hasMessageContaining("--date-order ymd");
    }
  }

  private Path table(String dates) throws IOException {
    return write("rows.csv", "room,sender,time,text\n", "deck,ana,DATE 09:00,hi\n", dates);
  }

  private Path chat(String dates) throws IOException {
    return write("WhatsApp Chat with Deck.txt", "", "DATE 09:00 - Ana: hi\n", dates);
  }

  private Path json(String dates) throws IOException {
    return write(
        "rocket.json",
        "",
        "{'rid':'deck','u':{'username':'ana'},'ts':'DATE 09:00','msg':'hi'}\n".replace('\'', '"'),
        dates);
  }

  private Path write(String name, String header, String row, String dates) throws IOException {
    return Files.writeString(
        directory.resolve(name),
        Stream.of(dates.split(";"))
            .map(date -> row.replace("DATE", date))
            .collect(Collectors.joining("", header, "")));
  }
}
