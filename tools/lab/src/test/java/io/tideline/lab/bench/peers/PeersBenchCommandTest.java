package io.tideline.lab.bench.peers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.TestSurroundings;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

@Tag("long")
class PeersBenchCommandTest {

  private static final String TINY =
      "--seconds 0.02 --rounds 2 --warm-up 0 --timelines 50 --in-flight 4 --calls 3 --batch 100"
          + " --jvm-option=-XX:TieredStopAtLevel=1 --output json ";

  private static final List<String> WORKLOADS =
      List.of("pull", "poll", "batched_pull", "single_append", "append");

  @Test
  void peersThatAreNotInstalledAreSkippedByName() {
    TestSurroundings surroundings = new TestSurroundings(false, Map.of("PATH", "nowhere"));

    ObjectNode report = run(surroundings, "--cassandra nowhere");

    assertThat(surroundings.err()).contains("skipping redis", "skipping cassandra");
    assertThat(report.path("message_keys").asBoolean()).isTrue();
    assertThat(report.at("/skipped/redis").asText()).contains("apt-get install redis-server");
    assertThat(report.at("/skipped/cassandra").asText()).contains(CassandraPeer.FETCH);
    for (String workload : WORKLOADS) {
      assertThat(report.path(workload + "_ratio_redis").isNull()).as(workload).isTrue();
      assertThat(report.path(workload + "_ratio_cassandra").isNull()).as(workload).isTrue();
    }
    assertThat(Json.objects(report, "results"))
        .hasSameSizeAs(WORKLOADS)
        .allSatisfy(
            row -> {
              assertThat(row.path("system").asText()).isEqualTo("tideline");
              assertThat(row.path("per_second").asLong()).isPositive();
              assertThat(row.path("turns_per_second")).hasSize(2);
            });
  }

  @Test
  void anotherBuildAndACrowdedNodeTakeTurnsToo(@TempDir Path lib) throws IOException {
    writeToolsJarOfThisBuild(lib);

    ObjectNode report =
        run(
            new TestSurroundings(),
            "--peers none --workloads fan-out --caller-keys --crowded 10 --baseline " + lib);

    assertThat(Json.objects(report, "results").map(row -> row.path("system").asText()))
        .containsExactly("tideline", "baseline", "crowded");
    assertThat(report.path("fan_out_ratio_baseline").isNumber()).isTrue();
    assertThat(report.at("/filled/baseline/rss_mib").asLong()).isPositive();
    assertThat(report.at("/results/2/entries_at_end").asLong()).isGreaterThan(10 * 50 * 30);
  }

  private static void writeToolsJarOfThisBuild(Path lib) throws IOException {
    Manifest manifest = new Manifest();
    manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
    manifest
        .getMainAttributes()
        .put(
            Attributes.Name.CLASS_PATH,
            Pattern.compile(File.pathSeparator)
                .splitAsStream(System.getProperty("java.class.path"))
                .filter(entry -> !entry.isEmpty())
                .map(entry -> Path.of(entry).toUri().toString())
                .collect(Collectors.joining(" ")));
    new JarOutputStream(Files.newOutputStream(lib.resolve("tideline-tools-0.jar")), manifest)
        .close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"redis", "cassandra"})
  void aPeerAnswersAllWorkloadsRightly(String peer) {
    ObjectNode report =
        run(
            new TestSurroundings(false, System.getenv()),
            "--peers " + peer + " --cassandra ../../" + CassandraPeer.FETCHED);

    assumeFalse(report.path("skipped").has(peer), report.path("skipped").toString());
    for (String workload : WORKLOADS) {
      assertThat(report.path(workload + "_ratio_" + peer).isNumber()).as(workload).isTrue();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"postgres", "mongodb", "cassandra"})
  void threeServersOfAPeerAnswerAllWorkloadsRightly(String peer) {
    Set<Workload> workloads = EnumSet.complementOf(EnumSet.of(Workload.BATCHED_PULL));
    String all = workloads.stream().map(Workload::toString).collect(Collectors.joining(","));

    // A second --in-flight adds to the first.
    ObjectNode report =
        run(
            new TestSurroundings(false, System.getenv()),
            "--core-job --partitions 2 --in-flight 8 --workloads %s --peers %s --cassandra ../../%s"
                .formatted(all, peer, CassandraPeer.FETCHED));

    assumeFalse(report.path("skipped").has(peer), report.path("skipped").toString());
    for (Workload workload : workloads) {
      assertThat(report.path(workload.field() + "_ratio_" + peer).isNumber())
          .as("%s", workload)
          .isEqualTo(workload != Workload.PACED_APPEND);
      assertThat(report.has(workload.field() + "_peak_ratio_" + peer))
          .as("%s", workload)
          .isEqualTo(workload.hasPeak());
    }
    assertThat(Json.objects(report, "results"))
        .filteredOn(row -> row.path("workload").asText().equals("paced-append"))
        .map(row -> row.path("operations").asInt())
        .containsExactly(16, 16);
  }

  private static ObjectNode run(TestSurroundings surroundings, String arguments) {
    List<ProcessHandle> before = ProcessHandle.current().children().toList();

    int exitCode =
        new CommandLine(new PeersBenchCommand(surroundings.contextWithRunningClock()))
            .setCaseInsensitiveEnumValuesAllowed(true)
            .setErr(surroundings.context().err())
            .execute((TINY + arguments).split(" "));

    assertThat(exitCode).as(surroundings.err()).isEqualTo(ExitCode.OK);
    assertThat(ProcessHandle.current().children().toList()).isSubsetOf(before);
    return Json.parseObject(surroundings.out());
  }
}
