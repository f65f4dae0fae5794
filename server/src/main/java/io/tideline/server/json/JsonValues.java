package io.tideline.server.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.StreamReadConstraints;
import io.tideline.proto.v1.GeoPoint;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Value;
import io.tideline.server.json.JsonPath.Reach;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The two forms of a JSON value. Callers send {@code json_value}, which an older node refuses. It
 * is stored, and so read, as {@code string_value} with {@code is_json}, which an older client takes
 * for a string.
 */
public final class JsonValues {

  /** Names are the callers' data, so none is kept in a table. The limits are the validator's. */
  private static final JsonFactory JSON =
      JsonFactory.builder()
          .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
          .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNameLength(Integer.MAX_VALUE)
                  .maxNumberLength(Integer.MAX_VALUE)
                  .build())
          .build();

  private static final String SHORTEST_POINT = "{\"latitude\":0,\"longitude\":0}";

  private JsonValues() {}

  /** Whether it is JSON, in either form. */
  public static boolean isJson(Value value) {
    return value.getIsJson() || value.hasJsonValue();
  }

  /** The text of a JSON value in either form. */
  public static String text(Value json) {
    return json.hasJsonValue() ? json.getJsonValue() : json.getStringValue();
  }

  /** The stored form of JSON text. */
  public static Value of(String text) {
    return Value.newBuilder().setStringValue(text).setIsJson(true).build();
  }

  /** Any value as it is stored. */
  public static Value stored(Value value) {
    return value.hasJsonValue() ? of(value.getJsonValue()) : value;
  }

  /** The message as it is stored; the same object if that changes nothing. */
  public static Message stored(Message message) {
    Message.Builder changed = null;
    for (Map.Entry<String, Value> field : message.getFieldsMap().entrySet()) {
      if (field.getValue().hasJsonValue()) {
        changed = changed == null ? message.toBuilder() : changed;
        changed.putFields(field.getKey(), stored(field.getValue()));
      }
    }
    return changed == null ? message : changed.build();
  }

  /** A geo point, or a JSON object with one latitude and one longitude on the earth. */
  public static Optional<GeoPoint> point(Value value) {
    if (!isJson(value)) {
      return value.hasGeoPointValue() ? Optional.of(value.getGeoPointValue()) : Optional.empty();
    }
    if (text(value).length() < SHORTEST_POINT.length()) {
      return Optional.empty(); // Else an array of empty objects costs two parsers for each.
    }
    double latitude = member(value, "latitude");
    double longitude = member(value, "longitude");
    return Math.abs(latitude) <= 90 && Math.abs(longitude) <= 180
        ? Optional.of(GeoPoint.newBuilder().setLatitude(latitude).setLongitude(longitude).build())
        : Optional.empty();
  }

  /** NaN unless it is one number. */
  private static double member(Value object, String name) {
    List<Value> found =
        new JsonPath("point." + name).values(Map.of("point", object), Reach.ELEMENTS, 2);
    Value number = found.size() == 1 ? found.getFirst() : Value.getDefaultInstance();
    if (number.hasInt64Value()) {
      return (double) number.getInt64Value();
    }
    return number.hasDoubleValue() ? number.getDoubleValue() : Double.NaN;
  }

  /** A parser of RFC 8259, whose offsets are indexes of the text. */
  public static JsonParser parser(String text) throws IOException {
    return JSON.createParser(text.toCharArray());
  }
}
