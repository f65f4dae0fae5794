package io.tideline.server.fields;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.Comparison;
import io.tideline.proto.v1.ComparisonOperator;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.FilterList;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Value;
import io.tideline.server.json.JsonEquality;
import io.tideline.server.json.JsonPath;
import io.tideline.server.json.JsonPath.Reach;
import io.tideline.server.json.JsonTexts;
import io.tideline.server.json.JsonValues;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.Predicate;

/**
 * Decides whether the fields of a message or of meta meet a validated filter. A thousand conditions
 * on long texts or lists are long work, so each is counted.
 *
 * <p>Guards are checked while the log is applied. So answers and counts are part of its format.
 */
public final class FilterEvaluator {

  /** A condition takes as long as so many bytes. */
  private static final int CONDITION_BYTES = 32;

  /** A text of a list, likewise. */
  private static final int LISTED_BYTES = 8;

  private FilterEvaluator() {}

  public static <E extends Exception> boolean matches(
      Filter filter, Message message, Effort<E> effort) throws E {
    return matches(filter, message.getFieldsMap(), effort);
  }

  public static <E extends Exception> boolean matches(
      Filter filter, Map<String, Value> fields, Effort<E> effort) throws E {
    effort.work(CONDITION_BYTES);
    return switch (filter.getConditionCase()) {
      case COMPARISON -> matches(filter.getComparison(), fields, effort);
      case AND -> !any(filter.getAnd(), fields, false, effort);
      case OR -> any(filter.getOr(), fields, true, effort);
      case NOT -> !matches(filter.getNot(), fields, effort);
      case EXISTS -> exists(filter.getExists(), fields, effort);
      case CONDITION_NOT_SET ->
          throw new IllegalArgumentException("a filter without a condition was not refused");
    };
  }

  /** Whether one of the filters gives this answer. */
  private static <E extends Exception> boolean any(
      FilterList filters, Map<String, Value> fields, boolean answer, Effort<E> effort) throws E {
    for (Filter filter : filters.getFiltersList()) {
      if (matches(filter, fields, effort) == answer) {
        return true;
      }
    }
    return false;
  }

  private static <E extends Exception> boolean exists(
      String name, Map<String, Value> fields, Effort<E> effort) throws E {
    return fields.containsKey(name) || anyInJson(name, fields, Reach.WHOLE, _ -> true, effort);
  }

  private static <E extends Exception> boolean matches(
      Comparison comparison, Map<String, Value> fields, Effort<E> effort) throws E {
    String name = comparison.getFieldName();
    ComparisonOperator operator = comparison.getOperator();
    Value operand = comparison.getValue();
    if (JsonValues.isJson(operand)) {
      return matchesJson(name, operator, operand, fields, effort);
    }
    Value found = fields.get(name);
    if (found != null && !JsonValues.isJson(found)) {
      if (matchesPlain(found, operator, operand, effort)) {
        return true;
      }
      if (name.indexOf('.') < 0) {
        return false;
      }
    }
    if (operand.hasStringListValue()) {
      return anyInJson(
          name, fields, Reach.WHOLE, json -> holds(plain(json), operator, operand), effort);
    }
    return anyInJson(
        name,
        fields,
        Reach.ELEMENTS,
        element -> matchesElement(element, operator, operand),
        effort);
  }

  /** A JSON operand is compared by value, whatever kind the field has. */
  private static <E extends Exception> boolean matchesJson(
      String name,
      ComparisonOperator operator,
      Value operand,
      Map<String, Value> fields,
      Effort<E> effort)
      throws E {
    effort.work(length(operand));
    JsonEquality json = new JsonEquality(operand);
    boolean isEqual = operator == ComparisonOperator.COMPARISON_OPERATOR_EQUAL;
    if (!isEqual && operator != ComparisonOperator.COMPARISON_OPERATOR_NOT_EQUAL) {
      return false;
    }
    Predicate<Value> test = found -> json.isEqualTo(found) == isEqual;
    Value plain = fields.get(name);
    if (plain != null && !JsonValues.isJson(plain)) {
      effort.work(plain.getSerializedSize());
      if (test.test(plain)) {
        return true;
      }
    }
    return anyInJson(name, fields, Reach.WHOLE, test, effort);
  }

  private static <E extends Exception> boolean anyInJson(
      String name, Map<String, Value> fields, Reach reach, Predicate<Value> test, Effort<E> effort)
      throws E {
    JsonPath path = new JsonPath(name);
    long chars = path.jsonChars(fields);
    // Each dot costs a look-up, also in a message without JSON.
    effort.work(chars + (long) CONDITION_BYTES * path.dotCount());
    return chars > 0 && path.anyMatch(fields, reach, test);
  }

  private static <E extends Exception> boolean matchesPlain(
      Value found, ComparisonOperator operator, Value operand, Effort<E> effort) throws E {
    if (operator == ComparisonOperator.COMPARISON_OPERATOR_CONTAINS) {
      effort.work(length(found));
      return found.getKindCase() == Value.KindCase.STRING_LIST_VALUE
          && found.getStringListValue().getValuesList().contains(operand.getStringValue());
    }
    effort.work(Math.min(length(found), length(operand)));
    return holds(found, operator, operand);
  }

