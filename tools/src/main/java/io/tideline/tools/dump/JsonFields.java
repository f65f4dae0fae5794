package io.tideline.tools.dump;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.tideline.tools.cli.TextWidth;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;

/**
 * Reads the fields of a JSON object by type. A field that is absent or of another type is an {@link
 * IllegalArgumentException} that names it.
 */
record JsonFields(ObjectNode json) {
  private static final int SHOWN_WIDTH_MAX = 60;

  boolean has(String name) {
    return json.has(name);
  }

  String text(String name) {
    return get(name, JsonNode::isTextual, "a string").textValue();
  }

  /** False if it is absent. */
  boolean flag(String name) {
    return has(name) && get(name, JsonNode::isBoolean, "true or false").booleanValue();
  }

  long number(String name) {
    return get(name, node -> node.isIntegralNumber() && node.canConvertToLong(), "an integer")
        .longValue();
  }

  int smallNumber(String name) {
    return get(name, node -> node.isInt() && node.intValue() >= 0, "an integer from 0 to 2^31 - 1")
        .intValue();
  }

  /** Of a number that is written as a string, because it may need all 64 bits. */
  long digits(String name) {
    String expected = "a 64-bit integer in quotes";
    try {
      return Long.parseLong(get(name, JsonNode::isTextual, expected).textValue());
    } catch (NumberFormatException notDigits) {
      throw wrong(name, expected);
    }
  }

  ByteString base64(String name) {
    String text = text(name);
    try {
      return ByteString.copyFrom(Base64.getDecoder().decode(text));
    } catch (IllegalArgumentException notBase64) {
      throw wrong(name, "base64");
    }
  }

  Instant time(String name) {
    return Instant.ofEpochMilli(number(name));
  }

  JsonFields object(String name) {
    return new JsonFields((ObjectNode) get(name, JsonNode::isObject, "an object"));
  }

  List<JsonNode> array(String name) {
    return get(name, JsonNode::isArray, "an array").valueStream().toList();
  }

  List<JsonFields> objects(String name) {
    return get(
            name,
            n -> n.isArray() && n.valueStream().allMatch(JsonNode::isObject),
            "an array of objects")
        .valueStream()
        .map(node -> new JsonFields((ObjectNode) node))
        .toList();
  }

  /** The one of {@code choices} that the field names. */
  <E extends Enum<E>> E choice(String name, E[] choices) {
    String text = text(name);
    for (E choice : choices) {
      if (word(choice).equals(text)) {
        return choice;
      }
    }
    throw wrong(name, "one of " + Arrays.stream(choices).map(JsonFields::word).toList());
  }

  /** How a dump spells a constant. */
  static String word(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }

  private JsonNode get(String name, Predicate<JsonNode> fits, String expected) {
    JsonNode node = json.path(name);
    if (!fits.test(node)) {
      throw wrong(name, expected);
    }
    return node;
  }

  private IllegalArgumentException wrong(String name, String expected) {
    String found =
        has(name) ? TextWidth.start(json.path(name).toString(), SHOWN_WIDTH_MAX) : "missing";
    return new IllegalArgumentException(
        "field '" + name + "' is " + found + "; it must be " + expected);
  }
}
