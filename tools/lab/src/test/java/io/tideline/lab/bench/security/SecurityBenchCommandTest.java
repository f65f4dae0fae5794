package io.tideline.lab.bench.security;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.TestSurroundings;
import io.tideline.tools.cli.ToolContext;
import java.time.InstantSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** At a size that says nothing of costs, so that it does not rot. */
@Tag("long")
final class SecurityBenchCommandTest {

  @Test
  void s17AndS18AreMeasured() {
    TestSurroundings surroundings = new TestSurroundings();
    ToolContext test = surroundings.context();
    // The nodes check certificates by the machine's clock.
    ToolContext context =
        new ToolContext(
            test.in(),
            test.rawOut(),
            test.out(),
            test.err(),
            false,
            test.columns(),
            test.environment(),
            InstantSource.system(),
            System::nanoTime);

    int exitCode =
        new CommandLine(new SecurityBenchCommand(context))
            .setCaseInsensitiveEnumValuesAllowed(true)
            .setErr(surroundings.context().err())
            .execute(
                "--calls 100 --warm-up 1 --seconds 1 --flood-seconds 1 --jit quick --output json"
                    .split(" "));

    assertThat(exitCode).as(surroundings.err()).isEqualTo(ExitCode.OK);
    ObjectNode json = Json.parseObject(surroundings.out().lines().toList().getLast());
    assertThat(json.path("costs"))
        .hasSize(Variant.values().length + Variant.WRITERS.size())
        .allMatch(row -> row.path("server_cpu_us").asDouble() > 0);
    JsonNode flood = json.path("flood");
    assertThat(flood.path("rate_limited").asLong())
        .isGreaterThan(flood.path("served").asLong())
        .isEqualTo(flood.path("with_hint").asLong());
  }
}
