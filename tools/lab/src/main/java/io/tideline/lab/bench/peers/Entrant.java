package io.tideline.lab.bench.peers;

import io.tideline.lab.bench.ProcessSample;
import io.tideline.lab.bench.ProcessUse;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A system in the contest: its servers' processes, and its load.
 *
 * @param name in figures, lower case
 * @param blocks whether each caller is a thread that waits for its answer
 * @param reins null for a cluster: after a halt, its nodes would hold elections
 */
record Entrant(String name, boolean blocks, Sampler servers, @Nullable Reins reins, Load load) {

  /** A turn of the warm-up. The first is long enough for the client's code to be compiled. */
  private static final Duration WARM_UP_TURN = Duration.ofSeconds(6);

  interface Sampler {
    /** Of each server. */
    List<ProcessSample> sample() throws IOException;

    static Sampler of(List<Long> pids) {
      return () -> {
        List<ProcessSample> samples = new ArrayList<>();
        for (long pid : pids) {
          samples.add(ProcessSample.of(ProcessSample.PROCESSES, pid));
        }
        return samples;
      };
    }
  }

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

  /** Runs a turn; the server must not be halted. */
  Turn.Result run(List<Turn.Caller> callers, Duration length, LongSupplier nanoClock)
      throws InterruptedException {
    if (blocks) {
      try (Callers threads = new Callers(nanoClock)) {
        return threads.run(callers.stream().map(Entrant::blocking).toList(), length);
      }
    }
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

  /** Runs turns until the servers' JIT compilers leave one alone, but not for longer than this. */
  void warmUp(List<Turn.Caller> callers, Duration longest, LongSupplier nanoClock)
      throws IOException, InterruptedException {
    Duration left = longest;
    Tally last;
    do {
      List<ProcessSample> before = servers.sample();
      Turn.Result turn = run(callers, Collections.min(List.of(left, WARM_UP_TURN)), nanoClock);
      last = new Tally();
      last.add(turn, before, servers.sample(), 0, load.entries());
      left = left.minus(WARM_UP_TURN);
    } while (left.isPositive() && last.compilingPercent() >= Tally.WARM_COMPILING_PERCENT);
  }

  private static Turn.Caller blocking(Turn.Caller caller) {
    return () -> {
      Turn.Call call = caller.next();
      if (call != null) {
        var _ = call.done().join();
      }
      return call;
    };
  }

  /** Each call is made by a caller that has none under way. */
  private static Turn.Result runPaced(
      List<Turn.Caller> callers, Duration length, LongSupplier nanoClock)
      throws InterruptedException {
    Queue<Turn.Caller> idle = new ConcurrentLinkedQueue<>(callers);
    try (Callers threads = new Callers(callers.size(), nanoClock)) {
      return threads.atRate(
          (int) Math.ceil(Workload.PACED_PER_SECOND * length.toNanos() / 1e9),
          Workload.PACED_PER_SECOND,
          _ -> {
            Turn.Caller caller = idle.remove();
            var _ = blocking(caller).next();
            idle.add(caller);
          });
    }
  }

  /**
   * Runs a turn, and adds it to a tally with what server and client have used meanwhile. Servers
   * that are not halted go on compacting between their turns. That counts too, except at a fixed
   * rate, where it would be mostly the cost of idling.
   */
  void measure(
      List<Turn.Caller> callers,
      boolean isPaced,
      Duration length,
      LongSupplier nanoClock,
      Tally tally)
      throws IOException, InterruptedException {
    if (reins != null) {
      // One call each, unmeasured: timers are overdue after a halt, and connections may be gone.
      var _ = run(callers, Duration.ZERO, nanoClock);
    }
    List<ProcessSample> now = servers.sample();
    List<ProcessSample> before = reins != null || isPaced ? now : tally.lastSample().orElse(now);
    long clientBefore = ProcessUse.ownCpuNanos();
    Turn.Result turn =
        isPaced ? runPaced(callers, length, nanoClock) : run(callers, length, nanoClock);
    long clientNanos = ProcessUse.ownCpuNanos() - clientBefore;
    tally.add(turn, before, servers.sample(), clientNanos, load.entries());
  }
}
