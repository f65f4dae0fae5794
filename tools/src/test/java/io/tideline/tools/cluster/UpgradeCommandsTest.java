package io.tideline.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.ClusterVersions;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What an operator is told during a rolling upgrade. */
final class UpgradeCommandsTest {

  @ParameterizedTest
  @CsvSource({
    "0.3, 0.4, 0.3, waiting for b (supports 0.3).",
    "0.2, 0.4, 0.3, waiting for b (supports 0.3).",
    "0.2, 0.9, 0.10, waiting for a (supports 0.9).",
    "0.3, 0.4, '', waiting for b (does not answer).",
    "0.2, 0.4, 0.4, run 'tideline cluster finalize'.",
  })
  void finalizeIsDueWhenAllNodesSupportTheSameNewerVersion(
      String active, String ofA, String ofB, String step) {
    ClusterVersions versions =
        new ClusterVersions(
            active,
            List.of(new ClusterVersions.Node("a", ofA), new ClusterVersions.Node("b", ofB)));

    assertThat(UpgradeCommands.nextStep(versions).orElseThrow()).endsWith(step);
  }
}
