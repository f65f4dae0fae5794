package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.it.harness.Cli;
import io.tideline.it.harness.Launcher;
import io.tideline.it.harness.Nodes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code tools/bin/tideline}: it starts, explains itself, and says what a machine lacks. */
class LauncherIT {

  private static final int EX_CONFIG = 78;
  private static final int USAGE = 2;

  /** What the script needs of a machine; no java among it. */
  private static final List<String> COMMANDS =
      List.of(
          "bash",
          "cat",
          "dirname",
          "find",
          "grep",
          "head",
          "mkdir",
          "mv",
          "readlink",
          "rm",
          "sed",
          "sort",
          "tail",
          "touch");

  @RegisterExtension final Nodes nodes = new Nodes();

  private Launcher launcher;

  @BeforeEach
  void findLauncher() {
    launcher = Launcher.ofThisCheckout(nodes.directory());
  }

  @Test
  void helpNamesEveryCommand() {
    Cli.Result help = launcher.run("--help");

    assertThat(help.exitCode()).as(help.output()).isZero();
    assertThat(help.output())
        .contains("server", "dev", "demo", "store", "timeline", "meta")
        .contains("import", "export", "inspect", "doctor", "bench", "torture");
  }

  @Tag("long")
  @Test
  void aNodeThatLogsInJsonWritesNoTextToEitherOutput() throws IOException {
    Path noDirectory = Files.createFile(nodes.directory().resolve("file"));
    Cli.Result start =
        launcher.run(
            "server",
            "--data=" + noDirectory,
            "--set=logging.format=json",
            "--set=grpc.port=0",
            "--set=raft.port=0",
            "--set=http.port=0");

    assertThat(start.output()).contains("cannot start");
    assertThat(start.output().lines()).allMatch(line -> line.startsWith("{\"time\":"));
  }

  @Tag("long")
  @Test
  void aCheckoutHasTheLabsCommandsAndAnInstallationSaysSo() throws IOException {
    Cli.Result here = launcher.run("bench", "engine", "--help");
    Path home = Files.createDirectories(nodes.directory().resolve("installed"));
    Cli.Result installed = launcher.installedIn(home).run("bench", "engine", "--rounds", "1");

    assertThat(here.exitCode()).as(here.output()).isZero();
    assertThat(here.output()).contains("Usage: tideline bench engine", "--peer");
    assertThat(installed.exitCode()).isEqualTo(USAGE);
    assertThat(installed.output()).contains("'tools/bin/tideline bench' in a source checkout");
  }

  @Test
  void aVersionThatWasUnpackedOverAnotherIsRefused() throws IOException {
    Path home = nodes.directory().resolve("installed");
    Launcher installed = launcher.installedIn(home);
    Path lib = home.resolve("lib");
    Files.delete(lib); // A link to the jars of the build.
    Files.createDirectory(lib);
    Files.createFile(lib.resolve("tideline-tools-0.2.0.jar"));
    Files.createFile(lib.resolve("tideline-tools-0.3.0.jar"));

    Cli.Result result = installed.run("--version");

    assertThat(result.exitCode()).isEqualTo(EX_CONFIG);
    assertThat(result.output()).contains("0.2.0.jar", "0.3.0.jar", "unpack");
  }

  @Test
  void versionIsThatOfTheBuild() {
    Cli.Result version = launcher.run("--version");

    assertThat(version.exitCode()).isZero();
    assertThat(version.output()).matches("(?s)tideline \\d+\\.\\d+\\.\\d+\\S*\\s*");
  }

  /** Where there is none or it does not fit, the JVM says nothing and starts more slowly. */
  @Tag("long")
  @ParameterizedTest
  @CsvSource({
    "version, io.tideline.tools.data.StoreCommands$ListStores, true",
    "version, io.tideline.server.node.TidelineServer, false",
    "server, io.tideline.server.node.TidelineServer, true",
    // The last step of the training.
    "server, io.tideline.server.partition.MergedFiles, true"
  })
  void theCachesOfTheBuildFitTheJvmAndHaveWhatIsNeeded(String command, String name, boolean has) {
    Cli.Result help =
        launcher.withJavaOptions("-XX:AOTMode=on -Xlog:class+load").run(command, "--help");

    assertThat(help.exitCode()).isZero();
    assertThat(help.output().contains(name + " source: shared objects file")).isEqualTo(has);
  }

  @Test
  void aMistypedCommandGetsASuggestion() {
    Cli.Result result = launcher.run("imprt", "file");

    assertThat(result.exitCode()).isEqualTo(USAGE);
    assertThat(result.output()).contains("imprt").contains("import").contains("--help");
  }

