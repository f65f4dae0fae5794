package io.tideline.tools.chat;

import io.tideline.tools.chat.TimeFormat.DateOrder;
import java.time.DateTimeException;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.Month;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A date and time as databases, spreadsheets and phones spell it, taken apart. It may leave open
 * the order of day and month, and the zone.
 *
 * <p>The formatters of {@code java.time} read one spelling of one locale each, and a file names
 * neither. So one pattern finds the parts, and {@code java.time} checks their values.
 */
public final class WrittenTime {
  private static final int LENGTH_MAX = 120;

  /** Years of two digits from here on belong to the 20th century. No time is before 1970. */
  private static final int CENTURY_PIVOT = 70;

  /** The words for parts of the day, each with the first of the twelve hours that it can mean. */
  private static final Map<String, Integer> DAY_PERIODS = new HashMap<>();

  static {
    period(0, "am vorm morgens fm ap öö sa πμ ص 上午 凌晨 清晨 早上 午前 오전 새벽");
    period(0, "damanhã damadrugada delamañana delamadrugada inthemorning");
    period(6, "mittags 中午 meiodia delmediodía noon");
    period(12, "pm nachm abends em ip ös ch μμ م 下午 傍晚 午後 오후 저녁");
    period(12, "datarde delatarde intheafternoon intheevening");
    period(18, "nachts 晚上 밤 danoite meianoite delanoche atnight midnight");
  }

  private static final String DATE =
      """
      (?:(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*,?\\x20)?
      (?: (?<a>\\d{1,4}) (?<separator>[-/.年]\\x20?) (?<b>\\d{1,2}) [-/.月]\\x20? (?<c>\\d{1,4}) [.日]?
        | (?: (?<dayFirst>\\d{1,2}) \\.?[-\\x20] (?<monthSecond>[a-z]{3,9}) \\.?
            | (?<monthFirst>[a-z]{3,9}) \\.?\\x20 (?<daySecond>\\d{1,2}) (?:st|nd|rd|th)? )
          ,?[-\\x20] (?<year>\\d{4}|\\d\\d) )
      (?!\\d)
      """;

  private static final String CLOCK =
      """
      (?: (?: t | \\x20?,?\\x20? (?:(?:at|um|à|às|klo|kl\\.?|г\\.,?)\\x20)? )
          (?: (?<before>\\p{L}{1,3}) \\x20? )?
          (?<hour>\\d{1,2}) [:.] (?<minute>\\d\\d)
          (?: [:.] (?<second>\\d\\d) (?: [.,] (?<fraction>\\d{1,9}) )? )?
          (?: \\x20? (?<after>\\p{L}[-\\p{L}.\\x20]{0,18}?) )?? )?
      """;

  /** A name after an offset only repeats it. */
  private static final String ZONE =
      """
      \\x20? (?<utc>z|utc|gmt)?
      (?: (?<offset>[-+]\\d\\d(?::?\\d\\d)?) (?: \\x20[a-z]{3,5} | \\x20\\([^()]+\\) )? )?
      (?: \\[ (?<region>[^\\]]+) \\] )?
      """;

  private static final Pattern SPELLING =
      Pattern.compile(
          DATE + CLOCK + ZONE, Pattern.COMMENTS | Pattern.CASE_INSENSITIVE | Pattern.UNICODE_CASE);

  private final Matcher parts;

  /** The numbers of a date, as they stand. */
  public record Numbers(int first, String separator, int second, int third) {
    /** Whether it is more than a day before {@code other}, if the year comes last. */
    boolean isWellBefore(Numbers other, DateOrder order) {
      return roughDay(order) + 1 < other.roughDay(order);
    }

    private int roughDay(DateOrder order) {
      return third * 12 * 31 + (order == DateOrder.DMY ? second * 31 + first : first * 31 + second);
    }
  }

  private WrittenTime(Matcher parts) {
    this.parts = parts;
  }

  private static void period(int firstHour, String words) {
    List.of(words.split(" ")).forEach(word -> DAY_PERIODS.put(word, firstHour));
  }

  /** Empty unless the text has the shape of a date. Its values are not checked yet. */
  public static Optional<WrittenTime> of(String text) {
    if (text.length() > LENGTH_MAX) {
      return Optional.empty();
    }
    Matcher parts = SPELLING.matcher(plain(text));
    return parts.matches() ? Optional.of(new WrittenTime(parts)) : Optional.empty();
  }

