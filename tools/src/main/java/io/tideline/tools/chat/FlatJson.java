package io.tideline.tools.chat;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.StringWriter;

/**
 * Reads a JSON object into the values that a store has: strings, numbers of 64 bits, booleans and
 * lists of strings. Any other value becomes its compact JSON text, and null stays. NaN, which
 * Python writes for a missing number, is null.
 */
final class FlatJson {
  /** More than the largest message has, which is a list of empty strings of two bytes each. */
  private static final int TOKENS_MAX = 1_600_000;

  private static final int DEPTH_MAX = 500;
  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;
  private static final JsonFactory JSON =
      JsonFactory.builder()
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .enable(JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS)
          .enable(JsonReadFeature.ALLOW_TRAILING_COMMA)
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxTokenCount(TOKENS_MAX)
                  .maxNestingDepth(DEPTH_MAX)
                  .build())
          .build();

  private FlatJson() {}

  static ObjectNode parse(String text) throws MalformedLineException {
    try (JsonParser parser = JSON.createParser(text)) {
      if (parser.nextToken() != JsonToken.START_OBJECT) {
        throw new MalformedLineException("not a JSON object");
      }
      ObjectNode object = NODES.objectNode();
      for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
        object.set(name, value(parser));
      }
      if (parser.nextToken() != null) {
        throw new MalformedLineException("not JSON Lines: more follows the object on its line");
      }
      return object;
    } catch (JsonProcessingException malformed) {
      throw new MalformedLineException(reason(malformed));
    } catch (IOException impossible) {
      throw new AssertionError("a string can always be read", impossible);
    }
  }

  /** The parser's complaint, without its advice to programmers. */
  static String reason(JsonProcessingException malformed) {
    String message = malformed.getOriginalMessage();
    return malformed instanceof StreamConstraintsException
        ? "too large for a message: " + message.replaceFirst(", from `.*`", "")
        : "not JSON: " + message.replaceFirst("(?s)(\n| \\(not recognized as).*", "");
  }

  private static JsonNode value(JsonParser parser) throws IOException {
    JsonToken token = parser.nextToken();
    if (token.isStructStart()) {
      return nested(parser);
    }
    if (token.isBoolean()) {
      return NODES.booleanNode(parser.getBooleanValue());
    }
    if (token == JsonToken.VALUE_NUMBER_INT
        && parser.getNumberType() != JsonParser.NumberType.BIG_INTEGER) {
      return NODES.numberNode(parser.getLongValue());
    }
    if (token == JsonToken.VALUE_NUMBER_FLOAT && Double.isFinite(parser.getDoubleValue())) {
      return NODES.numberNode(parser.getDoubleValue());
    }
    return token == JsonToken.VALUE_NULL || isNaN(parser)
        ? NODES.nullNode()
        : NODES.textNode(parser.getText());
  }

  private static boolean isNaN(JsonParser parser) throws IOException {
    return parser.currentToken() == JsonToken.VALUE_NUMBER_FLOAT && parser.getText().equals("NaN");
  }

  /** Builds no tree, which would take many times the memory of the text. */
  private static JsonNode nested(JsonParser parser) throws IOException {
    boolean isListOfStrings = parser.currentToken() == JsonToken.START_ARRAY;
    ArrayNode strings = NODES.arrayNode();
    StringWriter text = new StringWriter();
    try (JsonGenerator copy = JSON.createGenerator(text)) {
      copy.copyCurrentEvent(parser);
      while (!copy.getOutputContext().inRoot()) {
        JsonToken token = parser.nextToken();
        isListOfStrings &= token == JsonToken.VALUE_STRING || token == JsonToken.END_ARRAY;
        if (isListOfStrings && token == JsonToken.VALUE_STRING) {
          strings.add(parser.getText());
        }
        if (isNaN(parser)) {
          copy.writeNull();
        } else if (token.isNumeric()) {
          copy.writeNumber(parser.getText()); // With all its digits.
        } else {
          copy.copyCurrentEvent(parser);
        }
      }
    }
    return isListOfStrings ? strings : NODES.textNode(text.toString());
  }
}
