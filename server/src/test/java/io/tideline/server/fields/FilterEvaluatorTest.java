package io.tideline.server.fields;

import static io.tideline.proto.v1.ComparisonOperator.COMPARISON_OPERATOR_EQUAL;
import static io.tideline.proto.v1.ComparisonOperator.COMPARISON_OPERATOR_LESS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.Comparison;
import io.tideline.proto.v1.ComparisonOperator;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.GeoPoint;
import io.tideline.proto.v1.Value;
import io.tideline.server.json.JsonValues;
import java.math.BigDecimal;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** Answers and counts are part of the log's format, so no shortcut may change them. */
@NullMarked
final class FilterEvaluatorTest {

  @Test
  void anInt64AndADoubleCompareAsTheirExactValues() {
    long[] wholes =
        LongStream.of(0, 1L << 53, -(1L << 53), 1L << 62, Long.MAX_VALUE, Long.MIN_VALUE)
            .flatMap(edge -> LongStream.of(edge - 513, edge - 1, edge, edge + 1, edge + 513))
            .toArray();
    for (long near : wholes) {
      double tie = (double) near;
      for (double other : new double[] {tie, -tie, Math.nextUp(tie), Math.nextDown(tie), 1e308}) {
        for (long whole : wholes) {
          assertOrder(whole, other);
        }
      }
    }
  }

  private static void assertOrder(long whole, double other) {
    int order = BigDecimal.valueOf(whole).compareTo(new BigDecimal(other));
    Value a = Value.newBuilder().setInt64Value(whole).build();
    Value b = Value.newBuilder().setDoubleValue(other).build();
    assertThat(
            new boolean[] {
              holds(a, COMPARISON_OPERATOR_LESS, b),
              holds(a, COMPARISON_OPERATOR_EQUAL, b),
              holds(b, COMPARISON_OPERATOR_LESS, a)
            })
        .as("%d and %s", whole, other)
        .containsExactly(order < 0, order == 0, order > 0);
  }

  @Test
  void theShortestTextOfAPointIsOne() {
    Value points = JsonValues.of("[{},{\"latitude\":1,\"longitude\":2}]");
    GeoPoint point = GeoPoint.newBuilder().setLatitude(1).setLongitude(2).build();

    assertThat(
            holds(
                points,
                COMPARISON_OPERATOR_EQUAL,
                Value.newBuilder().setGeoPointValue(point).build()))
        .isTrue();
  }

  @Test
  void aPathCountsItsDotsAndTheJsonOnItsWay() {
    Map<String, Value> fields =
        Map.of("a", JsonValues.of("{}"), "a.b", JsonValues.of("[1]"), "c", JsonValues.of("[22]"));
    AtomicLong counted = new AtomicLong();

    Filter filter = Filter.newBuilder().setExists("a.b.c").build();
    assertThat(FilterEvaluator.<RuntimeException>matches(filter, fields, counted::addAndGet))
        .isFalse();
    assertThat(counted).hasValue(32 + 2 * 32 + 2 + 3);
  }

  private static boolean holds(Value found, ComparisonOperator operator, Value operand) {
    Comparison.Builder comparison =
        Comparison.newBuilder().setFieldName("f").setOperator(operator).setValue(operand);
    return FilterEvaluator.<RuntimeException>matches(
        Filter.newBuilder().setComparison(comparison).build(), Map.of("f", found), _ -> {});
  }
}
