package io.tideline.tools.chat;

import static java.util.Objects.requireNonNullElse;

import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The common spellings of times in tables and logs: those of {@link WrittenTime}, and some that
 * programs print. Chats do not use the latter, because there they would be a message's text.
 */
public final class TimeLayouts {
  private static final int LENGTH_MAX = 120;

  private static final List<TimePattern> OF_PROGRAMS =
      Stream.of(
              // ISO 8601 without separators.
              "uuuuMMdd'T'HHmm[ss][.SSSSSS][.SSS][XXX][X]",
              "uuuuMMddHHmm[X]",
              "uuuuMMddHHmmss[.SSSSSS][.SSS][XXX][X]",
              "uuuuMMddHHmmssSSS",
              // C's ctime, date, Java's Date, Twitter and git.
              "EEE MMM d HH:mm:ss[ XX] uuuu[ XX]",
              "uuuu-MM-dd HH:mm:ss[.SSSSSS][.SSS] VV")
          .map(TimePattern::new)
          .toList();

  /** A zone such as CST, which is another one in each country. A year or an offset may follow. */
  private static final Pattern ABBREVIATED =
      Pattern.compile(
          "(.*\\d:\\d\\d[\\d:.,]*(?: ?[AP]M)?(?: \\d{4})?) (\\p{Upper}{3,5})( [-+\\d][\\d:]+)?");

  /** {@link WrittenTime} would take these letters for a part of the day. */
  static final Pattern MAY_BE_ABBREVIATED = Pattern.compile("\\h\\p{Upper}{3}");

  private TimeLayouts() {}

  /** As {@link WrittenTime#of}. It leaves out the zone's {@link #abbreviation}. */
  public static Optional<WrittenTime> read(String text) {
    Optional<WrittenTime> plain = WrittenTime.of(text);
    if (text.length() > LENGTH_MAX
        || (plain.isPresent() && !MAY_BE_ABBREVIATED.matcher(text).find())) {
      return plain;
    }
    String rest = withoutAbbreviation(singleBlanks(text));
    return WrittenTime.of(rest)
        .or(() -> OF_PROGRAMS.stream().flatMap(pattern -> pattern.read(rest).stream()).findFirst())
        .or(() -> plain);
  }

  private static String withoutAbbreviation(String text) {
    Matcher parts = ABBREVIATED.matcher(text);
    if (!parts.matches()) {
      return text;
    }
    String after = requireNonNullElse(parts.group(3), "");
    boolean isUtc = parts.group(2).matches("UTC|GMT") && !after.matches(" [-+].*");
    return parts.group(1) + (isUtc ? " +0000" : "") + after;
  }

  static Optional<String> abbreviation(String text) {
    Matcher parts = ABBREVIATED.matcher(singleBlanks(text));
    return parts.matches() ? Optional.of(parts.group(2)) : Optional.empty();
  }

  private static String singleBlanks(String text) {
    return text.replaceAll("\\h+", " ");
  }
}
