package io.tideline.lab.bench.devices;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.TestSurroundings;
import io.tideline.tools.cli.ToolContext;
import java.time.InstantSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** The benchmark fails if a device misses a message, so a small run tests the resumption too. */
@Tag("long")
final class DevicesBenchCommandTest {

  @Test
  void devicesResumeElsewhereAndMissNothing() {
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
        new CommandLine(new DevicesBenchCommand(context))
            .setCaseInsensitiveEnumValuesAllowed(true)
            .setErr(test.err())
            .execute(
                "--nodes 3 --partitions 2 --heap 512 --devices 50 --rate 10 --seconds 1 --warm-up 1 --output json"
                    .split(" "));

    assertThat(exitCode).as(surroundings.err()).isEqualTo(ExitCode.OK);
    ObjectNode json = Json.parseObject(surroundings.out().lines().toList().getLast());
    assertThat(json.path("signal_cpu_us").asDouble()).isPositive();
    assertThat(json.path("devices_per_cpu_second").asLong()).isPositive();
    assertThat(json.path("resume_seconds").asDouble()).isPositive();
  }
}
