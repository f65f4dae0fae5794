package io.tideline.server.service.conversation;

import io.tideline.proto.v1.Comparison;
import io.tideline.proto.v1.ComparisonOperator;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.Value;
import io.tideline.server.json.JsonValues;
import io.tideline.server.service.call.WireFields;
import org.jspecify.annotations.Nullable;

/**
 * A filter such as NOT (sender = "ana"), decided on encoded values.
 *
 * @param kind the number of the operand's field in {@link Value}
 * @param bytes of a text or of bytes
 * @param bits of an integer
 * @param matchesEqual the filter's answer for the operand itself
 */
record WireEquality(String fieldName, int kind, byte[] bytes, long bits, boolean matchesEqual) {

  /** Null for any other filter. */
  static @Nullable WireEquality of(Filter filter) {
    Comparison comparison = (filter.hasNot() ? filter.getNot() : filter).getComparison();
    ComparisonOperator operator = comparison.getOperator();
    boolean isEqual = operator == ComparisonOperator.COMPARISON_OPERATOR_EQUAL;
    if ((!isEqual && operator != ComparisonOperator.COMPARISON_OPERATOR_NOT_EQUAL)
        || comparison.getFieldName().contains(".")
        || !hasOneEncoding(comparison.getValue())) {
      return null;
    }
    int kind = comparison.getValue().getKindCase().getNumber();
    WireFields operand = new WireFields(comparison.getValue().toByteArray()).find(kind);
    return new WireEquality(
        comparison.getFieldName(),
        kind,
        operand.inner().rest().toByteArray(),
        operand.bits(),
        isEqual != filter.hasNot());
  }

  private static boolean hasOneEncoding(Value value) {
    return !JsonValues.isJson(value)
        && (value.hasStringValue() || value.hasInt64Value() || value.hasBytesValue());
  }

  /** Steps into an encoded value. False if it is absent, JSON, or of another kind. */
  boolean decides(WireFields value) {
    return value.next() && value.number() == kind && value.remaining() == 0;
  }

  /** Of a value that it {@link #decides}. */
  boolean matches(WireFields value) {
    return matchesEqual
        == (value.hasLength() ? value.compareValue(bytes) == 0 : value.bits() == bits);
  }
}
