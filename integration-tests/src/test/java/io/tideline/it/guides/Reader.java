package io.tideline.it.guides;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.it.harness.ChildProcess;
import io.tideline.it.harness.Launcher;
import io.tideline.server.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * Does what a guide says. Machines are directories and addresses of loopback, and ports are free
 * ones; {@code sudo}, {@code systemctl} and {@code mvn} are the scripts in {@code src/test/guides}.
 */
final class Reader implements AutoCloseable {

  static final Path CHECKOUT = Path.of("..").toAbsolutePath().normalize();

  /** The first run fetches Spring Boot. */
  private static final Duration COMMANDS_MAX = Duration.ofMinutes(5);

  private final Path directory;
  private final Map<String, String> ports = new HashMap<>();
  private final Map<String, String> environment = new HashMap<>();
  private final List<ChildProcess> serving = new ArrayList<>();

  /** Lines that have set variables, which stay; by machine. */
  private final Map<Path, String> exports = new HashMap<>();

  private String output = "";
  private int commands;

  Reader(Path directory) {
    this.directory = directory.toAbsolutePath();
    Map.of("7420", "GRPC", "7421", "RAFT", "7422", "HTTP")
        .forEach(
            (usual, use) -> {
              ports.put(usual, Integer.toString(FreePorts.take()));
              environment.put("TIDELINE_" + use + "_PORT", ports.get(usual));
            });
    environment.put(
        "PATH",
        String.join(
            ":",
            CHECKOUT.resolve("integration-tests/src/test/guides").toString(),
            Launcher.ofThisCheckout(directory).script().getParent().toString(),
            System.getenv("PATH")));

    environment.put("TIDELINE_PROTOS", CHECKOUT.resolve("proto/src/main/proto").toString());
    environment.put("TIDELINE_NO_BUILD", "1");
    // Not the logins of whoever runs the test.
    environment.put(
        "XDG_CONFIG_HOME", CHECKOUT.resolve("integration-tests/target/config").toString());
    environment.put("TIDELINE_JAVA_OPTS", "-Xmx512m -XX:TieredStopAtLevel=1");
    environment.put(
        "XDG_CACHE_HOME", CHECKOUT.resolve("integration-tests/target/cache").toString());
    environment.put("GUIDE_READER", Long.toString(ProcessHandle.current().pid()));
    environment.put("GUIDE_REPOSITORY", Repository.DIRECTORY.toString());
    environment.put("GUIDE_PATH", System.getenv("PATH"));
  }

  void follow(String guide) throws IOException {
    follow(guide, page -> page);
  }

  /**
   * @param variation what this reader does differently
   */
  void follow(String guide, UnaryOperator<String> variation) throws IOException {
    String page = variation.apply(Files.readString(CHECKOUT.resolve("docs/guides/" + guide)));
    for (Map.Entry<String, String> port : ports.entrySet()) {
      page = page.replaceAll("\\b" + port.getKey() + "\\b", port.getValue());
    }
    page = page.replace("10.0.0.", "127.0.0.").replaceAll("/(etc|var/lib)/tideline", "$1/tideline");
    List<Block> blocks = Block.of(page);
    assertThat(blocks)
        .hasSize((int) page.lines().filter(line -> line.startsWith("```")).count() / 2);
    for (Block block : blocks) {
      for (String machine : block.machines()) {
        follow(block, Files.createDirectories(directory.resolve("machine-" + machine)));
      }
    }
  }

  private void follow(Block block, Path machine) throws IOException {
    if (block.language().equals("text")) {
      assertThat(output).containsPattern(block.printed());
    } else if (!block.language().equals("sh")) {
      assertThat(block.file()).as("the file of%n%s", block.text()).isNotEmpty();
      Files.createDirectories(machine.resolve(block.file()).getParent());
      Files.writeString(machine.resolve(block.file()), block.text());
    } else if (block.marks().contains("serves")) {
      ChildProcess node = start("exec " + block.text(), machine);
      serving.add(node);
      environment.put("TIDELINE_ENDPOINT", "localhost:" + ports.get("7420"));
      node.awaitOutput("Ctrl-C stops it", COMMANDS_MAX);
      output = node.output();
    } else if (!block.marks().contains("setup")) {
      output = run(block.text(), machine);
      block
          .text()
          .lines()
          .filter(line -> line.startsWith("export "))
          .forEach(line -> exports.merge(machine, line + "\n", String::concat));
    }
  }

  private String run(String script, Path machine) {
    try (ChildProcess shell = start(script, machine)) {
      assertThat(shell.awaitExit(COMMANDS_MAX)).as("%s%n%s", script, shell.output()).isZero();
      return shell.output();
    }
  }

  private ChildProcess start(String script, Path machine) {
    return ChildProcess.start(
        script,
        List.of(
            "bash",
            "-euc",
            "cd \"$0\"\n" + exports.getOrDefault(machine, "") + script,
            machine.toString()),
        environment,
        directory.resolve("command-" + ++commands + ".out"));
  }

  @Override
  public void close() {
    run("for machine in machine-*; do (cd \"$machine\"; systemctl kill tideline); done", directory);
    for (ChildProcess node : serving) {
      node.terminate();
      node.awaitExit(COMMANDS_MAX);
    }
  }
}
