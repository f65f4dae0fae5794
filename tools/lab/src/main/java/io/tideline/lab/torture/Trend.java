package io.tideline.lab.torture;

import java.util.Arrays;
import java.util.List;

/**
 * How a measure has developed in a run. Its first quarter is for warming up.
 *
 * @param early the median of the second quarter
 * @param late the median of the last quarter
 */
record Trend(Measure measure, double early, double late) {

  /** Three for each median. */
  static final int SAMPLES_MIN = 12;

  /** Beside the measure's noise. What grows evenly from nothing has grown by 133 % there. */
  private static final double GROWTH_MAX = 0.15;

  /** Of each measure; none if there are fewer than {@link #SAMPLES_MIN} samples. */
  static List<Trend> of(List<Sample> samples) {
    if (samples.size() < SAMPLES_MIN) {
      return List.of();
    }
    int quarter = samples.size() / 4;
    List<Sample> early = samples.subList(quarter, 2 * quarter);
    List<Sample> late = samples.subList(samples.size() - quarter, samples.size());
    return Arrays.stream(Measure.values())
        .map(measure -> new Trend(measure, measure.median(early), measure.median(late)))
        .toList();
  }

  /** The most that {@link #late} may be. */
  double limit() {
    return early * (1 + GROWTH_MAX) + measure.noise();
  }

  boolean isFlat() {
    return late <= limit();
  }
}
