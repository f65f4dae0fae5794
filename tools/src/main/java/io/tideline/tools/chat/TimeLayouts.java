package io.tideline.tools.chat;

import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Times as programs and APIs print them. Each layout is rewritten to one that {@link WrittenTime}
 * reads. Chats do not use these, because there they would be a message's text.
 */
public final class TimeLayouts {
  private static final int LENGTH_MAX = 120;

  private record Rewrite(Pattern layout, String usual) {
    Rewrite(String layout, String usual) {
      this(Pattern.compile(layout), usual);
    }
  }

  /** Each applies to the result of those before it. */
  private static final List<Rewrite> REWRITES =
      List.of(
          new Rewrite("\\h+", " "),
          new Rewrite("\u2212", "-"),
          // MongoDB's shell, a web server's log, and Go's monotonic clock.
          new Rewrite("^ISODate\\([\"'](.*)[\"']\\)$", "$1"),
          new Rewrite("^\\[?(\\d\\d)/(\\p{Alpha}{3})/(\\d{4}):([^]]*)]?$", "$1 $2 $3 $4"),
          new Rewrite(" m=[-+][\\d.]+$", ""),
          // The year after the clock: C's ctime, date, git, Java's Date, and Twitter.
          new Rewrite(
              "^(?:\\p{Alpha}{3} )?(\\p{Alpha}{3} \\d\\d?) (\\d\\d?:[\\d:.]+(?: [AP]M)?)( \\S+)? (\\d{4})( \\S+)?$",
              "$1 $4 $2$3$5"),
          new Rewrite(
              "^\\p{Alpha}{3} (\\d\\d? \\p{Alpha}{3}) (\\d\\d:[\\d:]+ \\S+) (\\d{4})$", "$1 $3 $2"),
          // ISO 8601 without separators, Exif, DB2, and SQL Server's milliseconds.
          new Rewrite("^(\\d{14})(\\d{3})$", "$1.$2"),
          new Rewrite("^(\\d{8}T?\\d{4})(?=$|[-+Z])", "$1\\00"),
          new Rewrite(
              "^((?:19|20)\\d\\d)(\\d\\d)(\\d\\d)[T _]?(\\d\\d):?(\\d\\d):?(\\d\\d)(?!\\d)",
              "$1-$2-$3 $4:$5:$6"),
          new Rewrite("^(\\d{4}):(\\d\\d):(\\d\\d) ", "$1-$2-$3 "),
          new Rewrite("^(\\d{4}-\\d\\d-\\d\\d)-(\\d\\d\\.\\d\\d\\.)", "$1 $2"),
          new Rewrite("(\\d:\\d\\d:\\d\\d):(\\d{3})(?!\\d)", "$1.$2"),
          // Zones: a region, one digit, seconds, and a name beside its offset.
          new Rewrite(" (\\p{Alpha}+/[-+\\w/]+)$", "[$1]"),
          new Rewrite("((?:GMT|UTC| )[-+])(\\d(?::\\d\\d)?)$", "$1\\0$2"),
          new Rewrite("( [-+]\\d\\d:\\d\\d):00$", "$1"),
          new Rewrite("( [-+]\\d{4}) [-+]\\d{2,4}$", "$1"),
          new Rewrite(" \\p{Upper}{3,5}( [-+]\\d\\d:?\\d\\d)$", "$1"));

  /** A zone such as CST, which is another one in each country. */
  private static final Pattern ABBREVIATED =
      Pattern.compile("(.*\\d:\\d\\d[\\d:.,]*(?: ?[AP]M)?) (?!UTC|GMT)(\\p{Upper}{3,5})");

  /**
   * Most times need no rewrite. {@link WrittenTime} would take these letters for a part of the day.
   */
  static final Pattern MAY_BE_ABBREVIATED = Pattern.compile("\\h\\p{Upper}{3}");

  private TimeLayouts() {}

  /** As {@link WrittenTime#of}. It leaves out the zone's {@link #abbreviation}. */
  public static Optional<WrittenTime> read(String text) {
    Optional<WrittenTime> plain = WrittenTime.of(text);
    if (plain.isPresent() && !MAY_BE_ABBREVIATED.matcher(text).find()) {
      return plain;
    }
    String usual = usual(text);
    Matcher abbreviated = ABBREVIATED.matcher(usual);
    return WrittenTime.of(abbreviated.matches() ? abbreviated.group(1) : usual).or(() -> plain);
  }

  static Optional<String> abbreviation(String text) {
    Matcher abbreviated = ABBREVIATED.matcher(usual(text));
    return abbreviated.matches() ? Optional.of(abbreviated.group(2)) : Optional.empty();
  }

  private static String usual(String text) {
    String usual = text;
    for (Rewrite rewrite : text.length() > LENGTH_MAX ? List.<Rewrite>of() : REWRITES) {
      usual = rewrite.layout().matcher(usual).replaceAll(rewrite.usual());
    }
    return usual;
  }
}
