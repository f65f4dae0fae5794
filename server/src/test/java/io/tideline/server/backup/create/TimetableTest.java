package io.tideline.server.backup.create;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TimetableTest {

  @ParameterizedTest
  @CsvSource({
    "P1D,   2027-03-01T02:45:00Z, 2027-03-02T02:30:00Z, 2027-03-02T04:30:00Z",
    "P1D,   2027-03-01T02:30:00Z, 2027-03-02T02:30:00Z, 2027-03-02T04:30:00Z",
    "P1D,   2027-03-01T02:29:59Z, 2027-03-01T02:30:00Z, 2027-03-01T04:30:00Z",
    "PT1H,  2027-03-01T09:10:00Z, 2027-03-01T09:30:00Z, 2027-03-01T10:30:00Z",
    "PT6H,  2027-03-01T21:00:00Z, 2027-03-02T02:30:00Z, 2027-03-02T04:30:00Z",
    "P7D,   2027-03-01T12:00:00Z, 2027-03-04T02:30:00Z, 2027-03-04T16:30:00Z",
  })
  void backupsAreDueAtFixedTimes(Duration interval, Instant last, Instant next, Instant deadline) {
    Timetable timetable = new Timetable(interval.toMillis(), Duration.ofMinutes(150).toMillis());

    assertThat(Instant.ofEpochMilli(timetable.nextAfter(last.toEpochMilli()))).isEqualTo(next);
    assertThat(Instant.ofEpochMilli(timetable.deadlineAfter(last.toEpochMilli())))
        .isEqualTo(deadline);
  }
}
