package io.tideline.lab.bench.search;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.lab.LabCommand;
import io.tideline.lab.bench.WorkDirectory;
import io.tideline.tools.cli.Progress;
import io.tideline.tools.cli.ToolContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/**
 * What all phases work with.
 *
 * @param directory for their data
 * @param messages among how many is searched; the other phases write shares of it
 * @param length of a measurement that is bounded by time
 * @param report what they add their figures to
 */
record Bench(
    ToolContext context,
    WorkDirectory directory,
    Chat chat,
    int messages,
    Duration length,
    ObjectNode report) {

  /** A process that uses less of a processor than this has no work left in the background. */
  private static final double QUIET_SHARE = 0.1;

  /** Some of the steps in which Linux counts CPU time. */
  private static final Duration QUIET_WINDOW = Duration.ofMillis(200);

  /** Two minutes: more than the largest merge takes. */
  private static final int QUIET_WINDOWS_MAX = 600;

  /** Tells CPU time since some beginning. */
  interface CpuMeter {
    long nanos() throws IOException;
  }

  long nanos() {
    return context.nanoClock().getAsLong();
  }

  Path newDirectory(String name) throws IOException {
    return Files.createTempDirectory(directory.path(), name + "-");
  }

  Progress progress(String title, String unit) {
    return new Progress(context, title, unit);
  }

  /** Waits for flushes and merges, so that they count for who has caused them. */
  static void awaitQuiet(CpuMeter cpu) throws IOException, InterruptedException {
    for (int window = 0; window < QUIET_WINDOWS_MAX; window++) {
      long before = cpu.nanos();
      Thread.sleep(QUIET_WINDOW);
      if (cpu.nanos() - before < QUIET_SHARE * QUIET_WINDOW.toNanos()) {
        return;
      }
    }
    throw new IOException("background work does not end, so it cannot be measured");
  }

  /** Which of two goes at this step: 0 1 1 0 0 1 …, so that a drift favours neither. */
  static int whoseTurn(int step) {
    return (step + 1) / 2 % 2;
  }

  /** To three decimals: one aim is a difference of two percent. */
  static double ratio(double dividend, double divisor) {
    return Math.round(dividend / divisor * 1_000) / 1e3;
  }

  static Histogram newMicros() {
    return new ConcurrentHistogram(3);
  }

  static double millis(Histogram micros, double percentile) {
    return LabCommand.rounded(micros.getValueAtPercentile(percentile) / 1e3);
  }
}
