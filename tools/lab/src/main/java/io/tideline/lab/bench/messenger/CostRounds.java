package io.tideline.lab.bench.messenger;

import io.tideline.lab.bench.ThreadTimes;
import io.tideline.lab.bench.peers.Tally;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Lets the cases of one cost take turns, with a lone caller.
 *
 * @param count the rounds that count; half as many before them warm up
 * @param warmUpMax the most operations of {@link #warmUp}
 */
record CostRounds(
    CostStage stage,
    CostTable table,
    int count,
    int warmUpMax,
    Duration turn,
    LongSupplier nanoClock) {

  interface Operation {
    void run() throws IOException, InterruptedException;
  }

  interface Measurement {
    /** Takes a turn, and returns its figures by name. */
    Map<String, Double> take() throws IOException, InterruptedException;
  }

  record Case(String label, Measurement measurement) {}

  /** The means of an operation. */
  record Use(double millis, double serverMicros, double courierMicros) {
    Map<String, Double> figures() {
      return Map.of("ms", millis, "server_cpu_us", serverMicros);
    }

    Map<String, Double> withCourier() {
      return Map.of("ms", millis, "server_cpu_us", serverMicros, "courier_cpu_us", courierMicros);
    }
  }

  /** Of each case, with those that warm up. */
  int turns() {
    return count + count / 2;
  }

  /** The small case comes first. Every other round goes backward. */
  void compare(List<Case> cases) throws IOException, InterruptedException {
    stage.settle();
    for (int round = -count / 2; round < count; round++) {
      for (Case one : round % 2 == 0 ? cases : cases.reversed()) {
        Map<String, Double> figures = one.measurement.take();
        if (round >= 0) {
          table.add(one.label, figures);
        }
      }
    }
  }

  /**
   * Gives a case turns until the nodes' JIT compilers leave one alone.
   *
   * @param operations how many the case has made
   */
  void warmUp(Case one, LongSupplier operations) throws IOException, InterruptedException {
    while (operations.getAsLong() < warmUpMax) {
      ThreadTimes before = stage.server().threadTimes();
      var _ = one.measurement.take();
      long percent = stage.server().threadTimes().compilingPercentSince(before);
      stage
          .progress()
          .accept("warm-up: %d operations, JIT %d%%".formatted(operations.getAsLong(), percent));
      if (percent < Tally.WARM_COMPILING_PERCENT) {
        return;
      }
    }
  }

  /** A case that only repeats an operation. */
  Case repeating(String label, Operation operation) {
    return new Case(label, () -> repeat(operation).figures());
  }

  /** For the length of a turn, and at least once. */
  Use repeat(Operation operation) throws IOException, InterruptedException {
    return repeat(1, turn, operation);
  }

  Use repeat(int times, Operation operation) throws IOException, InterruptedException {
    return repeat(times, Duration.ZERO, operation);
  }

  private Use repeat(int timesMin, Duration lengthMin, Operation operation)
      throws IOException, InterruptedException {
    ThreadTimes before = stage.server().threadTimes();
    long start = nanoClock.getAsLong();
    int times = 0;
    for (; times < timesMin || millisSince(start) < lengthMin.toMillis(); times++) {
      operation.run();
    }
    double millis = millisSince(start);
    ThreadTimes after = stage.server().threadTimes();
    return new Use(
        millis / times,
        after.serverMicrosSince(before) / times,
        after.courierMicrosSince(before) / times);
  }

  double millisSince(long startNanos) {
    return (nanoClock.getAsLong() - startNanos) / 1e6;
  }
}
