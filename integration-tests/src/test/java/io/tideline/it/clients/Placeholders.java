package io.tideline.it.clients;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.IntNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;

/** Expands the short forms of the table for one run of a case. */
final class Placeholders {

  private final String suffix;
  private final Map<String, JsonNode> values = new HashMap<>();

  /**
   * @param suffix tells this run's names from those of all others
   */
  Placeholders(String suffix) {
    this.suffix = suffix;
  }

  void define(String placeholder, JsonNode value) {
    values.put(placeholder, value);
  }

  void define(String placeholder, String value) {
    define(placeholder, TextNode.valueOf(value));
  }

  JsonNode expand(JsonNode step) {
    return Trees.rewrite(Trees.rewrite(step, Placeholders::generated), this::named);
  }

  private JsonNode named(JsonNode node) {
    if (!node.isTextual()) {
      return node;
    }
    String text = node.asText();
    return text.startsWith("~")
        ? TextNode.valueOf(text.substring(1) + suffix)
        : values.getOrDefault(text, node);
  }

  private static JsonNode generated(JsonNode node) {
    if (node.has("$each")) {
      int from = node.path("from").asInt(1);
      return Trees.array(
          IntStream.rangeClosed(from, node.required("to").asInt()).boxed().toList(),
          n -> Trees.rewrite(node.get("$each"), part -> numbered(part, n)));
    }
    if (node.has("$letters")) {
      return TextNode.valueOf("x".repeat(node.get("$letters").asInt()));
    }
    if (node.has("$levels")) {
      JsonNode nested = IntNode.valueOf(0);
      for (int i = 0; i < node.get("$levels").asInt(); i++) {
        nested = Trees.object().set("in", nested);
      }
      return nested;
    }
    return node;
  }

  private static JsonNode numbered(JsonNode node, int n) {
    if (!node.isTextual()) {
      return node;
    }
    return node.asText().equals("<n>")
        ? IntNode.valueOf(n)
        : TextNode.valueOf(node.asText().replace("<n>", Integer.toString(n)));
  }
}
