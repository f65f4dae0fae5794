package io.tideline.it.packages;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.it.harness.ChildProcess;
import io.tideline.it.harness.Cli;
import io.tideline.it.harness.Launcher;
import io.tideline.it.harness.Nodes;
import io.tideline.it.harness.Programs;
import io.tideline.server.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The files of the packages, without the packaging: the jars of this build, the launcher, and a
 * runtime that is linked as theirs is. {@link PackagesIT} installs the packages themselves.
 */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
class InstallationIT {

  private static final Duration PATIENCE = Duration.ofMinutes(3);
  private static final Path TOOLS = Path.of("../tools").toAbsolutePath();

  /** Says that it runs. */
  private static final String AGENT =
      """
      public class Agent {
        public static void premain(String arguments, java.lang.instrument.Instrumentation jvm) {
          System.out.println("the agent sees " + jvm.getAllLoadedClasses().length + " classes");
        }
      }
      """;

  @RegisterExtension static final Nodes NODES = new Nodes();

  private static Programs programs;
  private static Launcher checkout;

  /** Makes the directory "release", and agent.jar. */
  @BeforeAll
  static void release() throws IOException {
    programs = new Programs(NODES.directory());
    checkout = Launcher.ofThisCheckout(NODES.directory());
    Files.writeString(NODES.directory().resolve("Agent.java"), AGENT);
    run(
        """
        mkdir release
        cp -r "$TOOLS/bin" "$TOOLS/target/dist/lib" release
        "$JDK/bin/jlink" "@$TOOLS/packages/runtime.options" --output=release/runtime
        "$JDK/bin/javac" Agent.java
        echo 'Premain-Class: Agent' > manifest
        "$JDK/bin/jar" --create --file agent.jar --manifest manifest Agent.class
        """);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          -javaagent:agent.jar                                   | the agent sees
          -Dcom.sun.management.jmxremote -Xlog:class+load        | jmxremote.ConnectorBootstrap
          -XX:StartFlightRecording=filename=recording.jfr        | Started recording
          -agentlib:jdwp=transport=dt_socket,server=y,suspend=n,address=127.0.0.1:0 | Listening for
          """)
  @Tag("long")
  void theToolsOfOperatorsWorkInThePackagedRuntimeAndWithTheCaches(String options, String sign) {
    Launcher packaged = checkout.at(NODES.directory().resolve("release/bin/tideline"));
    assertThat(packaged.run("--print-java-home").output()).endsWith("/runtime\n");
    assertThat(Launcher.aotCache()).isRegularFile();

    for (Launcher launcher : List.of(packaged, checkout)) {
      Cli.Result help =
          launcher.withJavaOptions(options).runIn(NODES.directory(), "server", "--help");

      assertThat(help.exitCode()).as(help.output()).isZero();
      assertThat(help.output()).contains(sign, "Usage: tideline server").doesNotContain("[error]");
    }
  }

  /** As dpkg does it. The files of another version have other names. */
  @Test
  @Tag("long")
  void aNodeOutlivesAnUpgradeInPlace() throws IOException {
    String install = "cp -r release/lib release/runtime deb; bash deb/bin/tideline --pin\n";
    run("mkdir deb; cp -r release/bin deb\n" + install);
    try (Node node = new Node("deb/bin/tideline")) {
      run("rm -r deb/lib deb/runtime\n" + install + "rm -r deb/lib deb/runtime");

      node.assertItsFirstIndexWorks();
      assertThat(Path.of("/proc/" + node.process.pid() + "/exe").toRealPath()).isRegularFile();
    }
    run(install);
    assertThat(list(NODES.directory().resolve("deb/pinned"))).as("unused ones are gone").hasSize(1);
  }

  @Test
  @Tag("long")
  void aNodeOutlivesTheSwitchOfALinkToAnotherVersion() {
    run("ln -s release current");
    try (Node node = new Node("current/bin/tideline")) {
      run("mkdir next; ln -sfn next current");

      node.assertItsFirstIndexWorks();
    }
  }

  @Test
  @Tag("long")
  void aNodeOutlivesACleanBuildOfItsCheckout() {
    run(
        """
        mkdir -p checkout/tools/target/dist
        cp -r release/bin checkout/tools
        cp -r release/lib checkout/tools/target/dist
        touch checkout/tools/target/built
        """);
    try (Node node = new Node("checkout/tools/bin/tideline")) {
      run("rm -r checkout/tools/target");

      node.assertItsFirstIndexWorks();
    }
  }

  @Test
  void theCopyrightFileNamesEveryLibraryAndNoOther() throws IOException {
    List<String> named =
        Pattern.compile("(?m) \\*/lib/(\\S+)\\*$")
            .matcher(Files.readString(TOOLS.resolve("packages/copyright")))
            .results()
            .map(pattern -> pattern.group(1))
            .toList();
    List<String> jars =
        list(Launcher.distribution()).stream()
            .filter(name -> name.endsWith(".jar"))
            .filter(name -> !name.startsWith("tideline-") || name.startsWith("tideline-jraft-"))
            .toList();

    assertThat(jars)
        .isNotEmpty()
        .filteredOn(jar -> named.stream().noneMatch(jar::startsWith))
        .as("libraries that tools/packages/copyright lacks")
        .isEmpty();
    assertThat(named)
        .filteredOn(start -> jars.stream().noneMatch(jar -> jar.startsWith(start)))
        .as("libraries in tools/packages/copyright that are not shipped")
        .isEmpty();
  }

  @Test
  void theServiceStartsAfterTheClockIsSet() throws IOException {
    assertThat(Files.readString(TOOLS.resolve("packages/tideline.service")))
        .containsPattern("(?m)^After=.*\\btime-sync\\.target\\b");
  }

  private static List<String> list(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(file -> file.getFileName().toString()).toList();
    }
  }

  private static void run(String script) {
    Programs.Ran ran =
        programs.run(
            script, Map.of("TOOLS", TOOLS.toString(), "JDK", System.getProperty("java.home")));
    assertThat(ran.exit()).as("%s%n%s", script, ran.output()).isZero();
  }

  /** A node that a launcher has started. */
  private static final class Node implements AutoCloseable {
    private final int port = FreePorts.take();
    private final ChildProcess process;

    Node(String launcher) {
      Path directory = NODES.directory();
      process =
          ChildProcess.start(
              launcher,
              List.of("bash", directory.resolve(launcher).toString(), "server"),
              Map.of(
                  "TIDELINE_NO_BUILD", "1",
                  "TIDELINE_JAVA_OPTS", "-Xmx512m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC",
                  "TIDELINE_NODE_DATA_DIRECTORY", directory.resolve("data-" + port).toString(),
                  "TIDELINE_GRPC_PORT", Integer.toString(port),
                  "TIDELINE_RAFT_PORT", Integer.toString(FreePorts.take()),
                  "TIDELINE_HTTP_PORT", Integer.toString(FreePorts.take())),
              directory.resolve("node-" + port + ".out"));
      process.awaitOutput(" ready: ", PATIENCE);
    }

    /** Only then does it read Lucene's lists of services from the jars. */
    void assertItsFirstIndexWorks() {
      call("store create chat --id room:string --index text:text");
      call("timeline append chat lobby --field text=hello");
      assertThat(call("search chat text:hello")).contains("lobby");
    }

    private String call(String command) {
      String line = command + " --timeout 1m --endpoint localhost:" + port;
      Cli.Result result = checkout.run(line.split(" "));
      assertThat(result.exitCode()).as("%s%n%s", result.output(), process.tail(20)).isZero();
      return result.output();
    }

    @Override
    public void close() {
      process.kill9();
    }
  }
}
