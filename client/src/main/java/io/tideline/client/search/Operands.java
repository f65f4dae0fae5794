package io.tideline.client.search;

import io.tideline.client.Value;
import java.time.Instant;

/** Turns what queries are given into {@link Value}s. */
final class Operands {

  private Operands() {}

  static Value of(Object object) {
    if (object instanceof Value value) {
      return value;
    }
    if (object instanceof String text) {
      return Value.of(text);
    }
    if (object instanceof Long || object instanceof Integer || object instanceof Short) {
      return Value.of(((Number) object).longValue());
    }
    if (object instanceof Double || object instanceof Float) {
      return Value.of(((Number) object).doubleValue());
    }
    if (object instanceof Boolean bool) {
      return Value.of(bool.booleanValue());
    }
    if (object instanceof Instant time) {
      return Value.of(time.toEpochMilli());
    }
    throw new IllegalArgumentException(
        "a value of a query is a "
            + object.getClass().getName()
            + "; give a String, integer, double, boolean, Instant or Value");
  }
}
