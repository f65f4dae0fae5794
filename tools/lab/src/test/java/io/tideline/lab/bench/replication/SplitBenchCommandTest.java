package io.tideline.lab.bench.replication;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.TestSurroundings;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** At a size that says nothing, so that it does not rot. */
@Tag("long")
class SplitBenchCommandTest {

  @Test
  void aSplitAMergeAndAMoveAreMeasured() {
    TestSurroundings surroundings = new TestSurroundings();

    int exitCode =
        new CommandLine(new SplitBenchCommand(surroundings.contextWithRunningClock()))
            .setCaseInsensitiveEnumValuesAllowed(true)
            .setErr(surroundings.context().err())
            .execute(
                "--splits 1 --moves 1 --hot-ranges 0 --writers 4 --warm-up 1 --output json"
                    .split(" "));

    assertThat(exitCode).as(surroundings.err()).isEqualTo(ExitCode.OK);
    ObjectNode json = Json.parseObject(surroundings.out().lines().toList().getLast());
    assertThat(List.of("split_gap_p99_ms", "merge_gap_p99_ms", "move_gap_p99_ms", "acked"))
        .allSatisfy(name -> assertThat(json.path(name).asDouble()).as(name).isPositive());
    assertThat(List.of("lost", "duplicates"))
        .allSatisfy(name -> assertThat(json.path(name).asText()).as(name).isEqualTo("0"));
  }
}
