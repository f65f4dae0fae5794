package io.tideline.lab.bench.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.lab.LabMain;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.TestSurroundings;
import io.tideline.tools.node.JavaLaunch;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class EngineBenchCommandTest {
  private final TestSurroundings surroundings = new TestSurroundings();
  @TempDir private Path directory;

  @Tag("long")
  @Test
  void bothSystemsAreMeasuredAndNothingIsLeftBehind() throws IOException {
    // So many rows that a paced round tells of its progress.
    String arguments =
        "--peer rocksdb --peer-config skiplist+tiered --workload cold --rows 10000"
            + " --timelines 500 --reads 50 --rounds 1 --warm-up 0 --store-shape long-lived --rate auto --output json --dir "
            + directory;
    int exitCode =
        new CommandLine(new EngineBenchCommand(surroundings.contextWithHastyClock()))
            .setCaseInsensitiveEnumValuesAllowed(true)
            .setErr(surroundings.context().err())
            .execute(arguments.split(" "));

    assertThat(exitCode).as(surroundings.err()).isEqualTo(ExitCode.OK);
    ObjectNode json = Json.parseObject(surroundings.out().lines().toList().getLast());
    assertThat(json.path("append_cpu_ratio").asDouble()).isPositive();
    assertThat(json.path("scan_cpu_ratio").asDouble()).isPositive();
    assertThat(json.path("empty_poll_per_second").asDouble()).isPositive();
    for (String system : List.of("tideline", "rocksdb~1skiplist+tiered")) {
      assertThat(json.at("/cells/0/systems/" + system + "/paced.batch_p999_us/median").asDouble())
          .isPositive();
    }
    assertThat(surroundings.err().lines().filter(line -> line.contains("  0 turns")))
        .as("the paced rounds count from 0 again, so they have a bar and an estimate of their own")
        .anyMatch(line -> line.startsWith("cold 200 B  "))
        .anyMatch(line -> line.startsWith("cold 200 B, paced  "));
    try (Stream<Path> left = Files.list(directory)) {
      assertThat(left).isEmpty();
    }
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRunThatIsInterruptedLeavesItsFilesOnlyIfTheyAreToBeKept(boolean keep) throws Exception {
    List<String> arguments =
        List.of("bench", "engine", "--scale=full", "--keep=" + keep, "--dir=" + directory);
    Process bench =
        new ProcessBuilder(
                JavaLaunch.likeThisProcess(LabMain.class.getName(), "256m").command(arguments))
            .redirectOutput(Redirect.DISCARD)
            .redirectError(Redirect.DISCARD)
            .start();
    List<ProcessHandle> systems;
    try {
      await()
          .atMost(Duration.ofMinutes(1))
          // The benchmark deletes files while they are listed.
          .ignoreExceptionsMatching(e -> e.getCause() instanceof NoSuchFileException)
          .until(this::hasAnEngine);
      systems = bench.descendants().toList();
    } finally {
      // Ctrl-C would reach the systems too, and kill does not.
      bench.toHandle().destroy();
    }

    assertThat(bench.waitFor(1, TimeUnit.MINUTES)).isTrue();
    assertThat(systems).isNotEmpty().noneMatch(ProcessHandle::isAlive);
    assertThat(directory.toFile().list()).hasSize(keep ? 1 : 0);
  }

  private boolean hasAnEngine() throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.anyMatch(file -> directory.relativize(file).getNameCount() > 2);
    }
  }
}
