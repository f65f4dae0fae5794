package io.tideline.tools.chat;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.TextNode;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TimeFormatTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          1709209800250                                    |    |               | 1709209800250
          1709209800250.9                                  |    |               | 1709209800250
          1.70920980025E12                                 |    |               | 1709209800250
          " 1709209800250"                                 |    |               | 1709209800250
          7                                                |    |               | 7
          1709209800                                       | MS |               | 1709209800
          1709209800.25                                    | S  |               | 1709209800250
          "1709209800.250100"                              | S  |               | 1709209800250
          1709209800250999                                 | US |               | 1709209800250
          1709209800250999999                              | NS |               | 1709209800250
          "2024-02-29T12:30:00.250Z"                       | S  |               | 1709209800250
          "2024-02-29t12:30z"                              |    |               | 1709209800000
          "2024-02-29 13:30:00.250123+01"                  |    |               | 1709209800250
          "2024-02-29 18:00:00,25 +0530"                   |    |               | 1709209800250
          "2024-02-29T07:30:00-05:00"                      |    | Asia/Tokyo    | 1709209800000
          "2024/02/29 12:30:00 UTC"                        |    |               | 1709209800000
          "2024-02-29T13:30:00+01:00[Europe/Paris]"        |    |               | 1709209800000
          "Thu, 29 Feb 2024 12:30:00 GMT"                  |    |               | 1709209800000
          "2024-02-29 21:30:00"                            |    | Asia/Tokyo    | 1709209800000
          "2024-02-29"                                     |    | UTC           | 1709164800000
          """)
  void timesAreRead(String json, TimeFormat.@Nullable Unit unit, @Nullable ZoneId zone, long millis)
      throws MalformedLineException {
    TimeFormat times = new TimeFormat(Optional.ofNullable(unit), Optional.ofNullable(zone));

    assertThat(parse(json, times).timeMillis()).isEqualTo(millis);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          1709209800             | seconds (2024-02-29T12:30:00Z): say so with --time-unit s,
          "1709209800.25"        | --time-unit s,
          1709209800250000       | --time-unit us,
          1709209800250000000    | --time-unit ns,
          "2024-02-29 12:30:00"  | --time-zone
          "01/02/2024 12:30"     | 2024-02-01 with --date-order dmy and 2024-01-02 with --date-order mdy
          "13/13/2024 12:30Z"    | must be milliseconds
          "2024-02-29 12:30 CET" | --time-zone
          20240229123000         | --time-zone
          "2024-02-29 13:30 AM"  | must be milliseconds
          "2024-02-29 24:30Z"    | must be milliseconds
          "29 Foo 2024"          | must be milliseconds
          "2023-02-29T12:30:00Z" | must be milliseconds
          "1969-12-31T23:59:59Z" | must be milliseconds
          ""                     | must be milliseconds
          true                   | must be milliseconds
          1e300                  | must be milliseconds
          """)
  void whatIsAmbiguousOrNoTimeIsRefused(String json, String reason) {
    assertThatThrownBy(() -> parse(json, TimeFormat.UNKNOWN))
        .isInstanceOf(MalformedLineException.class)
        .hasMessageContaining(reason);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          03/04/2024 15:30                        | DMY | 2024-04-03T15:30:00Z
          03/04/2024 15:30                        | MDY | 2024-03-04T15:30:00Z
          24/03/04 15:30                          | YMD | 2024-03-04T15:30:00Z
          2024-03-04 15:30                        | DMY | 2024-03-04T15:30:00Z
          4/4/99                                  |     | 1999-04-04T00:00:00Z
          03-24-2024 10:07:09PM                   |     | 2024-03-24T22:07:09Z
          3/24/24, 12:05\u202fAM                  |     | 2024-03-24T00:05:00Z
          24/3/2024, 12:05 p.\u00a0m.             |     | 2024-03-24T12:05:00Z
          3/24/2024 3:30:00 PM +01:00             |     | 2024-03-24T14:30:00Z
          3/24/2024 3:30 PM UTC                   |     | 2024-03-24T15:30:00Z
          24.3.2024 klo 15.30.09                  |     | 2024-03-24T15:30:09Z
          24.03.24 à 15:30                        |     | 2024-03-24T15:30:00Z
          24.03.24, 3:30 nachm.                   |     | 2024-03-24T15:30:00Z
          24/03/2024 11:30 da noite               |     | 2024-03-24T23:30:00Z
          24/03/2024 12:30 da noite               |     | 2024-03-24T00:30:00Z
          2024/3/24 中午12:30                     |     | 2024-03-24T12:30:00Z
          2024年3月24日 下午3:30                  |     | 2024-03-24T15:30:00Z
          2024. 3. 24. 오후 3:30                  |     | 2024-03-24T15:30:00Z
          ٢٤\u200f/٣\u200f/٢٠٢٤، ٣:٣٠ م           |     | 2024-03-24T15:30:00Z
          4 Mar 2024 15:30                        |     | 2024-03-04T15:30:00Z
          04-MAR-24 03.30.00.250000 PM            |     | 2024-03-04T15:30:00.250Z
          March 4th, 2024 at 3:30 pm              |     | 2024-03-04T15:30:00Z
          Mon Mar 04 2024 16:30:00 GMT+0100 (CET) |     | 2024-03-04T15:30:00Z
          2024-03-04 16:30:00 +0100 CET           |     | 2024-03-04T15:30:00Z
          """)
  void spellingsOfSpreadsheetsAndPhonesAreRead(
      String text, TimeFormat.@Nullable DateOrder order, Instant expected)
      throws MalformedLineException {
    TimeFormat times =
        new TimeFormat(Optional.empty(), Optional.of(ZoneOffset.UTC), Optional.ofNullable(order));

    assertThat(times.millis("sent", TextNode.valueOf(text))).isEqualTo(expected.toEpochMilli());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          Mon Mar  4 16:30:00 2024                        | Europe/Berlin
          Mon Mar 04 15:30:00 UTC 2024                    |
          Mon Mar 04 15:30:00 +0000 2024                  |
          Mon Mar 4 16:30:00 2024 +0100                   |
          Mon Mar 04 16:30:00 CET 2024                    | Europe/Berlin
          Mon Mar 04 23:30:00 CST 2024                    | Asia/Shanghai
          Mon, 04 Mar 2024 10:30:00 EST                   | America/New_York
          20240304T153000Z                                |
          20240304T163000.000+0100                        |
          20240304153000                                  | UTC
          20240304153000.000                              | UTC
          20240304153000000                               | UTC
          202403041530                                    | UTC
          20240304T1530Z                                  |
          /Date(1709566200000+0100)/                      |
          Mon, 04 Mar 2024 16:30:00.000000000 CET +01:00  |
          Mon, 04 Mar 2024 15:30:00.000000000 UTC +00:00  |
          2024-03-04 16:30:00.000 Europe/Berlin           |
          """)
  void spellingsOfProgramsAreRead(String text, @Nullable ZoneId zone)
      throws MalformedLineException {
    TimeFormat times = new TimeFormat(Optional.empty(), Optional.ofNullable(zone));

    assertThat(Instant.ofEpochMilli(times.millis("sent", TextNode.valueOf(text))))
        .isEqualTo("2024-03-04T15:30:00Z");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          Mon Mar  4 03:30:00 PM UTC 2024   | EEE MMM ppd hh:mm:ss a 'UTC' yyyy
          [04/Mar/2024:08:30:00 -0700]      | '['dd/MMM/yyyy:HH:mm:ss XX']'
          ISODate("2024-03-04T15:30:00Z")   | 'ISODate("'yyyy-MM-dd'T'HH:mm:ssX'")'
          2024-03-04 15:30:00.0 +00:00:00   | yyyy-MM-dd HH:mm:ss.S xxx':00'
          March 4, 2024 at 4:30:00 PM GMT+1 | MMMM d, yyyy 'at' h:mm:ss a O
          2024:03:04 15:30:00               | yyyy:MM:dd HH:mm:ss
          2024:03:04 16:30 Europe/Berlin    | yyyy:MM:dd HH:mm VV
          2024-03-04-15.30.00.000000        | yyyy-MM-dd-HH.mm.ss.SSSSSS
          Mar  4 2024  3:30:00:000PM        | MMM ppd yyyy pph:mm:ss:SSSa
          """)
  void otherSpellingsAskForTheirPattern(String text, String pattern) throws MalformedLineException {
    TimeFormat utc = new TimeFormat(Optional.empty(), Optional.of(ZoneOffset.UTC));

    assertThatThrownBy(() -> utc.millis("sent", TextNode.valueOf(text)))
        .hasMessageContaining("--time-format");
    assertThat(Instant.ofEpochMilli(spelled(pattern).millis("sent", TextNode.valueOf(text))))
        .isEqualTo("2024-03-04T15:30:00Z");
  }

  @ParameterizedTest
  @CsvSource({
    "yyyy-MM-dd hh:mm, 2024-03-04 03:30",
    "YYYY-MM-dd HH:mm, 2024-03-04 15:30",
    "yyyy-mm-dd HH:mm, 2024-03-04 15:30",
    "yyyy-MM-DD HH:mm, 2024-03-04 15:30",
    "yyyy-MM-dd HH:mm, 2024-02-30 15:30",
    "dd/MM/yyyy HH:mm, 03/24/2024 15:30",
    "dd/MM/yyyy HH:mm, 1709566200000"
  })
  void aPatternThatDoesNotTellTheTimeGuessesNothing(String pattern, String text) {
    assertThatThrownBy(() -> spelled(pattern).millis("sent", TextNode.valueOf(text)))
        .hasMessageContainingAll("'sent'", "--time-format", pattern, text);
  }

  @ParameterizedTest
  @CsvSource({
    "yy:MM:dd, 98:03:04, 1998-03-04",
    "yy:MM:dd, 69:03:04, 2069-03-04",
    "yyyy:MM:dd, 2098:03:04, 2098-03-04"
  })
  void aYearOfTwoDigitsLiesBetween1970And2069(String pattern, String text, String day)
      throws MalformedLineException {
    assertThat(Instant.ofEpochMilli(spelled(pattern).millis("sent", TextNode.valueOf(text))))
        .isEqualTo(day + "T00:00:00Z");
  }

  @Test
  void aPatternTakesNoNameOfAZone() {
    assertThatThrownBy(() -> new TimePattern("yyyy-MM-dd HH:mm z"))
        .hasMessageContaining("--time-zone");
  }

  private static TimeFormat spelled(String pattern) {
    return new TimeFormat(
        Optional.empty(),
        Optional.of(ZoneId.of("UTC")),
        Optional.empty(),
        Optional.of(new TimePattern(pattern)));
  }

  @Test
  void abbreviationMustFitTheZoneAndTellsARepeatedHourApart() throws MalformedLineException {
    TimeFormat berlin = new TimeFormat(Optional.empty(), Optional.of(ZoneId.of("Europe/Berlin")));

    assertThat(berlin.millis("sent", TextNode.valueOf("2024-10-27 02:30 CET")))
        .isEqualTo(berlin.millis("sent", TextNode.valueOf("2024-10-27 02:30 CEST")) + 3_600_000);
    assertThatThrownBy(() -> berlin.millis("sent", TextNode.valueOf("2024-03-04\t15:30\tPST")))
        .hasMessageContainingAll("PST", "Europe/Berlin then has CET", "--time-zone");
  }

  @Test
  void dateAgainstTheGivenOrderIsRefused() {
    TimeFormat monthFirst =
        new TimeFormat(Optional.empty(), Optional.empty(), Optional.of(TimeFormat.DateOrder.MDY));

    assertThatThrownBy(() -> monthFirst.millis("sent", TextNode.valueOf("24/03/2024 15:30Z")))
        .hasMessageContainingAll("'sent'", "24/03/2024", "no date in the order mdy");
  }

  private static ChatMessage parse(String json, TimeFormat times) throws MalformedLineException {
    String line = "{\"conversation\":\"c\",\"sender\":\"s\",\"text\":\"\",\"ts_ms\":" + json + "}";
    return ChatFormat.parse(line.getBytes(UTF_8), times);
  }
}
