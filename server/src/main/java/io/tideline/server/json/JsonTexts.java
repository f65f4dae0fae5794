package io.tideline.server.json;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import io.tideline.proto.v1.StringList;
import io.tideline.proto.v1.Value;
import java.io.IOException;
import java.util.Optional;
import java.util.stream.Collectors;

/** Plain values as JSON text, and back. Updates store this text, so the log depends on it. */
public final class JsonTexts {

  private JsonTexts() {}

  /** Empty for bytes, which JSON cannot hold. */
  public static Optional<String> of(Value value) {
    if (JsonValues.isJson(value)) {
      return Optional.of(JsonValues.text(value).strip());
    }
    return switch (value.getKindCase()) {
      case STRING_VALUE -> Optional.of(quoted(value.getStringValue()));
      case INT64_VALUE -> Optional.of(Long.toString(value.getInt64Value()));
      case DOUBLE_VALUE -> Optional.of(Double.toString(value.getDoubleValue()));
      case BOOL_VALUE -> Optional.of(Boolean.toString(value.getBoolValue()));
      case STRING_LIST_VALUE ->
          Optional.of(
              value.getStringListValue().getValuesList().stream()
                  .map(JsonTexts::quoted)
                  .collect(Collectors.joining(",", "[", "]")));
      case GEO_POINT_VALUE ->
          Optional.of(
              "{\"latitude\":%s,\"longitude\":%s}"
                  .formatted(
                      value.getGeoPointValue().getLatitude(),
                      value.getGeoPointValue().getLongitude()));
      case BYTES_VALUE, JSON_VALUE, KIND_NOT_SET -> Optional.empty();
    };
  }

  static String quoted(String string) {
    return '"' + new String(JsonStringEncoder.getInstance().quoteAsString(string)) + '"';
  }

  /** A string, int64, double, boolean or list of strings; any other value stays JSON. */
  public static Value plain(String text) throws IOException {
    Value.Builder value = Value.newBuilder();
    try (JsonParser in = JsonValues.parser(text)) {
      return switch (in.nextToken()) {
        case VALUE_STRING -> value.setStringValue(in.getText()).build();
        case VALUE_TRUE, VALUE_FALSE -> value.setBoolValue(in.getBooleanValue()).build();
        case VALUE_NUMBER_FLOAT -> value.setDoubleValue(Double.parseDouble(in.getText())).build();
        case VALUE_NUMBER_INT ->
            in.getNumberType() == JsonParser.NumberType.BIG_INTEGER
                ? JsonValues.of(text)
                : value.setInt64Value(in.getLongValue()).build();
        case START_ARRAY -> {
          StringList.Builder strings = StringList.newBuilder();
          while (in.nextToken() == JsonToken.VALUE_STRING) {
            strings.addValues(in.getText());
          }
          yield in.hasToken(JsonToken.END_ARRAY)
              ? value.setStringListValue(strings).build()
              : JsonValues.of(text);
        }
        case null, default -> JsonValues.of(text);
      };
    }
  }

  /** Levels of arrays and objects; 0 for any other value. */
  public static int depth(String text) throws IOException {
    int depth = 0;
    try (JsonParser in = JsonValues.parser(text)) {
      while (in.nextToken() != null) {
        depth = Math.max(depth, in.getParsingContext().getNestingDepth());
      }
    }
    return depth;
  }
}
