package io.tideline.lab.bench.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.TidelineClient;
import io.tideline.lab.bench.WorkDirectory;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.TestSurroundings;
import io.tideline.tools.node.LocalCluster;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

@Tag("long")
class ClusterBenchCommandTest {

  private final TestSurroundings surroundings = new TestSurroundings();

  @Test
  void aRunningClusterOfOneNodeIsMeasuredAndKeepsNoStore()
      throws IOException, InterruptedException {
    try (WorkDirectory where = new WorkDirectory(surroundings.contextWithRunningClock(), null);
        LocalCluster cluster = where.cluster(1, List.of())) {
      cluster.startAll();

      int exitCode =
          run(
              "--seconds 2 --warm-up 1 --in-flight 50 -o json -e "
                  + cluster.endpoints().getFirst());

      assertThat(exitCode).as(surroundings.err()).isEqualTo(ExitCode.OK);
      assertThat(Json.parseObject(surroundings.out()).path("appends_per_second").asDouble())
          .isPositive();
      try (TidelineClient client = TidelineClient.connect(cluster.endpoints().getFirst())) {
        assertThat(client.stores().listWithDropped()).isEmpty();
      }
    }
  }

  @Test
  void aRunningClusterHasTheNodesThatItHas() {
    assertThat(run("--nodes 5 -e localhost:7420")).isEqualTo(ExitCode.USAGE);
    assertThat(surroundings.err())
        .contains("--nodes, --set and --directory are not for --endpoint");
  }

  private int run(String arguments) {
    return new CommandLine(new ClusterBenchCommand(surroundings.contextWithRunningClock()))
        .setCaseInsensitiveEnumValuesAllowed(true)
        .setErr(surroundings.context().err())
        .execute(arguments.split(" "));
  }
}