  private static boolean matchesElement(Value element, ComparisonOperator operator, Value operand) {
    if (JsonValues.isJson(element)) {
      return operand.hasGeoPointValue()
          && JsonValues.point(element)
              .map(point -> Value.newBuilder().setGeoPointValue(point).build())
              .filter(point -> holds(point, operator, operand))
              .isPresent();
    }
    if (operator == ComparisonOperator.COMPARISON_OPERATOR_CONTAINS) {
      return element.equals(operand);
    }
    return holds(element, operator, operand);
  }

  private static Value plain(Value json) {
    try {
      return JsonTexts.plain(JsonValues.text(json));
    } catch (IOException e) {
      throw new UncheckedIOException("malformed JSON was not refused", e);
    }
  }

  private static boolean isNumber(Value value) {
    return value.hasInt64Value() || value.hasDoubleValue();
  }

  /** How an int64 and a double compare, in either order. */
  private static int compareExactly(Value a, Value b) {
    if (!a.hasInt64Value()) {
      return -compareExactly(b, a);
    }
    long whole = a.getInt64Value();
    double other = b.getDoubleValue();
    // Rounding keeps the order. Where it ties, the double is an integer: an int64, or 2^63.
    int rounded = compareNumbers((double) whole, other);
    if (rounded != 0) {
      return rounded;
    }
    return other == 0x1p63 ? -1 : Long.compare(whole, (long) other);
  }

  private static Value int64(long number) {
    return Value.newBuilder().setInt64Value(number).build();
  }

  private static boolean holds(Value found, ComparisonOperator operator, Value operand) {
    if (found.getKindCase() != operand.getKindCase()) {
      // JSON has one kind of number, and a counter may change its kind. Neither an int64 nor a
      // double holds all values of the other.
      return isNumber(found)
          && isNumber(operand)
          && holds(int64(compareExactly(found, operand)), operator, int64(0));
    }
    return switch (operator) {
      case COMPARISON_OPERATOR_EQUAL -> areEqual(found, operand);
      case COMPARISON_OPERATOR_NOT_EQUAL -> !areEqual(found, operand);
      case COMPARISON_OPERATOR_LESS -> order(found, operand).orElse(0) < 0;
      case COMPARISON_OPERATOR_GREATER -> order(found, operand).orElse(0) > 0;
      case COMPARISON_OPERATOR_LESS_OR_EQUAL -> order(found, operand).orElse(1) <= 0;
      case COMPARISON_OPERATOR_GREATER_OR_EQUAL -> order(found, operand).orElse(-1) >= 0;
      case COMPARISON_OPERATOR_PREFIX ->
          found.getStringValue().startsWith(operand.getStringValue());
      case COMPARISON_OPERATOR_CONTAINS, COMPARISON_OPERATOR_UNSPECIFIED, UNRECOGNIZED ->
          throw new IllegalArgumentException("an unknown operator was not refused");
    };
  }

  /** Zero and minus zero are one number, unlike in a comparison of messages. */
  private static boolean areEqual(Value a, Value b) {
    return a.getKindCase() == Value.KindCase.DOUBLE_VALUE
        ? a.getDoubleValue() == b.getDoubleValue()
        : a.equals(b);
  }

  /** How two values of the same kind compare; empty for kinds without an order. */
  private static OptionalInt order(Value a, Value b) {
    return switch (a.getKindCase()) {
      case STRING_VALUE ->
          OptionalInt.of(compareCodePoints(a.getStringValue(), b.getStringValue()));
      case INT64_VALUE -> OptionalInt.of(Long.compare(a.getInt64Value(), b.getInt64Value()));
      case DOUBLE_VALUE -> OptionalInt.of(compareNumbers(a.getDoubleValue(), b.getDoubleValue()));
      case BOOL_VALUE -> OptionalInt.of(Boolean.compare(a.getBoolValue(), b.getBoolValue()));
      case BYTES_VALUE -> OptionalInt.of(compareBytes(a.getBytesValue(), b.getBytesValue()));
      case STRING_LIST_VALUE, GEO_POINT_VALUE, JSON_VALUE, KIND_NOT_SET -> OptionalInt.empty();
    };
  }

  private static int compareNumbers(double a, double b) {
    return a == b ? 0 : Double.compare(a, b);
  }

  private static int compareBytes(ByteString a, ByteString b) {
    return ByteString.unsignedLexicographicalComparator().compare(a, b);
  }

  /** As their UTF-8 bytes compare, which is how every part of the system orders text. */
  private static int compareCodePoints(String a, String b) {
    int length = Math.min(a.length(), b.length());
    for (int i = 0; i < length; i++) {
      char x = a.charAt(i);
      char y = b.charAt(i);
      if (x != y) {
        // Halves of characters beyond 0xffff have numbers below some that are before them.
        return Character.isSurrogate(x) == Character.isSurrogate(y)
            ? Character.compare(x, y)
            : Boolean.compare(Character.isSurrogate(x), Character.isSurrogate(y));
      }
    }
    return Integer.compare(a.length(), b.length());
  }

  /** How much a comparison may have to look at. */
  private static long length(Value value) {
    return switch (value.getKindCase()) {
      case STRING_VALUE -> value.getStringValue().length();
      case JSON_VALUE -> value.getJsonValue().length();
      case BYTES_VALUE -> value.getBytesValue().size();
      case STRING_LIST_VALUE -> (long) LISTED_BYTES * value.getStringListValue().getValuesCount();
      case INT64_VALUE, DOUBLE_VALUE, BOOL_VALUE, GEO_POINT_VALUE, KIND_NOT_SET -> 0;
    };
  }
}
