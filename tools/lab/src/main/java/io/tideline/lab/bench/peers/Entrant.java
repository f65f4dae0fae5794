package io.tideline.lab.bench.peers;

import io.tideline.lab.bench.ProcessSample;
import io.tideline.lab.bench.ProcessUse;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.function.LongSupplier;

/**
 * A system in the contest: its server's process, and its load.
 *
 * @param name in figures, lower case
 * @param compiles whether the server runs on a JVM
 */
record Entrant(String name, boolean compiles, long pid, Reins reins, Load load) {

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

  /** The same, and adds it to a tally with what server and client have used meanwhile. */
  void measure(List<Turn.Caller> callers, Duration length, LongSupplier nanoClock, Tally tally)
      throws IOException, InterruptedException {
    ProcessSample before = ProcessSample.of(ProcessSample.PROCESSES, pid);
    long clientBefore = ProcessUse.ownCpuNanos();
    Turn.Result turn = run(callers, length, nanoClock);
    long clientNanos = ProcessUse.ownCpuNanos() - clientBefore;
    tally.add(turn, before, ProcessSample.of(ProcessSample.PROCESSES, pid), clientNanos);
  }
}
