package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.it.harness.Programs;
import io.tideline.it.harness.PythonPackage;
import io.tideline.server.node.TestCluster;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code client/python/tests} on the installed wheel, against a real node. */
@Tag("slow")
class PythonClientIT {

  @Test
  void theTestsOfThePackagePass(@TempDir Path directory) throws Exception {
    String pytest =
        "exec '%s' -B -m pytest -q -p no:cacheprovider '%s'"
            .formatted(PythonPackage.interpreter(), PythonPackage.TESTS);

    try (TestCluster node = TestCluster.start(directory, 1)) {
      Programs.Ran tests =
          new Programs(directory).run(pytest, Map.of("TIDELINE_ENDPOINT", node.grpcAddress(0)));

      assertThat(tests.exit()).as(tests.output()).isZero();
      assertThat(tests.output()).containsPattern("(?m)^\\d+ passed in ");
    }
  }
}
