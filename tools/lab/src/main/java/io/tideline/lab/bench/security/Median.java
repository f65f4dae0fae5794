package io.tideline.lab.bench.security;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The middle of some measured values, and how well it is known. Between the bounds lies the true
 * median with a probability of about 95 %, however the values are distributed. Of fewer than ten
 * values they are the smallest and the largest.
 */
record Median(double value, double low, double high) {

  /** So many standard deviations hold 95 % of a normal distribution. */
  private static final double DEVIATIONS = 1.96;

  /**
   * @param values at least one
   */
  static Median of(List<Double> values) {
    List<Double> sorted = values.stream().sorted().toList();
    int count = sorted.size();
    // How many values are below the true median is binomial, with a deviation of sqrt(count) / 2.
    int outside = (int) Math.max(0, Math.round((count - DEVIATIONS * Math.sqrt(count)) / 2) - 1);
    return new Median(
        (sorted.get((count - 1) / 2) + sorted.get(count / 2)) / 2,
        sorted.get(outside),
        sorted.get(count - 1 - outside));
  }

  /** Of each value divided by the one of the same round: a slow minute slows both. */
  static Median ofRatios(List<Double> values, List<Double> bases) {
    return of(
        IntStream.range(0, values.size()).mapToObj(i -> values.get(i) / bases.get(i)).toList());
  }

  /** Puts an object with {@code median}, {@code low} and {@code high}. */
  void putInto(ObjectNode json, String name) {
    json.putObject(name)
        .put("median", rounded(value))
        .put("low", rounded(low))
        .put("high", rounded(high));
  }

  /** To a tenth of a percent of a ratio. */
  private static double rounded(double ratio) {
    return Math.round(ratio * 1_000) / 1_000.0;
  }
}
