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
  private double sum;

  Accumulator(Grouping.Figure figure) {
    this.function = figure.function();
    this.type = figure.field().getType();
  }

  /**
   * @param value as the index keeps it
   */
  void add(long value) {
    boolean isDouble = type == SearchFields.DOUBLE;
    add(1, value, value >> 63, isDouble ? NumericUtils.sortableLongToDouble(value) : 0);
  }

  void add(PartialMetric other) {
    if (other.getCount() > 0) {
      add(other.getCount(), other.getNumber(), other.getCarry(), other.getSum());
    }
  }

  private void add(long values, long otherNumber, long otherCarry, double otherSum) {
    switch (function) {
      case METRIC_FUNCTION_MIN -> number = count == 0 ? otherNumber : Math.min(number, otherNumber);
      case METRIC_FUNCTION_MAX -> number = count == 0 ? otherNumber : Math.max(number, otherNumber);
      default -> {
        number += otherNumber;
        carry += otherCarry + (Long.compareUnsigned(number, otherNumber) < 0 ? 1 : 0);
        sum += otherSum;
      }
    }
    count += values;
  }

  void writeTo(PartialMetric.Builder partial) {
    partial.setCount(count).setNumber(number).setCarry(carry).setSum(sum);
  }

  MetricValue result() {
    MetricValue.Builder result = MetricValue.newBuilder();
    boolean isWhole = type != SearchFields.DOUBLE && carry == number >> 63;
    if (function == MetricFunction.METRIC_FUNCTION_COUNT) {
      result.getValueBuilder().setInt64Value(count);
    } else if (function == MetricFunction.METRIC_FUNCTION_SUM) {
      if (isWhole) {
        result.getValueBuilder().setInt64Value(number);
      } else if (Double.isFinite(total())) {
        result.getValueBuilder().setDoubleValue(total());
      }
    } else if (count > 0 && function != MetricFunction.METRIC_FUNCTION_AVG) {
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
            .doubleValue();
  }
}
