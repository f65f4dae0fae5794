package io.tideline.lab.bench.search;

import static io.tideline.lab.LabCommand.rounded;

import io.tideline.lab.bench.CpuClock;
import io.tideline.lab.bench.ProcessSample;
import io.tideline.tools.cli.FileTrees;
import io.tideline.tools.cli.Progress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** The phases that need no node. They count the CPU time of this process, but for its compilers. */
final class InProcess {

  /** A million of five: enough for some merges. */
  private static final int ROWS_SHARE = 5;

  /** They are all in the heap, with some hundred bytes each. */
  private static final int ROWS_MAX = 1_000_000;

  private static final int WARM_UP_SHARE = 4;

  /** Each way goes first once. */
  private static final int INDEXING_ROUNDS = 2;

  /** These are short, and the difference is small. */
  private static final int FOLLOWER_ROUNDS = 10;

  /** One way to write rows. */
  private interface Way {
    void write(List<Row> rows, Path directory) throws IOException, InterruptedException;
  }

  private final Bench bench;
  private final List<Row> rows;
  private final CpuClock cpu = new CpuClock();

  InProcess(Bench bench) {
    this.bench = bench;
    this.rows = Row.of(bench.chat(), Math.min(ROWS_MAX, bench.messages() / ROWS_SHARE));
  }

  /** Our indexing is what an engine with an index costs more than one without. */
  void measureIndexing() throws IOException, InterruptedException {
    double[] micros =
        microsPerRow(
            "indexing",
            INDEXING_ROUNDS,
            List.of(PlainLucene::index, followed(false), followed(true)));
    double ours = micros[2] - micros[1];
    bench
        .report()
        .put("index_rate_ratio", Bench.ratio(micros[0], ours))
        .putObject("indexing")
        .put("documents", rows.size())
        .put("cpu_us", rounded(ours))
        .put("lucene_cpu_us", rounded(micros[0]))
        .put("engine_cpu_us", rounded(micros[1]));
  }

  /** All that one build can tell of what search costs a store without an index. */
  void measureFollower() throws IOException, InterruptedException {
    double[] micros =
        microsPerRow("follower", FOLLOWER_ROUNDS, List.of(LocalEngine::write, followed(false)));
    bench
        .report()
        .put("append_cpu_ratio", Bench.ratio(micros[1], micros[0]))
        .put("append_cpu_against", "engine without follower")
        .putObject("append_cpu")
        .put("appends", (long) rows.size() * FOLLOWER_ROUNDS)
        .put("cpu_us", rounded(micros[1]))
        .put("against_cpu_us", rounded(micros[0]));
  }

  private Way followed(boolean isIndexed) {
    return (some, directory) ->
        LocalEngine.writeFollowed(some, directory, isIndexed, cpu::processNanos);
  }

  /** Runs the ways in turns, forth and back. */
  private double[] microsPerRow(String title, int rounds, List<Way> ways)
      throws IOException, InterruptedException {
    double[] micros = new double[ways.size()];
    try (Progress progress = bench.progress(title, "turns")) {
      for (Way way : ways) {
        var _ = cpuNanos(way, rows.subList(0, rows.size() / WARM_UP_SHARE));
      }
      int turns = rounds * ways.size();
      for (int turn = 0; turn < turns; turn++) {
        progress.update(turn, (double) turn / turns);
        int place = turn % ways.size();
        int way = turn / ways.size() % 2 == 0 ? place : ways.size() - 1 - place;
        micros[way] += cpuNanos(ways.get(way), rows) / 1e3 / rows.size() / rounds;
      }
    }
    return micros;
  }

  private long cpuNanos(Way way, List<Row> some) throws IOException, InterruptedException {
    Path directory = bench.newDirectory("rows");
    long before = withoutCompilers();
    way.write(some, directory);
    long nanos = withoutCompilers() - before;
    FileTrees.deleteTree(directory);
    return nanos;
  }

  private long withoutCompilers() throws IOException {
    return cpu.processNanos()
        - Node.compilerNanos(
            ProcessSample.of(ProcessSample.PROCESSES, ProcessHandle.current().pid()));
  }
}
