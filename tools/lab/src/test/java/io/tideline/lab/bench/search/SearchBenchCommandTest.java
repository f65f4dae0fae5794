package io.tideline.lab.bench.search;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.TestSurroundings;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Every phase at a size that says nothing, so that none rots. */
class SearchBenchCommandTest {
  private final TestSurroundings surroundings = new TestSurroundings();

  @Test
  void theTableHasOnlyThePhasesThatRan() {
    run("--only indexing,plain");

    assertThat(surroundings.out())
        .contains("of plain Lucene's rate", "engine without follower")
        .doesNotContain("Refresh");
  }

  @Tag("long")
  @Test
  void aNodeIsMeasured() {
    run(
        "--only appends,search,refresh,hostile,totals,idle --idle-partitions 2"
            + " --idle-seconds 0 --output json");

    ObjectNode json = Json.parseObject(surroundings.out().lines().toList().getLast());
    assertThat(
            List.of(
                "indexed_append_ratio",
                "search_p99_ms",
                "index_bytes_ratio",
                "hostile_p99_ratio",
                "expensive_p99_ratio"))
        .allSatisfy(name -> assertThat(json.path(name).asDouble()).as(name).isPositive());
    assertThat(List.of("search_cpu_us", "refresh_cpu_ms", "idle_heap_kib", "idle_maps"))
        .allMatch(name -> json.path(name).isNumber());
    assertThat(json.path("totals").findValues("messages").stream().map(JsonNode::asLong))
        .hasSize(5)
        .startsWith(200L, 199L);
    assertThat(json.at("/hostile/attacks").findValuesAsText("outcome"))
        .hasSize(5)
        .doesNotContain("answered");
    assertThat(json.at("/expensive/attacks").findValuesAsText("outcome")).containsOnly("answered");
  }

  private void run(String arguments) {
    int exitCode =
        new CommandLine(new SearchBenchCommand(surroundings.contextWithRunningClock()))
            .setCaseInsensitiveEnumValuesAllowed(true)
            .setErr(surroundings.context().err())
            .execute(("--messages 1000 --seconds 0.1 " + arguments).split(" "));
    assertThat(exitCode).as(surroundings.err()).isEqualTo(ExitCode.OK);
  }
}
