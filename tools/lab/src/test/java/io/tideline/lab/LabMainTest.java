package io.tideline.lab;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tideline.tools.Main;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.HelpCheck;
import io.tideline.tools.cli.TestSurroundings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;

class LabMainTest {
  /** Made once, for that takes a third of a second. */
  private static final CommandLine ALL = commandLine(new TestSurroundings());

  static Stream<List<String>> labCommands() {
    return HelpCheck.commandsOf(ALL)
        .filter(path -> path.stream().anyMatch(Set.of("bench", "torture", "simulate")::contains));
  }

  @ParameterizedTest
  @MethodSource("labCommands")
  void helpOfEveryCommandTeaches(List<String> path) {
    HelpCheck.check(ALL, path);
  }

  static Stream<List<String>> commandsWithADirectory() {
    return labCommands()
        .filter(
            path -> {
              CommandLine command = ALL;
              for (String name : path) {
                command = command.getSubcommands().get(name);
              }
              return command.getCommandSpec().findOption("--directory") != null;
            });
  }

  /** They lay their nodes out as {@code tideline dev} does, and some wipe one. */
  @ParameterizedTest
  @MethodSource("commandsWithADirectory")
  @Timeout(30)
  void noCommandWorksWhereSomethingIsAlready(List<String> path, @TempDir Path directory)
      throws IOException {
    Path data = Files.createDirectory(directory.resolve("node-2"));
    TestSurroundings surroundings = new TestSurroundings();
    String[] arguments =
        Stream.concat(path.stream(), Stream.of("--directory=" + directory)).toArray(String[]::new);

    assertThat(commandLine(surroundings).execute(arguments)).isEqualTo(ExitCode.USAGE);

    assertThat(surroundings.err()).contains(directory + " is not empty");
    assertThat(directory.toFile().list()).containsExactly("node-2");
    assertThat(data).isEmptyDirectory();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "compaction-model --flushes 0 | --flushes 0 is outside 1..100000",
        "compaction-model --ttl soon | must be a number with",
        "compaction-model --ttl 900d | is not a lifetime for which rows count as short-lived",
        "engine --workload log | needs --data",
        "engine --value 7 | --value 7 is outside 8..",
        "engine --rows 5 | --rows 5 is below",
        "engine --rounds 0 | --rounds 0 is below",
        "engine --peer rocksdb --peer-config heap | rocksdb/skiplist+tiered",
        "engine --peer-config skiplist+tiered | needs --peer",
        "engine --store-shape eternal | short-ttl",
        "engine --rate 0 | --rate 0 is neither auto",
        "idle --partitions 0 | --partitions 0 is outside 1..1024",
        "idle --partitions 1025 | --partitions 1025 is outside 1..1024",
        "idle --nodes 2 | --nodes 2 is not one of 1, 3 and 5",
        "idle --seconds 4 | --seconds 4 is outside 5..3600",
        "peers --peers redis,none | --peers redis,none is neither none nor some of",
        "peers --entries 19 | --entries 19 is below the 20 of a pull",
        "peers --timelines 49 | --timelines 49 is outside 50..",
        "peers --baseline missing | --baseline missing has no tideline-tools-*.jar",
        "peers --nodes 3 | --nodes 3 needs --peers none",
        "peers --crowded 101 | --crowded 101 is outside 1..100",
        "peers --caller-keys --message-keys false | does not go with --message-keys false",
        "search --messages 999 | --messages 999 is outside 1000..",
        "search --seconds 0 | --seconds 0.0 is not above 0",
        "search --baseline missing | --baseline missing is no directory",
        "failover --nodes 1 | --nodes 1 is neither 3 nor 5",
        "failover --partitions 0 | --partitions 0 is outside 1..1000",
        "failover --kills -1 | --kills -1 is outside 0..10000",
        "hot-range --ranges 11 | --ranges 11 is outside 1..10",
        "hot-range --rate 0 | --rate 0.0 is not above 0 and at most 1000",
        "failover --rate 0 | --rate 0.0 is not above 0 and at most 1000",
        "failover --attempt-timeout 0 | --attempt-timeout 0 is outside 1..600000",
        "split --nodes 2 | --nodes 2 is neither 1, 3, 4 nor 5",
        "split --nodes 3 --moves 1 | --moves 1 need more than three",
        "hot-range --nodes 4 | --nodes 4 is neither 3 nor 5",
        "split --splits 0 | --splits 0 is outside 1..1000",
        "split --writers 1 | --writers 1 is outside 2..1000",
        "split --rate 0 | --rate 0.0 is not above 0 and at most 1000",
        "catch-up --gib 0 | --gib 0.0 is not above 0 and at most 1024.0",
        "catch-up --nodes 1 | --nodes 1 is neither 3 nor 5",
        "catch-up --value 0 | --value 0 is outside 1..524288",
        "catch-up --writers 0 | --writers 0 is outside 1..1000",
        "catch-up --before 0 | --before 0 is below 1",
        "restart --log-mib 769 | --log-mib 769 is outside 1..768",
        "restart --partitions 0 | --partitions 0 is outside 1..1000",
        "restart --value 0 | --value 0 is outside 1..524288",
      })
  void whatCannotBeMeasuredIsRefusedBeforeAnythingRuns(String arguments, String reason) {
    TestSurroundings surroundings = new TestSurroundings();

    int exitCode = commandLine(surroundings).execute(("bench " + arguments).split(" "));

    assertThat(exitCode).isEqualTo(ExitCode.USAGE);
    assertThat(surroundings.err()).contains(reason);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--nodes 5 | --nodes 5 is outside 6..20000",
        "--nodes 30 --partitions 599 | --partitions 599 is outside 600..1000000",
        "--partition-size 0 | --partition-size 0 is not above 0",
        "--copy-rate fast | --copy-rate: ",
        "hot-range missing.json | FILE missing.json cannot be read",
        "hot-range missing.json --runs 0 | --runs 0 is outside 1..10000",
      })
  void aClusterThatCannotBeSimulatedIsRefused(String arguments, String reason) {
    TestSurroundings surroundings = new TestSurroundings();

    int exitCode = commandLine(surroundings).execute(("simulate " + arguments).split(" "));

    assertThat(exitCode).isEqualTo(ExitCode.USAGE);
    assertThat(surroundings.err()).contains(reason);
  }

  @Test
  void theLastLineOfASimulationHasItsFigures() throws IOException {
    TestSurroundings surroundings = new TestSurroundings();

    var _ =
        commandLine(surroundings)
            .execute("simulate --nodes 9 --partitions 180 --seed 5 --output json".split(" "));

    JsonNode figures = new ObjectMapper().readTree(surroundings.out().lines().toList().getLast());
    assertThat(figures.path("invariant_violations").asInt(-1)).isZero();
    assertThat(figures.path("thrashing_max").isNumber()).isTrue();
    assertThat(
            List.of(
                "imbalance_p99",
                "bytes_moved_ratio",
                "rack_loss_seconds",
                "scheduler_cpu_us_per_decision"))
        .allSatisfy(name -> assertThat(figures.path(name).asDouble()).as(name).isPositive());
  }

  private static CommandLine commandLine(TestSurroundings surroundings) {
    return Main.commandLine(surroundings.context(), LabMain.commands(surroundings.context()));
  }
}
