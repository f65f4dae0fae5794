package io.tideline.server.search.index;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.tideline.proto.v1.GeoPoint;
import io.tideline.proto.v1.IndexFieldType;
import io.tideline.proto.v1.Value;
import io.tideline.server.json.JsonValues;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads JSON arrays and points out of strings, which nothing has checked before. */
final class ParsedStrings {

  /** Fits no type, so its field is dirty. */
  private static final Value UNREADABLE = Value.getDefaultInstance();

  /** More than any printed double has. Parsing a number takes more than linear time. */
  private static final int NUMBER_CHARS_MAX = 400;

  private static final String DEGREES = " *+([-+]?\\d{1,3}(?:\\.\\d{0,64})?(?:[eE]-?\\d{1,3})?) *+";
  private static final Pattern POINT = Pattern.compile(DEGREES + "," + DEGREES);

  private ParsedStrings() {}

  /** The first so many values in them. Any other than a string stays as it is. */
  static List<Value> read(IndexFieldType type, List<Value> given, int countMax) {
    List<Value> values = new ArrayList<>();
    for (int i = 0; i < given.size() && values.size() < countMax; i++) {
      forEach(
          given.get(i),
          value -> {
            if (values.size() < countMax) {
              values.add(value);
            }
          });
    }
    if (type == IndexFieldType.INDEX_FIELD_TYPE_GEO_POINT) {
      values.replaceAll(value -> isString(value) ? point(value.getStringValue()) : value);
    }
    return values;
  }

  private static boolean isString(Value value) {
    return value.hasStringValue() && !JsonValues.isJson(value);
  }

  /** Gives the elements of a string that holds an array, and any other value as it is. */
  static void forEach(Value value, Consumer<Value> action) {
    if (!isString(value) || !value.getStringValue().stripLeading().startsWith("[")) {
      action.accept(value);
    } else if (!readElements(value.getStringValue(), action)) {
      action.accept(UNREADABLE);
    }
  }

  /** Returns false if it turns out to be no flat array. */
  private static boolean readElements(String array, Consumer<Value> action) {
    try (JsonParser in = JsonValues.parser(array)) {
      in.nextToken();
      for (JsonToken token = in.nextToken(); token != JsonToken.END_ARRAY; token = in.nextToken()) {
        if (token == null || token.isStructStart()) {
          return false;
        }
        if (token != JsonToken.VALUE_NULL) {
          action.accept(scalar(in));
        }
      }
      return in.nextToken() == null;
    } catch (IOException malformed) {
      return false;
    }
  }

  private static Value scalar(JsonParser in) throws IOException {
    Value.Builder value = Value.newBuilder();
    JsonToken token = in.currentToken();
    if (token.isBoolean()) {
      return value.setBoolValue(in.getBooleanValue()).build();
    }
    String text = in.getText();
    if (token == JsonToken.VALUE_STRING) {
      // An escape can spell half of a surrogate pair, which has no UTF-8.
      return text.codePoints().anyMatch(c -> Character.getType(c) == Character.SURROGATE)
          ? UNREADABLE
          : value.setStringValue(text).build();
    }
    if (text.length() > NUMBER_CHARS_MAX) {
      return UNREADABLE;
    }
    if (token == JsonToken.VALUE_NUMBER_INT
        && in.getNumberType() != JsonParser.NumberType.BIG_INTEGER) {
      return value.setInt64Value(in.getLongValue()).build();
    }
    double number = Double.parseDouble(text);
    return Double.isFinite(number) ? value.setDoubleValue(number).build() : UNREADABLE;
  }

  private static Value point(String text) {
    Matcher degrees = POINT.matcher(text);
    if (!degrees.matches()) {
      return UNREADABLE;
    }
    GeoPoint.Builder point =
        GeoPoint.newBuilder()
            .setLatitude(Double.parseDouble(degrees.group(1)))
            .setLongitude(Double.parseDouble(degrees.group(2)));
    return Math.abs(point.getLatitude()) <= 90 && Math.abs(point.getLongitude()) <= 180
        ? Value.newBuilder().setGeoPointValue(point).build()
        : UNREADABLE;
  }
}
