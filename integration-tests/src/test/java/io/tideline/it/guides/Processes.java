package io.tideline.it.guides;

import static io.tideline.it.guides.Reader.CHECKOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tideline.it.harness.ChildProcess;
import io.tideline.server.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Commands of a page that the launcher runs: nodes, benchmarks, and what needs a shell. */
final class Processes {

  /**
   * Nodes that serve.
   *
   * @param process the command, which may have started others
   */
  record Served(ChildProcess process, List<String> endpoints) implements AutoCloseable {

    /** As Ctrl-C does; nothing of it may be left. */
    @Override
    public void close() {
      List<ProcessHandle> nodes = Shell.offspring(process);
      try (process) {
        process.terminate();
        process.awaitExit(Terminal.PATIENCE);
        await().atMost(Terminal.PATIENCE).until(() -> nodes.stream().noneMatch(Served::runs));
      } finally {
        nodes.forEach(ProcessHandle::destroyForcibly);
      }
    }

    /** One that has ended has no command, also if nobody has waited for it. */
    private static boolean runs(ProcessHandle node) {
      return node.isAlive() && node.info().command().isPresent();
    }
  }

  private static final String QUICK_COMPILER = "-XX:TieredStopAtLevel=1";

  private static final Pattern ENDPOINT =
      Pattern.compile("(?m)(?:serves on|^  node-\\d) +([\\d.]+:\\d+)");

  private final Path directory;
  private final Shell shell;
  private final Map<String, String> environment;

  /**
   * @param directory where they run; it gets a link to the checkout's {@code tools}
   * @param environment the shell's variables
   */
  Processes(Path directory, Shell shell, Map<String, String> environment) {
    this.directory = directory;
    this.shell = shell;
    this.environment = environment;
  }

  /**
   * Starts {@code dev} or {@code server} on free ports, unless it has some; returns as it serves.
   */
  Served serve(Command command) throws IOException {
    Map<String, String> variables = new HashMap<>();
    for (String use : List.of("GRPC", "RAFT", "HTTP")) {
      String name = "TIDELINE_" + use + "_PORT";
      variables.put(name, environment.getOrDefault(name, "" + FreePorts.take()));
    }
    variables.put("TIDELINE_JAVA_OPTS", "-Xmx512m -XX:+UseSerialGC " + QUICK_COMPILER);
    ChildProcess process =
        shell.start("exec env " + withPorts(command.line(), variables), root(), variables);
    try {
      if (command.begins("tideline dev")) {
        process.awaitOutput("Ctrl-C stops", Terminal.PATIENCE);
        return new Served(
            process, ENDPOINT.matcher(process.output()).results().map(r -> r.group(1)).toList());
      }
      Path ready = directory.resolve(dataOf(command)).resolve("tideline.ready");
      await().atMost(Terminal.PATIENCE).until(() -> Files.exists(ready) || !process.isAlive());
      assertThat(ready).as("%s", process.output()).exists();
      return new Served(process, List.of("127.0.0.1:" + variables.get("TIDELINE_GRPC_PORT")));
    } catch (RuntimeException | AssertionError e) {
      Shell.offspring(process).forEach(ProcessHandle::destroyForcibly);
      process.close();
      throw e;
    }
  }

  /** {@code dev} reads no variables, so a single one gets their ports as its first options. */
  static String withPorts(String line, Map<String, String> variables) {
    if (line.matches("(?s).* --nodes [35]\\b.*")) {
      return line;
    }
    String ports =
        Stream.of("grpc", "raft", "http")
            .map(
                use ->
                    " --set %s.port=%s"
                        .formatted(
                            use,
                            variables.get("TIDELINE_" + use.toUpperCase(Locale.ROOT) + "_PORT")))
            .collect(Collectors.joining());
    return line.replaceFirst("^\\S*tideline dev\\b", "$0" + ports);
  }

  private String dataOf(Command server) {
    int option = server.words().indexOf("--data");
    return option >= 0
        ? server.words().get(option + 1)
        : environment.getOrDefault("TIDELINE_NODE_DATA_DIRECTORY", "data");
  }

  /**
   * Runs a benchmark or the like to its end, which must be a good one, with a result, which is
   * returned.
   */
  String measure(Command command) throws IOException {
    Printed printed =
        shell.run(command.line(), root(), Map.of("JAVA_TOOL_OPTIONS", QUICK_COMPILER));
    System.out.print(printed.both());
    assertThat(printed.exitCode()).as("$ %s%n%s", command, printed.both()).isZero();
    String result =
        command.outputFile().isPresent()
            ? Files.readString(directory.resolve(command.outputFile().orElseThrow()))
            : printed.both();
    assertThat(result).as("%s", command).doesNotContainPattern("\\b(NaN|Infinity)\\b|\\n\\tat ");
    if (command.toString().contains("--output json")) {
      assertThat(new ObjectMapper().readTree(result.lines().toList().getLast()).isObject())
          .as("the last line of '%s' is an object", command)
          .isTrue();
    }
    return result;
  }

  /**
   * @param endpoint of commands that name none
   */
  Printed run(Command command, String endpoint) throws IOException {
    return shell.run(command.line(), root(), Map.of("TIDELINE_ENDPOINT", endpoint));
  }

  /** Runs a line that sets variables. */
  void export(Command command, List<String> endpoints) throws IOException {
    shell.keep(
        command.line(),
        root(),
        endpoints.isEmpty() ? Map.of() : Map.of("TIDELINE_ENDPOINT", endpoints.getFirst()));
  }

  private Path root() throws IOException {
    Path tools = directory.resolve("tools");
    if (!Files.exists(tools, LinkOption.NOFOLLOW_LINKS)) {
      Files.createSymbolicLink(tools, CHECKOUT.resolve("tools"));
    }
    return directory;
  }
}
