package io.tideline.tools.chat;

import com.fasterxml.jackson.databind.JsonNode;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * How the times of a log are read: numbers since 1970, also in quotes, or a {@link WrittenTime}.
 * What is ambiguous is refused, with the option that settles it.
 *
 * @param unit of numbers. If empty they are milliseconds, unless their size suggests another unit
 * @param zone of dates without an offset. If empty such dates are refused
 * @param order of dates such as 01/02/2024. If empty they are refused, unless only one order fits
 * @param pattern of every time. If empty, numbers and the common spellings are read
 */
public record TimeFormat(
    Optional<Unit> unit,
    Optional<ZoneId> zone,
    Optional<DateOrder> order,
    Optional<TimePattern> pattern) {
  /** Nothing is said about the log. */
  public static final TimeFormat UNKNOWN = new TimeFormat(Optional.empty(), Optional.empty());

  /** Every number is milliseconds, as in a store. */
  public static final TimeFormat MILLIS = new TimeFormat(Optional.of(Unit.MS), Optional.empty());

  /**
   * From March 1973 on. The span is as wide as the step between two units, so that a number falls
   * into it in at most one of them.
   */
  private static final BigDecimal LIKELY_MILLIS_MIN = BigDecimal.TEN.pow(11);

  private static final BigDecimal LIKELY_MILLIS_END = BigDecimal.TEN.pow(14);
  private static final BigDecimal MILLIS_MAX = BigDecimal.valueOf(Long.MAX_VALUE);
  private static final Pattern NUMBER =
      Pattern.compile("[-+]?\\d{1,30}(\\.\\d{1,30})?([eE][-+]?\\d{1,2})?");

  /**
   * Such as 20240229123000. As milliseconds it would be in 2611, or without its seconds in 1976.
   */
  private static final Pattern DIGITS_OF_A_DATE =
      Pattern.compile(
          "(19[7-9]|20\\d)\\d(0[1-9]|1[0-2])[0-3]\\d[0-2]\\d[0-5]\\d([0-5]\\d(\\.\\d{1,9}|\\d{3})?)?");

  /** From 2001 to 2286, no number looks like such a date. */
  private static final long PLAIN_MILLIS_MIN = 1_000_000_000_000L;

  private static final long PLAIN_MILLIS_END = 10 * PLAIN_MILLIS_MIN;

  /** Its number counts from 1970 in UTC, whatever offset follows. */
  private static final Pattern DOT_NET_DATE =
      Pattern.compile("/Date\\((\\d{1,15})([-+]\\d{4})?\\)/");

  /** The orders of day, month and year, named as on the command line. */
  public enum DateOrder {
    DMY,
    MDY,
    YMD;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** The units of numbers, named as on the command line. */
  public enum Unit {
    S("seconds", 3),
    MS("milliseconds", 0),
    US("microseconds", -3),
    NS("nanoseconds", -6);

    private final String plural;
    private final int millisExponent;

    Unit(String plural, int millisExponent) {
      this.plural = plural;
      this.millisExponent = millisExponent;
    }

    private BigDecimal toMillis(BigDecimal number) {
      return number.scaleByPowerOfTen(millisExponent);
    }

    private boolean isLikely(BigDecimal number) {
      BigDecimal millis = toMillis(number);
      return millis.compareTo(LIKELY_MILLIS_MIN) >= 0 && millis.compareTo(LIKELY_MILLIS_END) < 0;
    }

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Nothing is said about the order of day and month. */
  public TimeFormat(Optional<Unit> unit, Optional<ZoneId> zone) {
    this(unit, zone, Optional.empty());
  }

  /** Nothing is said about the spelling. */
  public TimeFormat(Optional<Unit> unit, Optional<ZoneId> zone, Optional<DateOrder> order) {
    this(unit, zone, order, Optional.empty());
  }

  /** This format, with what it leaves open taken from {@code other}. */
  public TimeFormat or(TimeFormat other) {
    return new TimeFormat(
        unit.or(other::unit),
        zone.or(other::zone),
        order.or(other::order),
        pattern.or(other::pattern));
  }

  /** The parts of a time; empty unless it is spelled as this format expects. */
  public Optional<WrittenTime> read(String text) {
    return pattern.isPresent() ? pattern.get().read(text) : TimeLayouts.read(text);
  }

  long millis(JsonNode time) throws MalformedLineException {
    return millis(ChatFormat.TIME_MILLIS, time);
  }

  /**
   * Milliseconds since 1970, rounded down.
   *
   * @param field names the value in errors
   * @throws OpenQuestionException if it takes an option to read the value
   */
  public long millis(String field, JsonNode time) throws MalformedLineException {
    if (pattern.isPresent()) {
      return ofDate(
          field, time, read(time.asText().strip()).orElseThrow(() -> notATime(field, time)));
    }
    if (time.isLong() && isPlainMillis(time.longValue())) {
      return time.longValue();
    }
    String text = time.asText().strip();
    boolean isDate = unit.isEmpty() && DIGITS_OF_A_DATE.matcher(text).matches();
    if (time.isNumber() && !isDate) {
      return ofNumber(field, time, time.decimalValue());
    }
    if (NUMBER.matcher(text).matches() && !isDate) {
      return ofNumber(field, time, new BigDecimal(text));
    }
    Matcher dotNet = DOT_NET_DATE.matcher(text);
    if (dotNet.matches()) {
      return Long.parseLong(dotNet.group(1));
    }
    return ofDate(field, time, read(text).orElseThrow(() -> notATime(field, time)));
  }

  /** The usual case, which needs no decimal arithmetic. */
  private boolean isPlainMillis(long number) {
    return unit.orElse(Unit.MS) == Unit.MS
        && number >= PLAIN_MILLIS_MIN
        && number < PLAIN_MILLIS_END;
  }

  private long ofNumber(String field, JsonNode time, BigDecimal number)
      throws MalformedLineException {
    if (unit.isEmpty()) {
      Unit likely =
          Arrays.stream(Unit.values()).filter(u -> u.isLikely(number)).findAny().orElse(Unit.MS);
      if (likely != Unit.MS) {
        throw new OpenQuestionException(
            "'%s' is %s, which looks like %s (%s): say so with --time-unit %s, or insist with"
                    .formatted(
                        field,
                        number.toPlainString(),
                        likely.plural,
                        Instant.ofEpochMilli(likely.toMillis(number).longValue()),
                        likely)
                + " --time-unit ms");
      }
    }
    BigDecimal millis = unit.orElse(Unit.MS).toMillis(number);
    if (millis.signum() < 0 || millis.compareTo(MILLIS_MAX) > 0) {
      throw notATime(field, time);
    }
    return millis.setScale(0, RoundingMode.FLOOR).longValueExact();
  }

  private long ofDate(String field, JsonNode time, WrittenTime written)
      throws MalformedLineException {
    try {
      LocalDateTime local = written.clock().atDate(day(field, time, written));
      Optional<ZoneId> where = written.zone().or(this::zone);
      if (where.isEmpty()) {
        throw new OpenQuestionException(
            "'%s' is %s, which has no offset: name its zone with --time-zone, for example UTC"
                .formatted(field, ChatFormat.shorten(time)));
      }
      ZonedDateTime zoned = local.atZone(where.get());
      if (written.zone().isEmpty()
          && TimeLayouts.MAY_BE_ABBREVIATED.matcher(time.asText()).find()) {
        zoned = asAbbreviated(field, time, zoned);
      }
      long millis = zoned.toInstant().toEpochMilli();
      if (millis < 0) {
        throw notATime(field, time);
      }
      return millis;
    } catch (DateTimeException notADate) {
      throw notATime(field, time);
    }
  }

  /** An abbreviation must be the named zone's. It then tells apart an hour that occurs twice. */
  private static ZonedDateTime asAbbreviated(String field, JsonNode time, ZonedDateTime zoned)
      throws OpenQuestionException {
    Optional<String> given = TimeLayouts.abbreviation(time.asText().strip());
    DateTimeFormatter name = DateTimeFormatter.ofPattern("zzz", Locale.US);
    return Stream.of(zoned, zoned.withLaterOffsetAtOverlap())
        .filter(one -> given.isEmpty() || name.format(one).equals(given.get()))
        .findFirst()
        .orElseThrow(
            () ->
                new OpenQuestionException(
                    "'%s' is %s, but %s then has %s: name the right zone with --time-zone"
                        .formatted(
                            field, ChatFormat.shorten(time), zoned.getZone(), name.format(zoned))));
  }

  private LocalDate day(String field, JsonNode time, WrittenTime written)
      throws MalformedLineException {
    if (order.isEmpty() && written.isAmbiguous()) {
      throw new OpenQuestionException(
          "'%s' is %s, which is %s with --date-order dmy and %s with --date-order mdy: say which%s"
              .formatted(
                  field,
                  ChatFormat.shorten(time),
                  written.date(DateOrder.DMY),
                  written.date(DateOrder.MDY),
                  written.fitsYearFirst() ? ", or ymd if the year comes first" : ""));
    }
    DateOrder chosen = order.isPresent() ? order.get() : ownOrder(field, time, written);
    try {
      return written.date(chosen);
    } catch (DateTimeException noSuchDay) {
      if (order.isEmpty() || !written.needsOrder()) {
        throw noSuchDay;
      }
      throw new MalformedLineException(
          "'%s' is %s, which is no date in the order %s: see --date-order"
              .formatted(field, ChatFormat.shorten(time), chosen));
    }
  }

  private static DateOrder ownOrder(String field, JsonNode time, WrittenTime written)
      throws OpenQuestionException {
    DateSurvey alone = DateSurvey.ofValues();
    alone.add(written);
    return alone.order(field, time.asText()).orElse(DateOrder.DMY);
  }

  private MalformedLineException notATime(String field, JsonNode time) {
    String found = ChatFormat.shorten(time);
    return new MalformedLineException(
        pattern.isPresent()
            ? "'%s' must be a time since 1970 that fits --time-format \"%s\", found %s"
                .formatted(field, pattern.get(), found)
            : "'%s' must be milliseconds since 1970, or a time since then such as 2026-01-05T09:00:00Z, found %s%s"
                .formatted(
                    field,
                    found,
                    time.isTextual() ? ": give another spelling with --time-format" : ""));
  }
}
