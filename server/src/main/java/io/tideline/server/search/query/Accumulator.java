package io.tideline.server.search.query;

import io.tideline.proto.internal.v1.PartialMetric;
import io.tideline.proto.v1.IndexFieldType;
import io.tideline.proto.v1.MetricFunction;
import io.tideline.proto.v1.MetricValue;
import io.tideline.server.search.index.Fields;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import org.apache.lucene.util.NumericUtils;

/**
 * One metric of one group, as far as it has come; but for {@link DistinctValues}.
 *
 * <p>Threading: confined.
 */
final class Accumulator {

  private final MetricFunction function;
  private final IndexFieldType type;
  private long count;

  /** The minimum or the maximum, or the lower half of a sum of 128 bits. */
  private long number;

  private long carry;

  /**
   * The sum of a DOUBLE field. Of a LONG field, the sum of the values that have a fraction, or the
   * minimum or maximum if it has one; {@link #number} is then that, rounded down.
   */
  private double sum;

  Accumulator(Grouping.Figure figure) {
    this.function = figure.function();
    this.type = figure.field().getType();
  }

  /**
   * @param value as the index keeps it
   * @param fractional as {@link Column#fractional}
   */
  void add(long value, double fractional) {
    if (type == SearchFields.DOUBLE) {
      add(1, value, value >> 63, NumericUtils.sortableLongToDouble(value));
    } else if (fractional != 0 && !isExtreme()) {
      add(1, 0, 0, fractional);
    } else {
      add(1, value, value >> 63, fractional);
    }
  }

  void add(PartialMetric other) {
    if (other.getCount() > 0) {
      add(other.getCount(), other.getNumber(), other.getCarry(), other.getSum());
    }
  }

  private void add(long values, long otherNumber, long otherCarry, double otherSum) {
    if (!isExtreme()) {
      number += otherNumber;
      carry += otherCarry + (Long.compareUnsigned(number, otherNumber) < 0 ? 1 : 0);
      sum += otherSum;
    } else if (count == 0
        || isBelow(otherNumber, otherSum) == (function == MetricFunction.METRIC_FUNCTION_MIN)) {
      number = otherNumber;
      sum = otherSum;
    }
    count += values;
  }

  private boolean isExtreme() {
    return function == MetricFunction.METRIC_FUNCTION_MIN
        || function == MetricFunction.METRIC_FUNCTION_MAX;
  }

  /** Whether another value is below the present extreme. */
  private boolean isBelow(long otherNumber, double otherFractional) {
    return otherNumber != number
        ? otherNumber < number
        : sum != 0 && (otherFractional == 0 || otherFractional < sum);
  }

  void writeTo(PartialMetric.Builder partial) {
    partial.setCount(count).setNumber(number).setCarry(carry).setSum(sum);
  }

  MetricValue result() {
    MetricValue.Builder result = MetricValue.newBuilder();
    boolean isWhole = type != SearchFields.DOUBLE && carry == number >> 63 && sum == 0;
    if (function == MetricFunction.METRIC_FUNCTION_COUNT) {
      result.getValueBuilder().setInt64Value(count);
    } else if (function == MetricFunction.METRIC_FUNCTION_SUM) {
      if (isWhole) {
        result.getValueBuilder().setInt64Value(number);
      } else if (Double.isFinite(total())) {
        result.getValueBuilder().setDoubleValue(total());
      }
    } else if (isExtreme() && type == SearchFields.LONG && sum != 0) {
      result.getValueBuilder().setDoubleValue(sum);
    } else if (isExtreme() && count > 0) {
      result.setValue(Fields.value(type, number));
    } else if (count > 0 && Double.isFinite(total())) {
      result.getValueBuilder().setDoubleValue(total() / count);
    }
    return result.build();
  }

  private double total() {
    return type == SearchFields.DOUBLE
        ? sum
        : new BigInteger(ByteBuffer.allocate(2 * Long.BYTES).putLong(carry).putLong(number).array())
                .doubleValue()
            + sum;
  }
}
