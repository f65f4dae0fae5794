package io.tideline.it.guides;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.it.guides.Processes.Served;
import io.tideline.it.guides.Tally.Fate;
import io.tideline.it.guides.Tally.Outcome;
import io.tideline.it.harness.ChildProcess;
import io.tideline.it.harness.Launcher;
import io.tideline.it.harness.TypeScriptPackage;
import io.tideline.server.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Assertions;

/**
 * Does what a guide says. Machines are directories and addresses of loopback, and ports are free
 * ones; {@code sudo}, {@code systemctl} and {@code mvn} are the scripts in {@code src/test/guides}.
 */
final class Reader implements AutoCloseable {

  static final Path CHECKOUT = Path.of("..").toAbsolutePath().normalize();

  /** What stands for {@code sudo} and others. */
  static final Path SCRIPTS = CHECKOUT.resolve("integration-tests/src/test/guides");

  /** Maven commands that have been run in this JVM: several guides begin with the same. */
  private static final Set<String> BUILT = new HashSet<>();

  /** The first run fetches Spring Boot. */
  private static final Duration COMMANDS_MAX = Duration.ofMinutes(5);

  private final Path directory;
  private final Map<String, String> ports = new HashMap<>();
  private final Map<String, String> environment = new HashMap<>();
  private final Tally tally;
  private final Function<String, Page> manual;

  /** By their program. */
  private final Map<String, ChildProcess> serving = new LinkedHashMap<>();

  /** Lines that have set variables, which stay; by machine. */
  private final Map<Path, String> exports = new HashMap<>();

  /** What the last commands have printed so far. */
  private Supplier<String> output = () -> "";

  /** The command of the node that serves. */
  private String node = "";

  private boolean lastServes;
  private boolean lastWasRun = true;
  private int commands;

  Reader(Path directory, Tally tally) {
    this(directory, tally, Page::read);
  }

