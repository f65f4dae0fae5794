package io.tideline.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class CallPeriodTest {

  @ParameterizedTest
  @CsvSource({"0, 1", "32, 1", "33, 2", "64, 2", "65, 3", "1024, 3"})
  void onlyLargeClustersCallLessOften(int nodes, int factor) {
    assertThat(CallPeriod.factor(nodes)).isEqualTo(factor);
  }
}
