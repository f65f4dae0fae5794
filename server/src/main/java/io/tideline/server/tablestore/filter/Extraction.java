package io.tideline.server.tablestore.filter;

import com.google.protobuf.ByteString;
import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.tideline.proto.internal.tablestore.SingleFilter;
import io.tideline.server.tablestore.wire.OtsException;
import io.tideline.server.tablestore.wire.Variant;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Takes a value out of a string: the first group of a regular expression, or else its whole match.
 * RE2 does not backtrack, so a match costs at most the string's length times the program's size.
 */
final class Extraction {

  /** Tablestore's own limit. */
  private static final int REGEX_BYTES_MAX = 256;

  /** RE2 compiles a counted repetition into copies, and nested ones multiply. */
  private static final int COPIES_MAX = 1_000;

  /** Its matcher recurses along a program, so the size of one must fit the stack. */
  private static final int PROGRAM_SIZE_MAX = 1_000;

  /** A step of a program takes as long as to look at so many bytes. */
  private static final long STEP_BYTES = 4;

  private static final Pattern COUNT = Pattern.compile("(\\)|\\\\E)?\\{(?:\\d+,)?(\\d{1,9}),?\\}");
  private static final Pattern DECIMAL =
      Pattern.compile("[+-]?(\\d+\\.?\\d*|\\.\\d+)([eE][+-]?\\d+)?");

  private final Pattern pattern;
  private final SingleFilter.Extraction.Cast cast;

  Extraction(SingleFilter.Extraction rule) {
    if (rule.getRegexBytes().size() > REGEX_BYTES_MAX) {
      throw OtsException.invalid(
          "The regular expression has %d bytes; the limit is %d."
              .formatted(rule.getRegexBytes().size(), REGEX_BYTES_MAX));
    }
    pattern = compile(rule.getRegex());
    cast = rule.getCast();
  }

  /** Null unless the value is a string that matches, and the match is of the type to cast to. */
  @Nullable Variant from(Variant value, LongConsumer work) {
    if (!(value instanceof Variant.Text(ByteString utf8))) {
      return null;
    }
    Matcher matcher = matcher(pattern, utf8.toStringUtf8(), work);
    String found = matcher.find() ? matcher.group(Math.min(1, pattern.groupCount())) : null;
    if (found == null) {
      return null;
    }
    return switch (cast) {
      case STRING -> Variant.Text.of(found);
      case DOUBLE ->
          matcher(DECIMAL, found, work).matches()
              ? new Variant.Real(Double.parseDouble(found))
              : null;
      case INTEGER -> integer(found);
    };
  }

  private static Matcher matcher(Pattern pattern, String text, LongConsumer work) {
    return pattern.matcher(new PacedText(text, STEP_BYTES * pattern.programSize(), work));
  }

  /** A matcher cannot be interrupted, but it asks for each character. */
  private record PacedText(String text, long characterBytes, LongConsumer work)
      implements CharSequence {

    @Override
    public char charAt(int index) {
      work.accept(characterBytes);
      return text.charAt(index);
    }

    @Override
    public int length() {
      return text.length();
    }

    @Override
    public CharSequence subSequence(int start, int end) {
      return text.substring(start, end);
    }

    @Override
    public String toString() {
      return text;
    }
  }

  private static @Nullable Variant integer(String text) {
    try {
      return new Variant.Int(Long.parseLong(text));
    } catch (NumberFormatException notAnInteger) {
      return null;
    }
  }

  private static Pattern compile(String regex) {
    try {
      if (copies(regex) <= COPIES_MAX) {
        Pattern pattern = Pattern.compile(regex);
        if (pattern.programSize() <= PROGRAM_SIZE_MAX) {
          return pattern;
        }
      }
    } catch (PatternSyntaxException e) {
      throw OtsException.invalid(
          "The regular expression '" + regex + "' is not in RE2's syntax: " + e.getDescription());
    }
    throw OtsException.invalid(
        "The regular expression '%s' repeats too much; the limit is %d steps for a character."
            .formatted(regex, PROGRAM_SIZE_MAX));
  }

  /** At least as many as any part gets: it takes all counted groups to be nested. */
  private static double copies(String regex) {
    double ofGroups = 1;
    double ofCharacter = 1;
    for (Matcher count = COUNT.matcher(regex); count.find(); ) {
      int times = Math.max(1, Integer.parseInt(count.group(2)));
      if (count.group(1) == null) {
        ofCharacter = Math.max(ofCharacter, times);
      } else {
        ofGroups *= times;
      }
    }
    return ofGroups * ofCharacter;
  }
}