  /**
   * @param manual has the pages, by their paths in the checkout
   */
  Reader(Path directory, Tally tally, Function<String, Page> manual) {
    this.manual = manual;
    this.directory = directory.toAbsolutePath();
    this.tally = tally;
    ports.put("8080", Integer.toString(FreePorts.take()));
    environment.put("SERVER_PORT", ports.get("8080")); // Spring Boot's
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
            SCRIPTS.toString(),
            Launcher.ofThisCheckout(directory).script().getParent().toString(),
            System.getenv("PATH")));

    environment.put("TIDELINE_NO_BUILD", "1");
    // Not the logins of whoever runs the test.
    environment.put(
        "XDG_CONFIG_HOME", CHECKOUT.resolve("integration-tests/target/config").toString());
    environment.put("TIDELINE_JAVA_OPTS", "-Xmx512m -XX:TieredStopAtLevel=1");
    environment.put(
        "XDG_CACHE_HOME", CHECKOUT.resolve("integration-tests/target/cache").toString());
    environment.put("GUIDE_READER", Long.toString(ProcessHandle.current().pid()));
    environment.putAll(Repository.variables());
  }

  void follow(String guide) throws IOException {
    follow(guide, page -> page);
  }

  /**
   * @param variation what this reader does differently
   */
  void follow(String guide, UnaryOperator<String> variation) throws IOException {
    Page page = manual.apply(Path.of("docs/start", guide).normalize().toString());
    List<Block> written = Block.of(here(page.text()));
    String text = here(variation.apply(page.text()));
    List<Block> blocks = Block.of(text);
    assertThat(blocks)
        .hasSize((int) text.lines().filter(line -> line.startsWith("```")).count() / 2);
    int next = 0;
    for (Block block : blocks) {
      if (block.language().equals("text")) {
        compare(block);
      } else if (!block.language().equals("sh") && block.ownTest().isEmpty()) {
        write(block);
      } else {
        int found = written.subList(next, written.size()).indexOf(block);
        if (found < 0) { // The variation's own.
          take(page, block);
        } else {
          next += found + 1;
          String commands = page.blocks().get(next - 1).text();
          tally.add(page.name(), next, commands, Outcome.FAILED);
          tally.add(page.name(), next, commands, take(page, block));
        }
      }
    }
  }

  private String here(String page) {
    String text = page;
    for (Map.Entry<String, String> port : ports.entrySet()) {
      text = text.replaceAll("\\b" + port.getKey() + "\\b", port.getValue());
    }
    return text.replace("10.0.0.", "127.0.0.").replaceAll("/(etc|var/lib)/tideline", "$1/tideline");
  }

  private void compare(Block text) {
    if (lastWasRun && lastServes) {
      await()
          .atMost(COMMANDS_MAX)
          .untilAsserted(() -> assertThat(output.get()).containsPattern(text.printed()));
    } else if (lastWasRun) {
      assertThat(output.get()).containsPattern(text.printed());
    }
  }

  private void write(Block file) throws IOException {
    assertThat(file.file()).as("the file of%n%s", file.text()).isNotEmpty();
    for (Path machine : machines(file)) {
      Files.createDirectories(machine.resolve(file.file()).getParent());
      Files.writeString(machine.resolve(file.file()), file.text());
    }
  }

  private List<Path> machines(Block block) throws IOException {
    List<Path> machines = new ArrayList<>();
    for (String machine : block.machines()) {
      machines.add(Files.createDirectories(directory.resolve("machine-" + machine)));
    }
    return machines;
  }

  private Outcome take(Page page, Block block) throws IOException {
    lastWasRun = false;
    if (block.ownTest().isPresent()) {
      return new Outcome(Fate.NOT_RUN, "left to " + block.ownTest().orElseThrow());
    } else if (block.marks().contains("setup")) {
      return setUp(page, block);
    } else if (block.marks().contains("long") && !Choice.has(page.name(), block.text())) {
      return Outcome.TAKES_LONG;
    }
    lastWasRun = true;
    lastServes = block.marks().contains("serves");
    for (Path machine : machines(block)) {
      if (lastServes) {
        serve(block.text(), machine);
      } else {
        String printed =
            block.marks().contains("crashes")
                ? runThroughCrash(block.text(), machine)
                : run(block.text(), machine);
        output = () -> printed;
        block
            .text()
            .lines()
            .filter(line -> line.startsWith("export "))
            .forEach(line -> exports.merge(machine, line + "\n", String::concat));
      }
    }
    return Outcome.RUN;
  }

  /** In a checkout. Unless Maven is run, the {@link Repository} has what it would install. */
  private Outcome setUp(Page page, Block block) throws IOException {
    Shell shell = new Shell(directory, environment);
    Outcome outcome = Outcome.RUN;
    for (Command command : Command.of(block)) {
      if (command.begins("export")) {
        shell.keep(command.line(), CHECKOUT, Map.of());
      } else if (command.begins("npm")) {
        assertThat(command.toString()).isIn(TypeScriptPackage.COMMANDS);
        environment.put("TIDELINE_CHECKOUT", TypeScriptPackage.checkout().toString());
      } else if (!Choice.has(page.name(), command.toString())) {
        outcome = Outcome.TAKES_LONG;
      } else if (!BUILT.contains(command.toString())) {
        if (command.words().contains("install")) {
          Repository.uninstall();
        }
        CheckoutCopy.run(command, new Shell(directory, new HashMap<>()));
        BUILT.add(command.toString());
      }
    }
    return outcome;
  }

  /** It takes the place of an earlier one of its program, which has its ports. */
  private void serve(String command, Path machine) {
    String program = command.split(" ", 2)[0];
    if (serving.containsKey(program)) {
      stop(serving.remove(program));
    }
    ChildProcess process = start("exec " + Processes.withPorts(command, environment), machine);
    serving.put(program, process);
    output = process::output;
    if (command.startsWith("tideline dev")) {
      node = command;
      environment.put("TIDELINE_ENDPOINT", "localhost:" + ports.get("7420"));
      process.awaitOutput("Ctrl-C stops it", COMMANDS_MAX);
    }
  }

  private static void stop(ChildProcess process) {
    assertThat(process.isAlive()).as("%s still runs:%n%s", process, process.output()).isTrue();
    new Served(process, List.of()).close();
  }

  private String run(String script, Path machine) {
    try (ChildProcess shell = start(script, machine)) {
      return outputOf(shell);
    }
  }

  /** Once the script has printed a line, the node is ended by {@code kill -9} and started again. */
  private String runThroughCrash(String script, Path machine) {
    try (ChildProcess shell = start(script, machine)) {
      try {
        shell.awaitOutput("\n", COMMANDS_MAX);
        ChildProcess crashing = serving.remove("tideline");
        Shell.offspring(crashing).forEach(ProcessHandle::destroyForcibly);
        crashing.kill9();
        assertThat(shell.isAlive()).as("runs during the crash:%n%s", shell.output()).isTrue();
        serve(node, machine);
        return outputOf(shell);
      } finally {
        Shell.offspring(shell).forEach(ProcessHandle::destroyForcibly);
      }
    }
  }

  private static String outputOf(ChildProcess shell) {
    assertThat(shell.awaitExit(COMMANDS_MAX)).as("%s%n%s", shell.name(), shell.output()).isZero();
    return shell.output();
  }

  private ChildProcess start(String script, Path machine) {
    return ChildProcess.start(
        script,
        Shell.strict(exports.getOrDefault(machine, "") + script, machine),
        environment,
        directory.resolve("command-" + ++commands + ".out"));
  }

  @Override
  public void close() {
    run("for machine in machine-*; do (cd \"$machine\"; systemctl kill tideline); done", directory);
    Assertions.assertAll(
        List.copyOf(serving.values()).reversed().stream().map(process -> () -> stop(process)));
  }
}
