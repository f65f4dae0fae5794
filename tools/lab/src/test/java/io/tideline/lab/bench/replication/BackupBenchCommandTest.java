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
class BackupBenchCommandTest {

  @Test
  void aStoreIsBackedUpAndRestoredWhole() {
    TestSurroundings surroundings = new TestSurroundings();

    int exitCode =
        new CommandLine(new BackupBenchCommand(surroundings.contextWithRunningClock()))
            .setCaseInsensitiveEnumValuesAllowed(true)
            .setErr(surroundings.context().err())
            .execute("--mib 2 --partitions 2 --rounds 1 --warm-up 0 --output json".split(" "));

    assertThat(exitCode).as(surroundings.err()).isEqualTo(ExitCode.OK);
    ObjectNode json = Json.parseObject(surroundings.out().lines().toList().getLast());
    assertThat(json.path("lost").asLong(-1)).isZero();
    assertThat(
            List.of(
                "table_mib",
                "backup_to_cp",
                "restore_to_cp_synced",
                "small_idle_heap_mib",
                "large_idle_native_mib"))
        .allSatisfy(field -> assertThat(json.path(field).asDouble()).as(field).isPositive());
  }
}
