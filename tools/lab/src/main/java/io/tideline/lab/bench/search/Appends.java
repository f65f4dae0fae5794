package io.tideline.lab.bench.search;

import static io.tideline.lab.LabCommand.rounded;

import io.tideline.tools.cli.Progress;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** The phases that append the same messages to two stores of real nodes, in turns. */
final class Appends {

  private static final String PLAIN = "plain";
  private static final String INDEXED = "indexed";

  /**
   * How two are compared.
   *
   * @param share a turn has this part of the benchmark's messages
   * @param warmUps turns of each that do not count
   * @param turns of each that do
   */
  private record Plan(int share, int warmUps, int turns) {}

  /** Many short turns, so that both builds meet the same machine. */
  private static final Plan BUILDS = new Plan(100, 10, 20);

  /** Long turns, so that the index's backlog is full for most of each. */
  private static final Plan STORES = new Plan(40, 2, 4);

  /** A store, and what its turns have taken. */
  private static final class Side {
    final Node node;
    final String store;
    long appends;
    long nanos;
    long cpuNanos;

    Side(Node node, String store) {
      this.node = node;
      this.store = store;
      node.createStore(store, store.equals(INDEXED));
    }

    double perSecond() {
      return appends * 1e9 / nanos;
    }

    double cpuMicros() {
      return cpuNanos / 1e3 / appends;
    }
  }

  private final Bench bench;

  Appends(Bench bench) {
    this.bench = bench;
  }

  /**
   * A store without an index, in this build and in another.
   *
   * @param jars the directory with those of the other
   */
  void measureAgainst(Path jars) throws IOException, InterruptedException {
    try (Node own = Node.start(bench);
        Node other = Node.start(bench, jars.toAbsolutePath() + File.separator + "*")) {
      Side now = new Side(own, PLAIN);
      Side before = new Side(other, PLAIN);
      alternate("two builds", BUILDS, List.of(now, before));
      bench
          .report()
          .put("append_cpu_ratio", Bench.ratio(now.cpuMicros(), before.cpuMicros()))
          .put("append_cpu_against", "node of the baseline")
          .putObject("append_cpu")
          .put("appends", now.appends)
          .put("cpu_us", rounded(now.cpuMicros()))
          .put("against_cpu_us", rounded(before.cpuMicros()));
    }
  }

  /** A store with an index and one without. */
  void measureIndexed(Node node) throws IOException, InterruptedException {
    Side indexed = new Side(node, INDEXED);
    Side plain = new Side(node, PLAIN);
    alternate("with and without index", STORES, List.of(indexed, plain));
    bench
        .report()
        .put("indexed_append_ratio", Bench.ratio(indexed.perSecond(), plain.perSecond()))
        .putObject("indexed_appends")
        .put("appends", indexed.appends)
        .put("per_second", Math.round(indexed.perSecond()))
        .put("plain_per_second", Math.round(plain.perSecond()))
        .put("cpu_us", rounded(indexed.cpuMicros()))
        .put("plain_cpu_us", rounded(plain.cpuMicros()));
    var _ = node.client().stores().drop(INDEXED);
    var _ = node.client().stores().drop(PLAIN);
  }

  private void alternate(String title, Plan plan, List<Side> sides)
      throws IOException, InterruptedException {
    long count = bench.messages() / plan.share();
    int steps = 2 * (plan.warmUps() + plan.turns());
    try (Progress progress = bench.progress(title, "turns")) {
      for (int step = 0; step < steps; step++) {
        progress.update(step, (double) step / steps);
        int turn = step / 2;
        turn(sides.get(Bench.whoseTurn(step)), turn * count, count, turn >= plan.warmUps());
      }
    }
  }

  /** The time runs until all is indexed; the CPU time until merges have ended too. */
  private void turn(Side side, long from, long count, boolean counts)
      throws IOException, InterruptedException {
    long cpuBefore = side.node.cpuNanos();
    long begun = bench.nanos();
    side.node.append(side.store, from, from + count, _ -> {});
    if (side.store.equals(INDEXED)) {
      side.node.awaitIndexed(INDEXED);
    }
    long nanos = bench.nanos() - begun;
    side.node.awaitQuiet();
    if (counts) {
      side.appends += count;
      side.nanos += nanos;
      side.cpuNanos += side.node.cpuNanos() - cpuBefore;
    }
  }
}
