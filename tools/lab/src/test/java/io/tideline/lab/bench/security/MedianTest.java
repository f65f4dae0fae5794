package io.tideline.lab.bench.security;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class MedianTest {

  /** The ranks are those of the sign test's tables. */
  @Test
  void boundsNarrowWithTheCountOfValues() {
    assertThat(Median.of(upTo(1))).isEqualTo(new Median(1, 1, 1));
    assertThat(Median.of(upTo(6))).isEqualTo(new Median(3.5, 1, 6));
    assertThat(Median.of(upTo(20))).isEqualTo(new Median(10.5, 6, 15));
    assertThat(Median.of(upTo(100))).isEqualTo(new Median(50.5, 40, 61));
  }

  @Test
  void aSlowRoundChangesNoRatio() {
    assertThat(Median.ofRatios(List.of(3.0, 300.0, 6.0), List.of(2.0, 200.0, 4.0)))
        .isEqualTo(new Median(1.5, 1.5, 1.5));
  }

  private static List<Double> upTo(int last) {
    return IntStream.rangeClosed(1, last).mapToObj(i -> (double) i).toList().reversed();
  }
}
