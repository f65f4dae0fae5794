package io.tideline.tools.chat;

import java.time.DateTimeException;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.ResolverStyle;
import java.time.temporal.ChronoField;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalQueries;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** One spelling of times, as a pattern of {@link DateTimeFormatter} with English names. */
public final class TimePattern {
  /** Two digits mean 1970 to 2069, as in the spellings that need no pattern. */
  private static final int SHORT_YEARS_END = 2070;

  private final String pattern;
  private final DateTimeFormatter formatter;
  private final boolean hasClock;
  private final boolean hasShortYear;

  /**
   * @throws IllegalArgumentException if it is no pattern, or one that would guess a zone
   */
  public TimePattern(String pattern) {
    String letters = pattern.replaceAll("'[^']*'", "");
    if (letters.matches(".*[zv].*")) {
      throw new IllegalArgumentException(
          "the name of a zone may mean several; put it in apostrophes, and add --time-zone");
    }
    this.pattern = pattern;
    this.hasClock = letters.matches(".*[HhKkmsa].*");
    this.hasShortYear = letters.matches("[^yu]*(yy|uu)[^yu]*");
    this.formatter =
        new DateTimeFormatterBuilder()
            .parseCaseInsensitive()
            .appendPattern(pattern)
            .parseDefaulting(ChronoField.ERA, 1)
            .toFormatter(Locale.US)
            .withResolverStyle(ResolverStyle.STRICT);
  }

  /** Empty if the text does not fit, or leaves the day or the hour open. */
  Optional<WrittenTime> read(String text) {
    try {
      TemporalAccessor time = formatter.parse(text);
      LocalDateTime local =
          hasClock ? LocalDateTime.from(time) : LocalDate.from(time).atStartOfDay();
      if (hasShortYear && local.getYear() >= SHORT_YEARS_END) {
        local = local.minusYears(100);
      }
      ZoneId zone = time.query(TemporalQueries.zone());
      ZoneOffset offset = time.query(TemporalQueries.offset());
      return WrittenTime.of(
          local + (offset != null ? offset.toString() : zone != null ? "[" + zone + "]" : ""));
    } catch (DateTimeException doesNotFit) {
      return Optional.empty();
    }
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof TimePattern that && pattern.equals(that.pattern);
  }

  @Override
  public int hashCode() {
    return pattern.hashCode();
  }

  @Override
  public String toString() {
    return pattern;
  }
}
