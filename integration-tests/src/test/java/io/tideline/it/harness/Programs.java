package io.tideline.it.harness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Runs programs of other languages in a test's directory; without them the test is skipped. */
public final class Programs {

  /** The first run installs or compiles. */
  private static final Duration PATIENCE = Duration.ofMinutes(3);

  private static final Pattern PASSED = Pattern.compile("(?m)^# pass (\\d+)$");
  private static final Pattern FAILED = Pattern.compile("(?ms)^ *not ok .*?^ +\\.\\.\\.$");
  private static final int NODE_JS_VERSION_MIN = 26;
  private static final Pattern VERSION = Pattern.compile("v(\\d+)\\.");

  /** How a command ended, and what it printed to both streams. */
  public record Ran(int exit, String output) {}

  private final Path directory;
  private final Duration patience;
  private int runs;

  public Programs(Path directory) {
    this(directory, PATIENCE);
  }

  /**
   * @param patience how long each program may run
   */
  public Programs(Path directory, Duration patience) {
    this.directory = directory.toAbsolutePath();
    this.patience = patience;
  }

  /** Runs lines of the shell, up to the first that fails. */
  public Ran run(String script, Map<String, String> environment) {
    List<String> command = List.of("sh", "-ec", "cd \"$0\"\n" + script, directory.toString());
    Path output = directory.resolve("program-" + ++runs + ".out");
    try (ChildProcess process = ChildProcess.start(script, command, environment, output)) {
      return new Ran(process.awaitExit(patience), process.output());
    }
  }

  /** Skips the test, saying what it needs, unless these lines succeed; returns their output. */
  public String require(String needed, String script) {
    Ran probe = run(script, Map.of());
    if (probe.exit() != 0) {
      abort(needed + " is needed, and '" + script + "' says: " + probe.output());
    }
    return probe.output().strip();
  }

  public void requireNodeJs() {
    String needed = "Node.js " + NODE_JS_VERSION_MIN + " or later";
    String version = require(needed, "node --version");
    Matcher number = VERSION.matcher(version);
    if (!number.find() || Integer.parseInt(number.group(1)) < NODE_JS_VERSION_MIN) {
      abort(needed + " is needed, and here is: " + version);
    }
  }

  /** The path of the browser. The headless shell needs much less CPU than the others. */
  public String requireChromium() {
    return require(
        "Chromium",
        "command -v chromium-headless-shell || command -v chromium || command -v chromium-browser"
            + " || command -v google-chrome");
  }

  /** Copies a program of Node.js here, because npm writes beside it, and gets its packages. */
  public void install(Path program) throws IOException {
    try (Stream<Path> files = Files.list(program)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Files.copy(file, directory.resolve(file.getFileName().toString()));
      }
    }
    require("What package-lock.json names", "npm ci --ignore-scripts --no-audit --no-fund");
  }

  /** Runs tests of Node.js, which must all pass. */
  public void passNodeTests(Map<String, String> environment, int testsMin, String... files) {
    Ran tests = run("exec node --test --test-reporter=tap " + String.join(" ", files), environment);
    String output = tests.output();
    System.out.println(output);
    assertThat(FAILED.matcher(output).results().map(MatchResult::group)).isEmpty();
    assertThat(tests.exit()).as(output).isZero();
    assertThat(output).contains("# fail 0\n", "# skipped 0\n");
    Matcher passed = PASSED.matcher(output);
    assertThat(passed.find()).as(output).isTrue();
    assertThat(Integer.parseInt(passed.group(1))).as(output).isGreaterThanOrEqualTo(testsMin);
  }
}
