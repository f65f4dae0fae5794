package io.tideline.tools.formats;

import io.tideline.tools.chat.TimeFormat;
import io.tideline.tools.chat.TimeFormat.DateOrder;
import io.tideline.tools.chat.WrittenTime;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.LocalDate;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Tells the times that stand for "never" in a column of deletions or edits that has no nulls. */
final class SentinelTimes {
  /** Zero, and the ends of the calendars of MySQL, PostgreSQL, SQL Server and Go. */
  private static final Pattern ENDS =
      Pattern.compile(
          "-1|0[.0]*|-?infinity|(000[01]|1000|1753|[29]999)-\\d\\d-\\d\\d.*|2038-01-19.*");

  private static final Pattern NUMBER = Pattern.compile("\\d{9,19}(\\.\\d*)?");

  /** The year 5138 in seconds. A larger number has a finer unit. */
  private static final double SECONDS_END = 1e11;

  private static final int YEAR_MAX = 2998;

  /** Zones, clocks and dates without a time can put a real deletion a little before its message. */
  private static final int EARLY_DAYS_MAX = 2;

  private SentinelTimes() {}

  /**
   * Whether {@code value} ends a calendar or lies days before {@code written}. It needs neither
   * zone nor unit, and says no if in doubt, so that no deleted message returns.
   */
  static boolean meansNever(String value, String written, TimeFormat times) {
    if (ENDS.matcher(value).matches()) {
      return true;
    }
    Optional<LocalDate> latest = days(value, times).stream().max(Comparator.naturalOrder());
    if (latest.isEmpty()) {
      return false;
    }
    LocalDate earliest =
        days(written, times).stream().min(Comparator.naturalOrder()).orElse(LocalDate.EPOCH);
    return latest.get().getYear() > YEAR_MAX
        || latest.get().plusDays(EARLY_DAYS_MAX).isBefore(earliest);
  }

  /** The days that a value can mean. */
  private static List<LocalDate> days(String value, TimeFormat times) {
    if (times.pattern().isEmpty() && NUMBER.matcher(value).matches()) {
      double seconds = Double.parseDouble(value);
      while (seconds >= SECONDS_END) {
        seconds /= 1000;
      }
      return List.of(LocalDate.ofEpochDay(Duration.ofSeconds((long) seconds).toDays()));
    }
    WrittenTime time = times.read(value).orElse(null);
    if (time == null) {
      return List.of();
    }
    List<DateOrder> orders =
        times
            .order()
            .or(time::provenOrder)
            .map(List::of)
            .orElse(List.of(DateOrder.DMY, DateOrder.MDY));
    try {
      return orders.stream().map(time::date).toList();
    } catch (DateTimeException noSuchDay) {
      return List.of();
    }
  }
}
