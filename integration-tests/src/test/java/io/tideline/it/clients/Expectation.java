package io.tideline.it.clients;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.DoubleNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/** Compares a reply with what the table expects. */
final class Expectation {

  /** These hold a user's fields, so nothing may be there beyond what is expected. */
  private static final Set<String> MESSAGES = Set.of("message", "fields", "values", "meta");

  private Expectation() {}

  /** Without the tags for kinds of values that some languages cannot tell apart. */
  static JsonNode byValue(JsonNode reply) {
    return Trees.rewrite(
        reply,
        node ->
            node.has("$double")
                ? DoubleNode.valueOf(Double.parseDouble(node.get("$double").asText()))
                : node.has("$json") ? node.get("$json") : node);
  }

  /**
   * @param whole whether objects must have no further members
   */
  static boolean matches(JsonNode expected, JsonNode actual, boolean whole) {
    if (expected.has("$oneOf")) {
      return expected.get("$oneOf").valueStream().anyMatch(one -> matches(one, actual, whole));
    }
    if (expected.has("$contains")) {
      return actual.asText().contains(expected.get("$contains").asText());
    }
    if (expected.has("$has")) {
      return matches(expected.get("$has"), actual, false);
    }
    if (expected.has("$anyOrder")) {
      return actual.isArray() && matchesInAnyOrder(expected.get("$anyOrder"), actual, whole);
    }
    if (expected.isObject()) {
      return actual.isObject()
          && (!whole || actual.size() == expected.size())
          && expected
              .propertyStream()
              .allMatch(
                  member ->
                      matches(
                          member.getValue(),
                          actual.path(member.getKey()),
                          whole || MESSAGES.contains(member.getKey())));
    }
    if (expected.isArray()) {
      return actual.isArray()
          && actual.size() == expected.size()
          && IntStream.range(0, expected.size())
              .allMatch(i -> matches(expected.get(i), actual.get(i), whole));
    }
    if (expected.isIntegralNumber()) {
      return actual.isIntegralNumber()
          && actual.bigIntegerValue().equals(expected.bigIntegerValue());
    }
    if (expected.isNumber()) {
      return actual.isNumber() && actual.doubleValue() == expected.doubleValue();
    }
    return expected.equals(actual);
  }

  private static boolean matchesInAnyOrder(JsonNode expected, JsonNode actual, boolean whole) {
    List<JsonNode> left = new ArrayList<>(actual.valueStream().toList());
    for (JsonNode one : expected) {
      int found = 0;
      while (found < left.size() && !matches(one, left.get(found), whole)) {
        found++;
      }
      if (found == left.size()) {
        return false;
      }
      left.remove(found);
    }
    return left.isEmpty();
  }
}