  /** With ASCII digits and single blanks, and without marks of writing direction. */
  private static String plain(String text) {
    StringBuilder plain = new StringBuilder(text.length());
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (Character.isDigit(c)) {
        plain.append(Character.digit(c, 10));
      } else if (Character.isSpaceChar(c)) {
        if (!plain.isEmpty() && plain.charAt(plain.length() - 1) != ' ') {
          plain.append(' ');
        }
      } else if (Character.getType(c) != Character.FORMAT) {
        plain.append(c == '،' ? ',' : c);
      }
    }
    return plain.toString().strip();
  }

  /** Whether it has a time of day. */
  public boolean hasClock() {
    return parts.group("hour") != null;
  }

  /**
   * Whether its date is three numbers that do not begin with a year of four digits, or one marked
   * as such.
   */
  public boolean needsOrder() {
    return parts.group("a") != null
        && parts.group("a").length() <= 2
        && !parts.group("separator").startsWith("年");
  }

  /** Zeros if the month is a word. */
  public Numbers numbers() {
    String separator = parts.group("separator");
    return new Numbers(number("a"), separator == null ? "" : separator, number("b"), number("c"));
  }

  /** Whether it can be read with a year of two digits first. */
  boolean fitsYearFirst() {
    return needsOrder() && parts.group("a").length() == 2 && number("b") <= 12 && number("c") <= 31;
  }

  /** The order that this date proves, by a day above 12. A year of two digits counts as last. */
  public Optional<DateOrder> provenOrder() {
    if (!needsOrder() || (number("a") > 12) == (number("b") > 12)) {
      return Optional.empty();
    }
    return Optional.of(number("a") > 12 ? DateOrder.DMY : DateOrder.MDY);
  }

  /** Whether it is one date if the day comes first, and another if the month does. */
  boolean isAmbiguous() {
    return needsOrder()
        && number("a") != number("b")
        && Math.min(number("a"), number("b")) >= 1
        && Math.max(number("a"), number("b")) <= 12;
  }

  /**
   * @param order counts only if it {@link #needsOrder}
   * @throws DateTimeException if there is no such day
   */
  public LocalDate date(DateOrder order) {
    if (parts.group("a") == null) {
      return parts.group("dayFirst") != null
          ? LocalDate.of(year("year"), month("monthSecond"), number("dayFirst"))
          : LocalDate.of(year("year"), month("monthFirst"), number("daySecond"));
    }
    return switch (needsOrder() ? order : DateOrder.YMD) {
      case DMY -> LocalDate.of(year("c"), number("b"), number("a"));
      case MDY -> LocalDate.of(year("c"), number("a"), number("b"));
      case YMD -> LocalDate.of(year("a"), number("b"), number("c"));
    };
  }

  /**
   * Midnight if it has no time of day.
   *
   * @throws DateTimeException if there is no such time
   */
  LocalTime clock() {
    String fraction = parts.group("fraction");
    int nanos = fraction == null ? 0 : Integer.parseInt((fraction + "00000000").substring(0, 9));
    return LocalTime.of(hour(), number("minute"), number("second"), nanos);
  }

  /**
   * @throws DateTimeException if there is no such zone
   */
  Optional<ZoneId> zone() {
    if (parts.group("offset") != null) {
      return Optional.of(ZoneOffset.of(parts.group("offset")));
    }
    return parts.group("utc") != null
        ? Optional.of(ZoneOffset.UTC)
        : Optional.ofNullable(parts.group("region")).map(ZoneId::of);
  }

  private int hour() {
    int hour = number("hour");
    String before = parts.group("before");
    String after = parts.group("after");
    if (before == null && after == null) {
      return hour;
    }
    Integer first = DAY_PERIODS.get(letters(before) + letters(after));
    if (first == null || hour > 23) {
      throw new DateTimeException("no time of day");
    }
    int meant = (first + Math.floorMod(hour - first, 12)) % 24;
    if (hour > 12 && hour != meant) {
      throw new DateTimeException("the hour is not in that part of the day");
    }
    return meant;
  }

  private static String letters(@Nullable String words) {
    return words == null
        ? ""
        : words.replace(".", "").replace(" ", "").replace("-", "").toLowerCase(Locale.ROOT);
  }

  private Month month(String group) {
    String name = parts.group(group).toUpperCase(Locale.ROOT);
    for (Month month : Month.values()) {
      if (month.name().startsWith(name)) {
        return month;
      }
    }
    throw new DateTimeException("no month");
  }

  private int year(String group) {
    int year = number(group);
    if (parts.group(group).length() != 2) {
      return year;
    }
    return year + (year < CENTURY_PIVOT ? 2000 : 1900);
  }

  private int number(String group) {
    String digits = parts.group(group);
    return digits == null ? 0 : Integer.parseInt(digits);
  }
}
