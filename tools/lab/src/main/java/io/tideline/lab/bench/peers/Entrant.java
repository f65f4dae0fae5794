package io.tideline.lab.bench.peers;

import io.tideline.lab.bench.ProcessSample;
import io.tideline.lab.bench.ProcessUse;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A system in the contest: its servers' processes, and its load.
 *
 * @param name in figures, lower case
 * @param compiles whether the server runs on a JVM
 * @param reins null for a cluster: after a halt, its nodes would hold elections
 */
record Entrant(String name, boolean compiles, List<Long> pids, @Nullable Reins reins, Load load) {

  void halt() throws IOException {
    if (reins != null) {
      reins.halt();
    }
  }

  void resume() throws IOException {
    if (reins != null) {
      reins.resume();
    }
  }

  /** Of each server. */
  List<ProcessSample> sample() throws IOException {
    List<ProcessSample> samples = new ArrayList<>();
    for (long pid : pids) {
      samples.add(ProcessSample.of(ProcessSample.PROCESSES, pid));
    }
    return samples;
  }

  /** Runs a turn; the server must not be halted. */
  Turn.Result run(List<Turn.Caller> callers, Duration length, LongSupplier nanoClock)
      throws InterruptedException {
    try {
      return Turn.run(callers, length, nanoClock);
    } catch (ExecutionException failed) {
      throw new ToolException(
          ExitCode.FAILED,
          "a call to " + name + " failed: " + failed.getCause(),
          "Run again with --directory, which keeps the servers' logs.",
          failed);
    }
  }

  /**
   * The same, and adds it to a tally with what server and client have used meanwhile. Servers that
   * are not halted go on compacting between their turns, and that counts too.
   */
  void measure(List<Turn.Caller> callers, Duration length, LongSupplier nanoClock, Tally tally)
      throws IOException, InterruptedException {
    if (reins != null) {
      // One call each, unmeasured: timers are overdue after a halt, and connections may be gone.
      var _ = run(callers, Duration.ZERO, nanoClock);
    }
    List<ProcessSample> before = reins != null ? sample() : tally.lastSample().orElse(sample());
    long clientBefore = ProcessUse.ownCpuNanos();
    Turn.Result turn = run(callers, length, nanoClock);
    long clientNanos = ProcessUse.ownCpuNanos() - clientBefore;
    tally.add(turn, before, sample(), clientNanos, load.entries());
  }
}
