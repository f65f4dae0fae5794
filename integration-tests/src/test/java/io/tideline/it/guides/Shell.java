package io.tideline.it.guides;

import static io.tideline.it.guides.Reader.CHECKOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.it.harness.ChildProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Bash, with the launcher of this checkout and this JDK on the PATH. What {@code cd} and {@code
 * export} change stays for the lines that follow.
 */
final class Shell {

  /** The first Maven command builds everything. */
  private static final Duration LINE_MAX = Duration.ofMinutes(15);

  /** A command that fails ends the script, also in a pipe and in {@code $(…)}. */
  private static final String STRICT =
      "set -Eeuo pipefail; trap 'code=$?; ((BASH_SUBSHELL)) && kill $$; exit $code' ERR\n";

  /** A line of commands with "&&". For Bash itself it is no failure if one but the last fails. */
  private static final Pattern CHAIN =
      Pattern.compile(
          "(?m)^(?!for |until |while |if )(\\w[^#\\n]* && [^#\\n]*[^\\\\\\s;{,#])( +#.*)?$");

  /** Bash sets them itself. */
  private static final Set<String> ITS_OWN = Set.of("PWD", "OLDPWD", "SHLVL", "_");

  private final Path outputs;
  private final Map<String, String> variables;

  /** Where {@code cd} has led, from where the page begins. */
  private Path place = Path.of("");

  /**
   * @param outputs a directory for what the lines print
   * @param variables of each line; those that a line sets are put there
   */
  Shell(Path outputs, Map<String, String> variables) {
    this.outputs = outputs;
    this.variables = variables;
  }

  /** The command that runs a script in a directory, and fails if anything in it fails. */
  static List<String> strict(String script, Path directory) {
    String checked =
        script.contains("<<") ? script : CHAIN.matcher(script).replaceAll("$1 || exit");
    return List.of("bash", "-c", STRICT + "cd \"$0\"\n" + checked, directory.toString());
  }

  /**
   * Leaves it running.
   *
   * @param root where the page begins
   * @param further variables of this line alone
   */
  ChildProcess start(String line, Path root, Map<String, String> further) throws IOException {
    Map<String, String> environment = environment();
    environment.putAll(further);
    return ChildProcess.start(
        line,
        strict(line, root.resolve(place)),
        environment,
        Files.createTempFile(outputs, "shell", ".out"));
  }

  /** Runs it to its end. Standard output and error are not told apart. */
  Printed run(String line, Path root, Map<String, String> further) throws IOException {
    try (ChildProcess bash = start(line, root, further)) {
      try {
        int exitCode = bash.awaitExit(LINE_MAX);
        return new Printed(exitCode, bash.output(), bash.output());
      } finally {
        offspring(bash).forEach(ProcessHandle::destroyForcibly);
      }
    }
  }

  /** Runs a line that changes the directory or sets variables, which must succeed. */
  void keep(String line, Path root, Map<String, String> further) throws IOException {
    Path state = Files.createTempFile(outputs, "shell", ".env");
    Printed printed = run("set -a\n%s\nenv -0 >'%s'".formatted(line, state), root, further);
    assertThat(printed.exitCode()).as("$ %s%n%s", line, printed.both()).isZero();
    Map<String, String> before = new HashMap<>(System.getenv());
    before.putAll(environment());
    before.putAll(further);
    for (String variable : Files.readString(state).split("\0")) {
      String name = variable.substring(0, variable.indexOf('='));
      String value = variable.substring(name.length() + 1);
      if (name.equals("PWD")) {
        place = root.relativize(Path.of(value));
      } else if (!ITS_OWN.contains(name) && !value.equals(before.get(name))) {
        variables.put(name, value);
      }
    }
  }

  /** Of the next line. */
  String path() {
    return environment().get("PATH");
  }

  private Map<String, String> environment() {
    String java = System.getProperty("java.home");
    Map<String, String> environment = new HashMap<>();
    environment.put("JAVA_HOME", java);
    environment.put("TIDELINE_NO_BUILD", "1");
    environment.put(
        "PATH",
        "%s:%s/bin:%s".formatted(CHECKOUT.resolve("tools/bin"), java, System.getenv("PATH")));
    environment.putAll(variables);
    return environment;
  }

  /** The processes that it has started, and theirs. */
  static List<ProcessHandle> offspring(ChildProcess process) {
    return process.isAlive()
        ? ProcessHandle.of(process.pid()).stream().flatMap(ProcessHandle::descendants).toList()
        : List.of();
  }
}
