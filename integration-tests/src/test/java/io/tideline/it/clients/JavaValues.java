package io.tideline.it.clients;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.DoubleNode;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.tideline.client.Entry;
import io.tideline.client.Filter;
import io.tideline.client.GeoPoint;
import io.tideline.client.Identifier;
import io.tideline.client.Message;
import io.tideline.client.TimelineKey;
import io.tideline.client.Value;
import java.io.UncheckedIOException;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Between the JSON of the drivers and the types of the Java client. It keeps each value's kind. */
final class JavaValues {

  private static final ObjectMapper JSON = new ObjectMapper();

  private JavaValues() {}

  static String store(JsonNode request) {
    return request.required("store").asText();
  }

  static TimelineKey timeline(JsonNode request) {
    return new TimelineKey(store(request), identifier(request.required("timeline")));
  }

  static Identifier identifier(JsonNode fields) {
    return Identifier.ofValues(Trees.list(fields, JavaValues::value));
  }

  static List<Identifier> identifiers(JsonNode timelines) {
    return Trees.list(timelines, JavaValues::identifier);
  }

  static Object[] prefix(JsonNode fields) {
    return Trees.list(fields, JavaValues::value).toArray();
  }

  static Message message(JsonNode fields) {
    Message.Builder message = Message.builder();
    fields.forEachEntry(
        (name, value) ->
            json(value)
                .ifPresentOrElse(
                    text -> message.putJson(name, text), () -> message.put(name, value(value))));
    return message.build();
  }

  static Filter allEqual(JsonNode fields) {
    return Filter.and(
        fields
            .propertyStream()
            .map(field -> equal(field.getKey(), field.getValue()))
            .toArray(Filter[]::new));
  }

  static Filter equal(String name, JsonNode operand) {
    return json(operand)
        .map(text -> Filter.equalJson(name, text))
        .orElseGet(() -> Filter.equal(name, value(operand)));
  }

  /** Its text, if it has the form of no {@link Value}. */
  static Optional<String> json(JsonNode node) {
    boolean isJson =
        node.isArray()
            ? !node.valueStream().allMatch(JsonNode::isTextual)
            : node.isNull()
                || (node.isObject() && Stream.of("$double", "$bytes", "$geo").noneMatch(node::has));
    return isJson ? Optional.of(Expectation.byValue(node).toString()) : Optional.empty();
  }

  static List<String> strings(JsonNode array) {
    return Trees.list(array, JsonNode::asText);
  }

  static Value value(JsonNode node) {
    if (node.isTextual()) {
      return Value.of(node.asText());
    } else if (node.isBoolean()) {
      return Value.of(node.asBoolean());
    } else if (node.isIntegralNumber()) {
      return Value.of(Long.parseLong(node.asText()));
    } else if (node.isNumber()) {
      return Value.of(node.asDouble());
    } else if (node.isArray() && node.valueStream().allMatch(JsonNode::isTextual)) {
      return Value.of(strings(node));
    } else if (node.has("$double")) {
      return Value.of(Double.parseDouble(node.get("$double").asText()));
    } else if (node.has("$bytes")) {
      return Value.of(HexFormat.of().parseHex(node.get("$bytes").asText()));
    } else if (node.has("$geo")) {
      return Value.of(new GeoPoint(node.at("/$geo/0").asDouble(), node.at("/$geo/1").asDouble()));
    }
    throw new IllegalArgumentException("JSON cannot stand here: " + node);
  }

  static JsonNode toJson(Identifier identifier) {
    return Trees.array(identifier.values(), JavaValues::toJson);
  }

  static JsonNode toJson(Message message) {
    ObjectNode fields = Trees.object();
    message
        .fields()
        .forEach(
            (name, value) ->
                fields.set(
                    name,
                    message
                        .getJson(name)
                        .<JsonNode>map(text -> Trees.object().set("$json", parse(text)))
                        .orElseGet(() -> toJson(value))));
    return fields;
  }

  static JsonNode toJson(@Nullable Entry entry) {
    return entry == null ? NullNode.getInstance() : fieldsOf(entry);
  }

  static JsonNode toJson(Identifier timeline, Entry entry) {
    return fieldsOf(entry).set("timeline", toJson(timeline));
  }

  private static ObjectNode fieldsOf(Entry entry) {
    return Trees.object()
        .put("id", entry.sequenceId())
        .put("revision", entry.revision())
        .put("recalled", entry.recalled())
        .put("target", entry.targetSequenceId())
        .set("message", toJson(entry.message()));
  }

  private static JsonNode toJson(Value value) {
    return switch (value) {
      case Value.Text text -> TextNode.valueOf(text.value());
      case Value.Int64 number -> LongNode.valueOf(number.value());
      case Value.Float64 number when number.value() == Math.rint(number.value()) ->
          Trees.object().put("$double", Double.toString(number.value()));
      case Value.Float64 number -> DoubleNode.valueOf(number.value());
      case Value.Bool bool -> BooleanNode.valueOf(bool.value());
      case Value.Bytes bytes ->
          Trees.object().put("$bytes", HexFormat.of().formatHex(bytes.value()));
      case Value.TextList list -> Trees.array(list.values(), TextNode::valueOf);
      case Value.Geo(GeoPoint point) ->
          Trees.object()
              .set(
                  "$geo",
                  Trees.array(List.of(point.latitude(), point.longitude()), DoubleNode::valueOf));
    };
  }

  private static JsonNode parse(String text) {
    try {
      return JSON.readTree(text);
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e);
    }
  }
}