  /** Through a script, for this JVM may itself be unable to pass such an argument on. */
  @ParameterizedTest
  @CsvSource({"C, 'józef'", "not_INSTALLED, Set LC_ALL"})
  @EnabledOnOs(OS.LINUX)
  void argumentsAreNeverGarbledByALocale(String locale, String said) throws IOException {
    Path script =
        Files.writeString(
            nodes.directory().resolve("in-locale"),
            "LC_ALL=%s exec bash '%s' józef%n".formatted(locale, launcher.script()));

    Cli.Result result = launcher.at(script).run();

    assertThat(result.exitCode()).isEqualTo(USAGE);
    assertThat(result.output()).contains(said);
  }

  @Test
  void startsThroughASymbolicLink() throws IOException {
    Path link = nodes.directory().resolve("tl");
    Files.createSymbolicLink(link, launcher.script());

    Cli.Result version = launcher.at(link).run("--version");

    assertThat(version.exitCode()).as(version.output()).isZero();
  }

  @Test
  void withoutAnyJavaItSaysWhatToInstall() throws IOException {
    Cli.Result result = launcher.onMachineWith(Map.of(), commandsOnly()).run("--version");

    assertThat(result.exitCode()).isEqualTo(EX_CONFIG);
    assertThat(result.output())
        .contains("needs Java 25")
        .contains("found: no Java at all")
        .contains("apt-get install openjdk-25-jdk")
        .contains("TIDELINE_JAVA_HOME");
  }

  @Test
  void withAnOldJavaItSaysWhichOneItFound() throws IOException {
    Path old = oldJava();

    Cli.Result result =
        launcher
            .onMachineWith(Map.of("JAVA_HOME", old.toString()), commandsOnly())
            .run("--version");

    assertThat(result.exitCode()).isEqualTo(EX_CONFIG);
    assertThat(result.output()).contains("found: Java 17 in " + old);
  }

