package io.tideline.server.json;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.google.common.base.CharMatcher;
import io.tideline.proto.v1.Value;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Compares values with one JSON value. Blanks, escapes, the order of members and the notation of
 * numbers do not count.
 *
 * <p>Threading: confined.
 */
public final class JsonEquality {

  private static final CharMatcher ZERO = CharMatcher.is('0');

  private final String text;
  private @Nullable String canonical;

  public JsonEquality(Value json) {
    this.text = JsonValues.text(json).strip();
  }

  /** A plain value counts as the JSON that {@link JsonTexts#of} makes of it. */
  public boolean isEqualTo(Value value) {
    String other = JsonTexts.of(value).orElse(null);
    if (other == null || kind(other) != kind(text)) {
      return false;
    }
    if (other.equals(text)) {
      return true;
    }
    canonical = canonical == null ? canonical(text) : canonical;
    return canonical.equals(canonical(other));
  }

  /** The first character, but the same for all numbers. */
  private static char kind(String json) {
    char first = json.charAt(0);
    return first == '-' || Character.isDigit(first) ? '0' : first;
  }

  private static String canonical(String json) {
    try (JsonParser in = JsonValues.parser(json)) {
      in.nextToken();
      return append(in, new StringBuilder()).toString();
    } catch (IOException e) {
      throw new UncheckedIOException("malformed JSON was not refused", e);
    }
  }

  private static StringBuilder append(JsonParser in, StringBuilder out) throws IOException {
    return switch (in.currentToken()) {
      case START_OBJECT -> {
        List<String> members = new ArrayList<>();
        for (String name = in.nextFieldName(); name != null; name = in.nextFieldName()) {
          in.nextToken();
          members.add(append(in, new StringBuilder(JsonTexts.quoted(name))).toString());
        }
        Collections.sort(members);
        yield out.append('{').append(String.join(",", members)).append('}');
      }
      case START_ARRAY -> {
        out.append('[');
        while (in.nextToken() != JsonToken.END_ARRAY) {
          append(in, out).append(',');
        }
        yield out.append(']');
      }
      case VALUE_STRING -> out.append(JsonTexts.quoted(in.getText()));
      case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> out.append(number(in.getText()));
      default -> out.append(in.getText());
    };
  }

  /** Significant digits and exponent. A BigDecimal cannot hold all exponents that JSON allows. */
  private static String number(String written) {
    int e = Math.max(written.indexOf('e'), written.indexOf('E'));
    String sign = written.startsWith("-") ? "-" : "";
    String mantissa = written.substring(sign.length(), e < 0 ? written.length() : e);
    String digits = ZERO.trimTrailingFrom(mantissa.replace(".", ""));
    if (digits.isEmpty()) {
      return "0";
    }
    int point = mantissa.indexOf('.');
    int shift = (point < 0 ? mantissa.length() : point) - digits.length();
    BigInteger exponent = e < 0 ? BigInteger.ZERO : new BigInteger(written.substring(e + 1));
    return sign + ZERO.trimLeadingFrom(digits) + "e" + exponent.add(BigInteger.valueOf(shift));
  }
}
