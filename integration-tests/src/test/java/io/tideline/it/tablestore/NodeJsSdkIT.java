package io.tideline.it.tablestore;

import io.tideline.it.harness.Programs;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The npm package {@code tablestore}, whose tests are in {@code src/test/tablestore}. */
@Tag("long")
class NodeJsSdkIT {

  private static final int TESTS_MIN = 4;

  @Test
  void createsTablesAndPutsGetsAndRangesOverRows(@TempDir Path directory) throws Exception {
    Programs programs = new Programs(Files.createDirectory(directory.resolve("program")));
    programs.requireNodeJs();
    programs.install(Path.of("src", "test", "tablestore"));

    try (GatewayNodes nodes = GatewayNodes.start(directory.resolve("node"), 1)) {
      programs.passNodeTests(
          Map.of("TABLESTORE_ENDPOINT", nodes.endpoint()), TESTS_MIN, "rows.test.mjs");
    }
  }
}
