package io.tideline.it.clients;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Builds and maps trees of JSON. */
final class Trees {

  private Trees() {}

  static ObjectNode object() {
    return JsonNodeFactory.instance.objectNode();
  }

  static <T> ArrayNode array(Iterable<T> items, Function<T, ? extends JsonNode> toNode) {
    ArrayNode array = JsonNodeFactory.instance.arrayNode();
    items.forEach(item -> array.add(toNode.apply(item)));
    return array;
  }

  static <T> List<T> list(JsonNode array, Function<JsonNode, T> fromNode) {
    return array.valueStream().map(fromNode).toList();
  }

  /** A copy in which a rule has replaced each node, children before their parent. */
  static JsonNode rewrite(JsonNode node, UnaryOperator<JsonNode> rule) {
    if (node.isArray()) {
      return rule.apply(array(node, element -> rewrite(element, rule)));
    }
    if (node.isObject()) {
      ObjectNode copy = object();
      node.forEachEntry((name, value) -> copy.set(name, rewrite(value, rule)));
      return rule.apply(copy);
    }
    return rule.apply(node);
  }
}
