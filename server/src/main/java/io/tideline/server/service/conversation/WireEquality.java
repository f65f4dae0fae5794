package io.tideline.server.service.conversation;

import io.tideline.proto.v1.Comparison;
import io.tideline.proto.v1.ComparisonOperator;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.format.WireFields;
import io.tideline.server.json.JsonValues;
import org.jspecify.annotations.Nullable;

/**
 * A filter such as NOT (sender = "ana"), decided on encoded values.
 *
 * @param kind the number of the operand's field in {@link Value}
 * @param bytes of a text or of bytes
 * @param bits of an integer
 * @param matchesEqual the filter's answer for the operand itself
 * @param fingerprint of the operand
 */
record WireEquality(
    String fieldName, int kind, byte[] bytes, long bits, boolean matchesEqual, int fingerprint) {
  private static final int KIND_MASK = 0xFF;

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
    byte[] encoded = comparison.getValue().toByteArray();
    WireFields operand = new WireFields(encoded).find(kind);
    return new WireEquality(
        comparison.getFieldName(),
        kind,
        operand.inner().rest().toByteArray(),
        operand.bits(),
        isEqual != filter.hasNot(),
        fingerprintOf(new WireFields(encoded)));
  }

  /** A hash of an encoded value, with its kind in the last byte; 0 if no equality decides it. */
  static int fingerprintOf(WireFields value) {
    if (!value.next() || value.remaining() > 0 || value.number() > KIND_MASK) {
      return 0;
    }
    int hash = value.hasLength() ? 0 : Long.hashCode(value.bits());
    for (int at = value.valueStart(); at < value.position(); at++) {
      hash = 31 * hash + value.bytes()[at];
    }
    return hash << Byte.SIZE | value.number();
  }

  /** Whether the value with this fingerprint is surely another one of the operand's kind. */
  boolean differsFrom(int other) {
    return (other & KIND_MASK) == kind && other != fingerprint;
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
