package io.tideline.lab.bench.fanout;

import io.tideline.lab.bench.ProcessSample;
import io.tideline.tools.node.LocalCluster;
import java.io.IOException;
import java.time.Duration;

/** Compares the nodes' CPU time for two kinds of work, in alternating slices. */
final class CpuComparison {
  private static final int SLICES = 2;

  interface Slice {
    /** Returns how many calls it has made, once the nodes have done their work. */
    long run(Duration length) throws InterruptedException;
  }

  /** What the slices of one contender add up to. */
  private static final class Cost {
    long calls;
    long cpuMillis;

    double micros() {
      return 1e3 * cpuMillis / calls;
    }
  }

  private final LocalCluster cluster;

  CpuComparison(LocalCluster cluster) {
    this.cluster = cluster;
  }

  Figure compare(
      String key, String what, Duration warmUp, Duration length, Slice baseline, Slice measured)
      throws IOException, InterruptedException {
    for (int i = 0; i < SLICES; i++) {
      measured.run(warmUp.dividedBy(SLICES));
      baseline.run(warmUp.dividedBy(SLICES));
    }
    Cost before = new Cost();
    Cost after = new Cost();
    // In this order, a node that is still getting faster favours neither.
    measure(baseline, length, before);
    measure(measured, length, after);
    measure(measured, length, after);
    measure(baseline, length, before);
    return new Figure(key, what, before.micros(), after.micros());
  }

  /** Leaves out the JIT compilers, which a warm node no longer runs. */
  private void measure(Slice slice, Duration length, Cost cost)
      throws IOException, InterruptedException {
    ProcessSample start = sample();
    cost.calls += slice.run(length.dividedBy(SLICES));
    ProcessSample end = sample();
    cost.cpuMillis += end.cpuMillis() - start.cpuMillis();
    end.threadCpuMillisSince(start)
        .forEach(
            (thread, millis) -> cost.cpuMillis -= thread.contains("CompilerThre") ? millis : 0);
  }

  private ProcessSample sample() throws IOException {
    return ProcessSample.ofNodes(cluster).stream().reduce(ProcessSample::plus).orElseThrow();
  }
}
