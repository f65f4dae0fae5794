package io.tideline.lab.bench.messenger;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DrainTest {
  private long nanos;
  private long cpuNanos = 1_000;

  @ParameterizedTest
  @CsvSource({"900,50,50", "900,1700,900", "900,-300,900"})
  void aWaitCountsAsLongAsAProcessorWasBusy(long elapsed, long cpu, long counted)
      throws InterruptedException {
    Drain drain = new Drain(() -> nanos, () -> cpuNanos);

    assertThat(
            drain.nanos(
                () -> {
                  nanos += elapsed;
                  cpuNanos += cpu;
                }))
        .isEqualTo(counted);
  }
}
