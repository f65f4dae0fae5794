package io.tideline.tools.formats;

import io.tideline.tools.chat.WrittenTime;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The time at the beginning of a line of a WhatsApp chat.
 *
 * @param text with the date first, and in the Gregorian calendar
 * @param isMarked whether a mark of writing direction precedes it
 * @param end where the rest of the line begins
 */
record WhatsAppStamp(Style style, String text, WrittenTime time, boolean isMarked, int end) {
  /** Lines in which the first record must begin. */
  private static final int TITLE_LINES_MAX = 5;

  private static final int BUDDHIST_YEARS_AHEAD = 543;
  private static final Pattern INVISIBLE = Pattern.compile("\\p{Cf}");
  private static final Pattern BUDDHIST_YEAR =
      Pattern.compile("(?U)\\b(\\d{4}|\\d\\d)\\h(?:BE|พ\\.ศ\\.)");

  /** WhatsApp began in 2552. From 88 on, two digits may be a Persian year. */
  private static final Pattern UNMARKED_BUDDHIST_YEAR =
      Pattern.compile(
          "^25[5-9]\\d\\b|(?<=^\\d\\d?[-/.]\\d\\d?[-/.])(?:25[5-9]\\d|5[2-9]|[67]\\d|8[0-7])\\b");

  private static final Pattern CLOCK_FIRST =
      Pattern.compile("(?U)(\\D{0,4}\\d\\d?[:.]\\d\\d.*?),?\\h(\\d+[-/.]\\d+[-/.]\\d+)");

  private static final Pattern LETTER = Pattern.compile("\\p{L}");
  private static final Pattern NUMBER = Pattern.compile("(?U)\\d+");

  /** What surrounds the time. */
  enum Layout {
    ANDROID("(\\p{Cf}*+\\d.{8,48}?)\\h[-–]\\h"),
    IOS("\\p{Cf}*+\\[(.{8,48}?)\\]\\h"),
    OLD_IOS("(\\p{Cf}*+\\d.{8,48}?): ");

    private final Pattern start;

    Layout(String start) {
      this.start = Pattern.compile(start, Pattern.UNICODE_CHARACTER_CLASS);
    }
  }

  /** A file keeps to one style, so a quotation in another is a message's text. */
  record Style(Layout layout, boolean isClockFirst) {
    @Nullable WhatsAppStamp find(String line) {
      WhatsAppStamp stamp = of(line, layout);
      return stamp != null && stamp.style().equals(this) ? stamp : null;
    }
  }

  /** What all times of one phone have in common. */
  record Spelling(
      String separator,
      boolean isLongYearFirst,
      boolean isLongYearLast,
      long numbers,
      boolean hasWords) {}

  /** That of a file's first record. */
  static Optional<WhatsAppStamp> first(String head) {
    return head.lines()
        .filter(line -> !line.isBlank())
        .limit(TITLE_LINES_MAX)
        .flatMap(line -> Arrays.stream(Layout.values()).map(layout -> of(line, layout)))
        .filter(Objects::nonNull)
        .findFirst();
  }

  private static @Nullable WhatsAppStamp of(String line, Layout layout) {
    Matcher found = layout.start.matcher(line);
    if (!found.lookingAt()) {
      return null;
    }
    String text =
        BUDDHIST_YEAR
            .matcher(INVISIBLE.matcher(found.group(1)).replaceAll("").strip())
            .replaceFirst(year -> gregorian(Integer.parseInt(year.group(1))));
    Optional<WrittenTime> time = WrittenTime.of(text);
    Matcher clockFirst = CLOCK_FIRST.matcher(text);
    boolean isClockFirst = time.isEmpty() && clockFirst.matches();
    if (isClockFirst) {
      text = clockFirst.group(2) + ", " + clockFirst.group(1);
      time = WrittenTime.of(text);
    }
    Matcher unmarked = UNMARKED_BUDDHIST_YEAR.matcher(text);
    if (unmarked.find()) {
      text = unmarked.replaceFirst(gregorian(Integer.parseInt(unmarked.group())));
      time = WrittenTime.of(text);
    }
    if (time.isEmpty() || !time.get().hasClock()) {
      return null;
    }
    boolean isMarked = Character.getType(line.charAt(0)) == Character.FORMAT;
    return new WhatsAppStamp(
        new Style(layout, isClockFirst), text, time.get(), isMarked, found.end());
  }

  private static String gregorian(int buddhistYear) {
    return Integer.toString(buddhistYear + (buddhistYear < 100 ? 2500 : 0) - BUDDHIST_YEARS_AHEAD);
  }

  Spelling spelling() {
    WrittenTime.Numbers date = time.numbers();
    return new Spelling(
        date.separator(),
        date.first() > 99,
        date.third() > 99,
        NUMBER.matcher(text).results().count(),
        LETTER.matcher(text).find());
  }
}