  @Test
  void startsFromAnyDirectoryAndFromAPathWithSpaces() throws IOException {
    Path home = Files.createDirectories(nodes.directory().resolve("my own tideline"));
    Path elsewhere = Files.createDirectories(nodes.directory().resolve("else where"));

    Cli.Result version = launcher.installedIn(home).runIn(elsewhere, "--version");

    assertThat(version.exitCode()).as(version.output()).isZero();
    assertThat(version.output()).startsWith("tideline ");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"machine/jvm/jdk-25", ".sdkman/candidates/java/25-tem", "machine/opt/jdk-25"})
  void findsANewJavaBesideAnOldDefault(String place) throws IOException {
    Path home = nodes.directory().resolve(place);
    Files.createDirectories(home.getParent());
    Files.createSymbolicLink(home, Path.of(System.getProperty("java.home")));

    Cli.Result result =
        launcher
            .onMachineWith(Map.of("JAVA_HOME", oldJava().toString()), commandsOnly())
            .run("--print-java-home");

    assertThat(result.exitCode()).as(result.output()).isZero();
    assertThat(result.output()).isEqualTo(home + "\n");
  }

  @Test
  void asksMacOsForItsJava() throws IOException {
    Path machine = Files.createDirectories(nodes.directory().resolve("machine"));
    command(machine, "java_home", "echo '" + System.getProperty("java.home") + "'");

    Cli.Result result = launcher.onMachineWith(Map.of(), commandsOnly()).run("--print-java-home");

    assertThat(result.exitCode()).as(result.output()).isZero();
    assertThat(result.output()).isEqualTo(System.getProperty("java.home") + "\n");
  }

  @Test
  void aCheckoutNeedsACompiler() throws IOException {
    Path runtime = java("jre-25", "25.0.3");

    Cli.Result result =
        launcher
            .inCheckoutOnMachineWith(Map.of("JAVA_HOME", runtime.toString()), commandsOnly())
            .run("--version");

    assertThat(result.exitCode()).isEqualTo(EX_CONFIG);
    assertThat(result.output()).contains("Java 25 in " + runtime + ", a runtime without");
  }

  @Test
  void withoutMavenItSaysWhatToInstall() throws IOException {
    Cli.Result result =
        launcher.inCheckoutOnMachineWith(thisJava(), commandsOnly()).run("--version");

    assertThat(result.exitCode()).isEqualTo(EX_CONFIG);
    assertThat(result.output())
        .contains("Maven (mvn) is not on the PATH")
        .contains("Maven 3.10 or newer", "brew install maven", "sdk install maven");
  }

  @Test
  void aBuildThatWasCutShortIsDoneAgain() throws IOException {
    Path commands = commandsOnly();
    command(commands, "mvn", "echo '[ERROR] asked to build'; exit 1");
    Launcher checkout = launcher.inCheckoutOnMachineWith(thisJava(), commands);
    Path lib = nodes.directory().resolve("machine/tools/target/dist/lib");
    Files.writeString(Files.createDirectories(lib).resolve("tideline-server.jar"), "half of it");

    assertThat(checkout.run("--version").output()).contains("asked to build");
  }

  @Tag("long")
  @Test
  void aChangeToASourceIsCompiledWithoutMaven() throws IOException {
    Launcher checkout = launcher.inCheckoutOnMachineWith(thisJava(), commandsOnly());
    Path tools = nodes.directory().resolve("machine/tools");
    Path dist = Files.createDirectories(tools.resolve("target/dist"));
    Files.createSymbolicLink(dist.resolve("lib"), Launcher.distribution());
    Path lastBuild = Files.createFile(tools.resolve("target/built"));
    Files.setLastModifiedTime(lastBuild, FileTime.fromMillis(0));
    Path sources = Path.of("../tools/src/main");
    try (Stream<Path> files = Files.walk(sources)) {
      for (Path file : files.toList()) {
        Files.copy(file, tools.resolve("src/main").resolve(sources.relativize(file).toString()));
      }
    }

    Cli.Result version = checkout.run("--version");

    assertThat(version.exitCode()).as(version.output()).isZero();
    assertThat(version.output()).contains("compiling", "tideline (development build)");
  }

  @Test
  void aBuildSaysWhichStepItIsAt() throws IOException {
    Path commands = commandsOnly();
    command(
        commands,
        "mvn",
        """
        echo '[INFO] Building Tideline 0.2.0                [1/3]'
        echo '[INFO] Downloading from central: a.jar'
        echo '[INFO] Downloading from central: b.jar'
        echo '[INFO] Building Tideline LSM engine 0.2.0     [2/3]'
        echo '[INFO] Building jar: engine.jar'
        echo '[INFO] Building Tideline server 0.2.0         [3/3]'
        exit 1\
        """);

    Cli.Result result = launcher.inCheckoutOnMachineWith(thisJava(), commands).run("--version");

    assertThat(result.output().lines().filter(line -> line.startsWith("tideline:   ")))
        .containsExactly(
            "tideline:   fetching libraries, as the steps need them",
            "tideline:   [1/2] LSM engine",
            "tideline:   [2/2] server");
  }

  @Test
  void withoutNetworkItSaysThatTheFirstBuildNeedsIt() throws IOException {
    Path commands = commandsOnly();
    command(
        commands,
        "mvn",
        "echo '[ERROR] Could not transfer artifact x from central: Unknown host'; exit 1");

    Cli.Result result = launcher.inCheckoutOnMachineWith(thisJava(), commands).run("--version");

    assertThat(result.exitCode()).isEqualTo(1);
    assertThat(result.output())
        .contains("Could not transfer artifact x", "the build failed; its whole log: ")
        .contains("the first build needs the network");
  }

  @Test
  void onAFullDiskItBlamesThatAndNotTheNetwork() throws IOException {
    Path commands = commandsOnly();
    command(commands, "df", "echo Filesystem; echo /dev/sda 900000 897952 2048 100% /");
    Launcher checkout = launcher.inCheckoutOnMachineWith(thisJava(), commands);
    // The second is what reaches the log if that has no room either.
    for (String maven : List.of("echo '[ERROR] Could not transfer artifact x'; exit 1", "exit 1")) {
      command(commands, "mvn", maven);

      Cli.Result result = checkout.run("--version");

      assertThat(result.exitCode()).isEqualTo(1);
      assertThat(result.output())
          .contains("has only 2 MiB free", "Free some space")
          .doesNotContain("needs the network");
    }
  }

  private static Map<String, String> thisJava() {
    return Map.of("JAVA_HOME", System.getProperty("java.home"));
  }

  private Path oldJava() throws IOException {
    return java("jdk-17", "17.0.15");
  }

  /** A home directory that says it is this version; its java does nothing. */
  private Path java(String name, String version) throws IOException {
    Path home = nodes.directory().resolve(name);
    command(Files.createDirectories(home.resolve("bin")), "java", "exit 1");
    Files.writeString(home.resolve("release"), "JAVA_VERSION=\"" + version + "\"\n");
    return home;
  }

  private static void command(Path directory, String name, String script) throws IOException {
    Path file = Files.writeString(directory.resolve(name), "#!/bin/sh\n" + script + "\n");
    assertThat(file.toFile().setExecutable(true)).isTrue();
  }

  private Path commandsOnly() throws IOException {
    Path bin = Files.createDirectories(nodes.directory().resolve("bin"));
    for (String command : COMMANDS) {
      for (String directory : List.of("/usr/bin", "/bin")) {
        Path real = Path.of(directory, command);
        if (Files.exists(real) && !Files.exists(bin.resolve(command))) {
          Files.createSymbolicLink(bin.resolve(command), real);
        }
      }
    }
    return bin;
  }
}
