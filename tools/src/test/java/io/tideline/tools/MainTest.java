package io.tideline.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.fs.SystemError;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.HelpCheck;
import io.tideline.tools.cli.TestSurroundings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class MainTest {
  /** Made once, for that takes a third of a second. */
  private static final CommandLine ALL = Main.commandLine(new TestSurroundings().context());

  private final TestSurroundings surroundings = new TestSurroundings();

  static Stream<List<String>> allCommands() {
    return HelpCheck.commandsOf(ALL);
  }

  @ParameterizedTest
  @MethodSource("allCommands")
  void helpOfEveryCommandTeaches(List<String> path) {
    HelpCheck.check(ALL, path);
  }

  @ParameterizedTest
  @ValueSource(strings = {"bench engine --peer rocksdb", "torture --seconds 60"})
  void whatIsNotShippedSaysWhereItIs(String line) {
    String[] words = line.split(" ");

    assertThat(run(words)).isEqualTo(ExitCode.USAGE);
    assertThat(surroundings.err()).contains("'tools/bin/tideline " + words[0], "source checkout");
  }

  @Test
  void topListsTheCommands() {
    assertThat(run()).isEqualTo(ExitCode.OK);
    assertThat(surroundings.out()).contains("demo", "store", "timeline", "import", "doctor");
  }

  @Test
  void unknownOptionsAndCommandsSuggest() {
    assertThat(run("store", "list", "--outptu", "json")).isEqualTo(ExitCode.USAGE);
    assertThat(surroundings.err()).contains("--outptu").contains("Did you mean: --output");

    assertThat(run("stoer")).isEqualTo(ExitCode.USAGE);
    assertThat(surroundings.err()).contains("Did you mean: store");
  }

  @Test
  void aGroupAloneSaysWhatItOffers() {
    assertThat(run("store")).isEqualTo(ExitCode.USAGE);
    assertThat(surroundings.err()).contains("say what to do: create, list, describe, alter, drop");
  }

  @Test
  void wrongValuesNameTheOptionAndTheForm() {
    assertThat(run("store", "create", "s", "--id", "a", "--ttl", "14")).isEqualTo(ExitCode.USAGE);
    assertThat(surroundings.err()).contains("--ttl").contains("for example 14d");
  }

  @ParameterizedTest
  @ValueSource(strings = {"http://db1:7420", "db1:7420,db2:grpc", "db1:70000", ",db1"})
  void aWrongEndpointIsWrongUsage(String endpoint) {
    for (String command : List.of("store list", "doctor")) {
      String[] words = (command + " --endpoint " + endpoint).split(" ");
      assertThat(run(words)).as(command).isEqualTo(ExitCode.USAGE);
    }
    assertThat(surroundings.err()).contains("--endpoint").doesNotContain("defect");
  }

  @Test
  void resultsThatCannotBeWrittenAreAFailure() {
    TestSurroundings full = new TestSurroundings(new IOException("No space left on device"));

    assertThat(Main.commandLine(full.context()).execute("version")).isEqualTo(ExitCode.IO);
    assertThat(full.err()).contains("standard output", "No space left on device");
  }

  @Test
  void aReaderThatHasEnoughIsNotToldOfAnError() {
    TestSurroundings closed = new TestSurroundings(new IOException(SystemError.EPIPE.text()));

    assertThat(Main.commandLine(closed.context()).execute("version")).isEqualTo(ExitCode.IO);
    assertThat(closed.err()).isEmpty();
  }

  @Test
  void noNodeIsOneClearErrorWithoutAStackTrace() {
    int exitCode = run("store", "list", "--endpoint", "localhost:1", "--timeout", "300ms");

    assertThat(exitCode).isEqualTo(ExitCode.UNAVAILABLE);
    assertThat(surroundings.err())
        .startsWith("error: ")
        .contains("tideline dev")
        .doesNotContain("\tat ");
    assertThat(surroundings.err().lines()).hasSize(2);
    assertThat(surroundings.out()).isEmpty();
  }

  @Test
  void whereNothingListensIsSaidWithoutWaiting() {
    int exitCode = run("store", "list", "--endpoint", "localhost:1,[::1]:1");

    assertThat(exitCode).isEqualTo(ExitCode.UNAVAILABLE);
    assertThat(surroundings.err().lines())
        .hasSize(2)
        .first()
        .asString()
        .startsWith("error: nothing listens at localhost:1");
  }

  @Test
  void contentWithoutAFieldIsShownItsForm() {
    assertThat(run("timeline", "append", "inbox", "ana", "hello", "all")).isEqualTo(ExitCode.USAGE);
    assertThat(surroundings.err()).contains("--field 'text=hello all'");
  }

  @Test
  void devDoesNotBeginEmptyBesideTheDataOfAnotherNumberOfNodes(
      @TempDir Path one, @TempDir Path three) throws IOException {
    Files.createDirectory(one.resolve("log"));
    Files.writeString(three.resolve("ports"), "1 2 3\n4 5 6\n7 8 9\n");

    assertThat(run("dev", "--nodes", "3", "--data", one.toString())).isEqualTo(ExitCode.CONFIG);
    assertThat(run("dev", "--data", three.toString())).isEqualTo(ExitCode.CONFIG);
    assertThat(surroundings.err())
        .contains("data of one node, not of 3", "data of 3 nodes, not of 1");
  }

  @Test
  void verboseShowsTheStackTrace() {
    run("store", "list", "--endpoint", "localhost:1", "--timeout", "300ms", "--verbose");

    assertThat(surroundings.err()).contains("\tat ");
  }

  @Test
  void missingInputIsToldWithItsExitCode() {
    assertThat(run("import", "/does/not/exist")).isEqualTo(ExitCode.NO_INPUT);
    assertThat(surroundings.err()).contains("error: there is no /does/not/exist");
  }

  @Test
  void versionIsAvailableAsTextAndJson() {
    assertThat(run("version", "--output", "json")).isEqualTo(ExitCode.OK);
    assertThat(surroundings.out()).startsWith("{\"version\":").contains("\"java\":\"25");
    assertThat(run("--version")).isEqualTo(ExitCode.OK);
    assertThat(surroundings.out()).contains("\ntideline ");
  }

  @Test
  void completionScriptIsGenerated() {
    assertThat(run("generate-completion")).isEqualTo(ExitCode.OK);
    assertThat(surroundings.out()).contains("complete -F");
  }

  private int run(String... arguments) {
    return Main.commandLine(surroundings.context(), CheckoutCommand.all(), List.of(arguments))
        .execute(arguments);
  }
}
