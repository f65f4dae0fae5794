package io.tideline.it.packages;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.it.harness.ChildProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * Runs scripts somewhere.
 *
 * @param way the command that leads there; none for this machine
 * @param outputs the directory for what scripts print
 */
record Shell(List<String> way, Path outputs) {

  /** The longest are debootstrap and the demo, a minute or two each. */
  static final Duration SCRIPT_MAX = Duration.ofMinutes(10);

  private static final AtomicInteger SCRIPTS = new AtomicInteger();

  /** Returns what it has printed; it must succeed. */
  String run(String script) {
    try (ChildProcess shell = start(script)) {
      assertThat(shell.awaitExit(SCRIPT_MAX)).as("%s%n%s", script, shell.output()).isZero();
      return shell.output();
    }
  }

  ChildProcess start(String script) {
    return ChildProcess.start(
        script,
        Stream.concat(way.stream(), Stream.of("bash", "-euo", "pipefail", "-c", script)).toList(),
        Map.of(),
        outputs.resolve("script-" + SCRIPTS.incrementAndGet() + ".out"));
  }
}
