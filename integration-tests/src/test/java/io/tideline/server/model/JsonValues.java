package io.tideline.server.model;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.DoubleNode;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.tideline.proto.v1.StringList;
import io.tideline.proto.v1.Value;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Values as JSON trees, and the values that a path means. */
final class JsonValues {

  private static final ObjectMapper JSON = new ObjectMapper();

  private JsonValues() {}

  /** A JSON value in the form that replies have. */
  static Value json(String text) {
    return Value.newBuilder().setStringValue(text).setIsJson(true).build();
  }

  static JsonNode tree(Value value) {
    return switch (value.getKindCase()) {
      case STRING_VALUE ->
          value.getIsJson() ? parse(value.getStringValue()) : new TextNode(value.getStringValue());
      case INT64_VALUE -> new LongNode(value.getInt64Value());
      case DOUBLE_VALUE -> new DoubleNode(value.getDoubleValue());
      case STRING_LIST_VALUE ->
          JSON.valueToTree(List.copyOf(value.getStringListValue().getValuesList()));
      default -> throw new IllegalArgumentException("no name is drawn for " + value);
    };
  }

  private static JsonNode parse(String text) {
    try {
      return JSON.readTree(text);
    } catch (JsonProcessingException e) {
      throw new IllegalArgumentException(text, e);
    }
  }

  /** The plain value that equals a tree if there is one, else its JSON. */
  static Value plain(JsonNode tree) {
    Value.Builder value = Value.newBuilder();
    if (tree.isTextual()) {
      return value.setStringValue(tree.textValue()).build();
    } else if (tree.isIntegralNumber()) {
      return value.setInt64Value(tree.longValue()).build();
    } else if (tree.isNumber()) {
      return value.setDoubleValue(tree.doubleValue()).build();
    } else if (tree.isArray() && tree.valueStream().allMatch(JsonNode::isTextual)) {
      return list(tree.valueStream().map(JsonNode::textValue));
    }
    return json(tree.toString());
  }

  static Value list(Stream<String> strings) {
    return Value.newBuilder()
        .setStringListValue(StringList.newBuilder().addAllValues(strings.toList()))
        .build();
  }

  static List<String> steps(String name) {
    return List.of(name.split("\\.", -1));
  }

  /** The JSON field that a name leads into, or null if the name is no path. */
  static @Nullable JsonNode root(Map<String, Value> fields, String name) {
    Value field = name.contains(".") ? fields.get(steps(name).getFirst()) : null;
    return field != null && field.getIsJson() ? tree(field) : null;
  }

  /** The values that a name spells inside a JSON field. */
  static List<JsonNode> inside(Map<String, Value> fields, String name) {
    Stream<JsonNode> found = Stream.ofNullable(root(fields, name));
    for (String step : steps(name).stream().skip(1).toList()) {
      found = found.flatMap(JsonValues::elements).flatMap(one -> Stream.ofNullable(one.get(step)));
    }
    return found.toList();
  }

  /** The elements of an array, or else the value itself. */
  static Stream<JsonNode> elements(JsonNode tree) {
    return tree.isArray() ? tree.valueStream() : Stream.of(tree);
  }
}
