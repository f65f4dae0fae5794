package io.tideline.lab.bench.tablestore;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.TestSurroundings;
import io.tideline.tools.cli.ToolContext;
import java.time.InstantSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** At a size that says nothing, so that it does not rot. */
@Tag("long")
final class TablestoreBenchCommandTest {

  @Test
  void everyCallIsComparedWithItsNativeOne() {
    TestSurroundings surroundings = new TestSurroundings();

    int exitCode =
        new CommandLine(new TablestoreBenchCommand(withRealClocks(surroundings.context())))
            .setCaseInsensitiveEnumValuesAllowed(true)
            .setErr(surroundings.context().err())
            .execute("--calls 20 --rounds 1 --warm-up 0 --columns 3 --output json".split(" "));

    assertThat(exitCode).as(surroundings.err()).isEqualTo(ExitCode.OK);
    assertThat(surroundings.out().lines().map(Json::parseObject))
        .extracting(row -> row.path("action").asText() + " " + row.path("native_call").asText())
        .containsExactly(
            "PutRow Append",
            "PutRow Append on Multiplex",
            "GetRange Scan",
            "BatchWriteRow BatchAppend");
  }

  /** The gateway refuses requests with a wrong date. */
  private static ToolContext withRealClocks(ToolContext of) {
    return new ToolContext(
        of.in(),
        of.rawOut(),
        of.out(),
        of.err(),
        of.terminal(),
        of.columns(),
        of.environment(),
        InstantSource.system(),
        System::nanoTime);
  }
}
