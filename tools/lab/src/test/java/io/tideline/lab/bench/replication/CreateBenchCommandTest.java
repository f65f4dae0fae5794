package io.tideline.lab.bench.replication;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.TestSurroundings;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** At a size that says nothing, so that it does not rot. */
@Tag("long")
class CreateBenchCommandTest {

  @Test
  void storesAreCreatedAndWrittenTo() {
    TestSurroundings surroundings = new TestSurroundings();

    int exitCode =
        new CommandLine(new CreateBenchCommand(surroundings.contextWithRunningClock()))
            .setCaseInsensitiveEnumValuesAllowed(true)
            .setErr(surroundings.context().err())
            .execute("--nodes 1 --stores 2 --output json".split(" "));

    assertThat(exitCode).as(surroundings.err()).isEqualTo(ExitCode.OK);
    ObjectNode json = Json.parseObject(surroundings.out().lines().toList().getLast());
    assertThat(json.path("create_first_ms").asLong())
        .isPositive()
        .isLessThanOrEqualTo(json.path("create_max_ms").asLong());
    assertThat(json.path("first_append_max_ms").asLong()).isPositive();
  }
}
