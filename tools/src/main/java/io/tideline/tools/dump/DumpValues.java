package io.tideline.tools.dump;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.Message;
import io.tideline.client.Value;
import io.tideline.tools.cli.Json;
import io.tideline.tools.data.ValueJson;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Values in a dump. They have the forms of {@link ValueJson}, except where a reader that holds all
 * numbers as doubles would change one's value or type.
 */
final class DumpValues {

  /** Doubles tell all integers up to this one apart. */
  private static final long EXACT_MAX = (1L << 53) - 1;

  private DumpValues() {}

  /** Sorted by name, so that equal stores give equal dumps. */
  static ObjectNode write(Message message) {
    ObjectNode json = Json.object();
    new TreeMap<>(message.fields())
        .forEach(
            (name, value) ->
                json.set(
                    name,
                    message
                        .getJson(name)
                        .<JsonNode>map(ValueJson::quoted)
                        .orElseGet(() -> write(value))));
    return json;
  }

  static ArrayNode write(List<Value> values) {
    ArrayNode json = JsonNodeFactory.instance.arrayNode();
    values.forEach(value -> json.add(write(value)));
    return json;
  }

  private static JsonNode write(Value value) {
    if (value instanceof Value.Int64(long number) && (number > EXACT_MAX || number < -EXACT_MAX)) {
      return Json.object().put("int64", Long.toString(number));
    }
    return value instanceof Value.Float64(double number)
        ? Json.object().put("double", number)
        : ValueJson.write(value);
  }

  static Message readMessage(JsonFields json) {
    Message.Builder message = Message.builder();
    for (Map.Entry<String, JsonNode> field : json.json().properties()) {
      String name = field.getKey();
      ValueJson.unquoted(field.getValue())
          .ifPresentOrElse(
              text -> message.putJson(name, text),
              () -> message.put(name, read(name, field.getValue())));
    }
    return message.build();
  }

  static List<Value> readArray(JsonFields json, String name) {
    return json.array(name).stream().map(node -> read(name, node)).toList();
  }

  private static Value read(String name, JsonNode node) {
    if (node instanceof ObjectNode object && object.size() == 1) {
      if (object.has("int64")) {
        return Value.of(new JsonFields(object).digits("int64"));
      }
      if (object.path("double").isNumber()) {
        return Value.of(object.path("double").doubleValue());
      }
    }
    return ValueJson.read(name, node);
  }
}
