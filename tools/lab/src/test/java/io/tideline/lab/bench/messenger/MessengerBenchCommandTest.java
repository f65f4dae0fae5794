package io.tideline.lab.bench.messenger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.lab.bench.peers.PostgresPrograms;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.TestSurroundings;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

@Tag("long")
class MessengerBenchCommandTest {

  private static final String TINY =
      "--scale 0.05 --seconds 0.02 --rounds 1 --warm-up 1 --first-minute 0 --connections 2"
          + " --jvm-option=-XX:TieredStopAtLevel=1 --output json";

  @ParameterizedTest
  @ValueSource(strings = {"", " --nodes 3 --partitions 4 --peers postgres"})
  void everyCostHasARatio(String cluster) {
    String path = System.getenv("PATH");
    assumeTrue(
        cluster.isEmpty() || PostgresPrograms.find(path).isPresent(),
        "no postgres; " + PostgresPrograms.INSTALL);
    TestSurroundings surroundings = new TestSurroundings(false, Map.of("PATH", path));

    assertThat(costsWithARatio("--costs" + cluster, surroundings))
        .map(row -> row.path("cost").asText())
        .hasSameElementsAs(Stream.of(Cost.values()).map(Cost::toString).toList());
    // No checkout is named.
    assertThat(surroundings.err()).containsPattern("skipping typescript: there is no .*npm ci");
  }

  /** The clients must be built, as {@code .ci/long} does. */
  @Test
  void everyClientAnswersEveryCallRightly() {
    TestSurroundings surroundings = new TestSurroundings(false, Map.of());
    System.setProperty(ClientCost.CHECKOUT, "../..");
    List<ObjectNode> rows;
    try {
      rows = costsWithARatio("--costs clients", surroundings);
    } finally {
      System.clearProperty(ClientCost.CHECKOUT);
    }

    assumeFalse(surroundings.err().contains("skipping"), surroundings::err);
    for (ClientPath.Call call : ClientPath.Call.values()) {
      assertThat(rows)
          .filteredOn(row -> row.path("figure").asText().equals(call + "_server_cpu_us"))
          .map(row -> row.path("case").asText())
          .containsExactly("typescript", "python-threads", "python-asyncio", "http");
    }
  }

  private static List<ObjectNode> costsWithARatio(String costs, TestSurroundings surroundings) {
    String options =
        " --scale 0.05 --seconds 0.1 --rounds 1 --jvm-option=-XX:TieredStopAtLevel=1 --output json";
    int exitCode =
        new CommandLine(new MessengerBenchCommand(surroundings.contextWithRunningClock()))
            .setCaseInsensitiveEnumValuesAllowed(true)
            .setErr(surroundings.context().err())
            .execute((costs + options).split(" "));

    assertThat(exitCode).as(surroundings.err()).isEqualTo(ExitCode.OK);
    return Json.objects(Json.parseObject(surroundings.out()), "costs")
        .filter(row -> row.path("ratio_median").asDouble() > 0)
        .toList();
  }

  @ParameterizedTest
  @CsvSource({
    "MIXED_EXPIRING,''",
    "MIXED_EXPIRING,' --nodes 3 --partitions 4 --callers 8'",
    "PULL,''"
  })
  void bothSystemsDoTheSameWorkAndAnswerRightly(Workload leftOut, String cluster) {
    List<Workload> workloads = Stream.of(Workload.values()).filter(one -> one != leftOut).toList();
    String named = workloads.stream().map(Workload::toString).collect(Collectors.joining(","));
    String path = System.getenv("PATH");
    assumeTrue(PostgresPrograms.find(path).isPresent(), "no postgres; " + PostgresPrograms.INSTALL);
    TestSurroundings surroundings = new TestSurroundings(false, Map.of("PATH", path));
    List<ProcessHandle> before = ProcessHandle.current().children().toList();

    int exitCode =
        new CommandLine(new MessengerBenchCommand(surroundings.contextWithRunningClock()))
            .setCaseInsensitiveEnumValuesAllowed(true)
            .setErr(surroundings.context().err())
            .execute((TINY + " --workloads " + named + cluster).split(" "));

    assertThat(exitCode).as(surroundings.err()).isEqualTo(ExitCode.OK);
    assertThat(ProcessHandle.current().children().toList()).isSubsetOf(before);
    ObjectNode report = Json.parseObject(surroundings.out());
    for (Workload workload : workloads) {
      JsonNode ours = report.path("results").path(2 * workloads.indexOf(workload));
      JsonNode theirs = report.path("results").path(2 * workloads.indexOf(workload) + 1);
      for (String figure : List.of("operations", "entries_at_end")) {
        assertThat(ours.path(figure).asLong())
            .as("%s of %s", figure, workload)
            .isPositive()
            .isEqualTo(theirs.path(figure).asLong());
      }
      assertThat(report.path(workload.field() + "_ratio_postgres").isNumber())
          .isNotEqualTo(workload.hasFixedRate());
      assertThat(ours.path("to_device_samples").asLong())
          .isEqualTo(theirs.path("to_device_samples").asLong());
      assertThat(ours.has("fresh_pulls_percent")).isEqualTo(workload.isMix());
      assertThat(theirs.path("fresh_pulls_percent").asInt()).isEqualTo(workload.isMix() ? 100 : 0);
      assertThat(ours.path("context_switches_per_operation").asDouble()).isPositive();
      assertThat(ours.path("busiest_cpu_us").asDouble())
          .isLessThanOrEqualTo(ours.path("server_cpu_us").asDouble());
    }
    for (String system : List.of(TidelineServer.NAME, PostgresServer.NAME)) {
      Map<String, Long> rates =
          Json.objects(report, "results")
              .filter(row -> row.path("system").asText().equals(system))
              .collect(
                  Collectors.toMap(
                      row -> row.path("workload").asText(),
                      row -> row.path("per_second").asLong()));
      for (String workload : List.of("search", "mixed")) {
        assertThat(rates.get(workload + "-peak"))
            .isEqualTo(Math.max(rates.get(workload), rates.get(workload + "-256")));
      }
    }
    assertThat(Json.objects(report, "results")).anyMatch(row -> row.has("to_device_p50_ms"));
    assertThat(Json.objects(report, "disk"))
        .hasSize(leftOut == Workload.PULL ? 4 : 0)
        .allMatch(system -> system.path("written_bytes_per_message").asLong() > 0);
    assertThat(Json.objects(report, "loaded"))
        .hasSize(2)
        .allMatch(system -> system.path("disk_bytes_per_message").asLong() > 0);
  }
}
