package io.tideline.server.service.validate;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_UTF8;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_MALFORMED_REQUEST;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_NOT_FINITE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_DEEP;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_LARGE;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.tideline.proto.v1.Value;
import io.tideline.server.json.JsonValues;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.Texts;
import java.io.IOException;
import java.util.regex.Pattern;

/**
 * Rules for JSON values. Beyond the grammar of RFC 8259, they refuse what the parsers of different
 * languages would read in different ways, or not at all.
 */
final class JsonValidator {

  /** The parser's description of a fault quotes the text, which may be long. */
  private static final int FAULT_CHARS_MAX = 160;

  /** Where that description goes on with advice to the parser's programmers. */
  private static final Pattern ADVICE =
      Pattern.compile(
          "(?s)(\n|: enable `| \\((not recognized as|start marker|for \\w+ starting)).*");

  /** A number without an exponent needs more digits than these to exceed a double. */
  private static final int FINITE_DIGITS = 308;

  private final FieldPath path;
  private final String text;

  private JsonValidator(FieldPath path, String text) {
    this.path = path;
    this.text = text;
  }

  /** Of a value for which {@link JsonValues#isJson} holds. */
  static void validate(FieldPath path, Value value) {
    if (!value.hasJsonValue() && !value.hasStringValue()) {
      throw Check.refuse(
          ERROR_REASON_MALFORMED_REQUEST,
          path.field("is_json"),
          true,
          "only with string_value",
          "is set without string_value; give JSON text as json_value");
    }
    new JsonValidator(path, JsonValues.text(value)).validate();
  }

  private void validate() {
    try (JsonParser in = JsonValues.parser(text)) {
      in.enable(JsonParser.Feature.STRICT_DUPLICATE_DETECTION);
      boolean hasEscapes = text.contains("\\u");
      do {
        JsonToken token = in.nextToken();
        if (token == null) {
          throw malformed("it is empty");
        } else if (token.isStructStart()) {
          requireDepth(in.getParsingContext().getNestingDepth());
        } else if (token.isNumeric()) {
          requireNumber(in);
        } else if (hasEscapes) {
          requireWholeCharacters(in.getText());
        }
      } while (!in.getParsingContext().inRoot());
      if (in.nextToken() != null) {
        throw malformed("more follows the first value");
      }
    } catch (JsonProcessingException e) {
      String fault = ADVICE.matcher(e.getOriginalMessage()).replaceFirst("");
      throw malformed(
          Texts.shorten(fault, FAULT_CHARS_MAX)
              + (e.getLocation() == null
                  ? ""
                  : ", near character " + e.getLocation().getCharOffset()));
    } catch (IOException e) {
      throw new AssertionError("reading from memory failed", e);
    }
  }

  private FailureException malformed(String fault) {
    return Check.refuse(
        ERROR_REASON_MALFORMED_REQUEST,
        path,
        text,
        "one JSON value",
        "is not JSON: " + fault + "; correct it, or store it as a string");
  }

  private void requireDepth(int depth) {
    if (depth > Limits.JSON_DEPTH_MAX) {
      String limit = Limits.JSON_DEPTH_MAX + " levels";
      throw Check.refuse(
          ERROR_REASON_TOO_DEEP,
          path,
          "more than " + limit,
          limit,
          "is nested deeper than " + limit + "; flatten it, or store it as a string");
    }
  }

  private void requireNumber(JsonParser in) throws IOException {
    int chars = in.getTextLength();
    if (chars > Limits.JSON_NUMBER_CHARS_MAX) {
      throw Check.refuse(
          ERROR_REASON_TOO_LARGE,
          path,
          chars + " characters",
          Limits.JSON_NUMBER_CHARS_MAX + " characters",
          "has a number of %d characters, more than %d; write it as a string"
              .formatted(chars, Limits.JSON_NUMBER_CHARS_MAX));
    }
    String number = in.getText();
    boolean mayBeInfinite = chars > FINITE_DIGITS || number.contains("e") || number.contains("E");
    if (mayBeInfinite && Double.isInfinite(Double.parseDouble(number))) {
      throw Check.refuse(
          ERROR_REASON_NOT_FINITE,
          path,
          number,
          "a finite number",
          "has a number beyond the range of a double; write it as a string");
    }
  }

  /** Only an escape can leave half a character in text that came as UTF-8. */
  private void requireWholeCharacters(String token) {
    for (int i = 0; i < token.length(); i += Character.charCount(token.codePointAt(i))) {
      if (Character.getType(token.codePointAt(i)) == Character.SURROGATE) {
        String half = "\\u" + Integer.toHexString(token.charAt(i));
        throw Check.refuse(
            ERROR_REASON_INVALID_UTF8,
            path,
            half,
            "whole characters",
            "has " + half + ", half a surrogate pair, which UTF-8 cannot carry; remove it");
      }
    }
  }
}
