package io.tideline.lab.simulate;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lab.bench.replication.HotRanges;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How simulated nodes share load that moves, by the rules of real ones. */
class HotRangeTest {

  private static final int SPLIT_LOAD = 7_500;
  private static final long SPLIT_MILLIS = 1_000;

  /** Each tenth of the timelines is hot twice; the second time there are boundaries already. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void hotRangesAreRelievedWithinTenSeconds(long seed) {
    assertRelieved(HotRangeSimulateCommand.scenario(seed, SPLIT_MILLIS), seed);
  }

  @Test
  void theLoadOfTheBenchmarkIsEnoughForThat() {
    assertRelieved(
        new HotRangeReplay.Scenario(
            5,
            HotRangeSimulateCommand.ranges(1),
            30,
            HotRanges.Traffic.DEFAULT.load(),
            HotRanges.SPLIT_LOAD,
            SPLIT_MILLIS),
        1);
  }

  private static void assertRelieved(HotRangeReplay.Scenario scenario, long seed) {
    assertThat(new HotRangeReplay(scenario, seed).run())
        .hasSize(2 * HotRanges.RANGES_MAX)
        .allMatch(range -> range.relief() <= HotRangeSimulateCommand.RELIEF_SECONDS_MAX);
  }

  @Test
  void theSameSeedGivesTheSameRun() {
    HotRangeReplay.Scenario scenario = HotRangeSimulateCommand.scenario(1, SPLIT_MILLIS);
    assertThat(new HotRangeReplay(scenario, 1).run())
        .isEqualTo(new HotRangeReplay(scenario, 1).run());
  }

  /** Two halves have all the load in turns of five seconds, for ten minutes. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4})
  void loadThatFlipsMovesNothingBackAndForth(long seed) {
    BusyCluster cluster = new BusyCluster(5, SPLIT_LOAD, SPLIT_MILLIS, seed);
    Map<String, Course> courses = new HashMap<>();
    for (int turn = 0; turn < 60; turn++) {
      write(cluster, 0, 5_000);
      // The load of each node over both halves: it changes only if something moves.
      Map<String, Integer> written = new HashMap<>(cluster.written());
      write(cluster, 1, 5_000);
      cluster.written().forEach((node, count) -> written.merge(node, count, Integer::sum));
      for (String node : cluster.nodeIds()) {
        courses.computeIfAbsent(node, id -> new Course()).add(written.getOrDefault(node, 0));
      }
    }
    assertThat(cluster.splits()).isBetween(1, 4);
    assertThat(cluster.merges()).isZero();
    double least = courses.values().stream().mapToDouble(Course::least).min().orElseThrow();
    double most = courses.values().stream().mapToDouble(Course::most).max().orElseThrow();
    assertThat(courses.values())
        .as("thrashing")
        .allMatch(course -> course.backwards() < most - least);
  }

  /** As names made of the time are: each is written to for a moment, and never again. */
  @ParameterizedTest
  @CsvSource({"1, 100", "-1, 100", "1, 2000", "-1, 2000"})
  void namesThatRiseOrFallAreNotSplitBehindTheirWriter(int step, int lifeMillis) {
    BusyCluster cluster = new BusyCluster(5, SPLIT_LOAD, SPLIT_MILLIS, 1);
    int names = 0;
    for (long from = 0; from < 60_000; from += lifeMillis / 10) {
      cluster.write(name(50_000 + step * names++), SPLIT_LOAD / 5.0, from, from + lifeMillis);
    }
    cluster.runUntil(60_000);
    assertThat(cluster.countedLoad()).isGreaterThan(SPLIT_LOAD);
    assertThat(cluster.splits()).isZero();

    write(cluster, 0, 6_000);
    assertThat(cluster.splits()).as("load that stays is split as soon as ever").isEqualTo(1);
  }

  /** Has one half of the timelines written to for a while. */
  private static void write(BusyCluster cluster, int half, long millis) {
    long now = cluster.nowMillis();
    IntStream.range(0, 50).forEach(i -> cluster.write(name(50 * half + i), 400, now, now + millis));
    cluster.runUntil(now + millis);
  }

  private static String name(int timeline) {
    return "t%08d".formatted(timeline);
  }

  @Test
  void rangesThatWereSplitStayWhenTheirLoadIsGoneForAWhile() {
    BusyCluster cluster = new BusyCluster(5, SPLIT_LOAD, SPLIT_MILLIS, 1);
    write(cluster, 0, 30_000);
    int partitions = cluster.partitions();
    assertThat(partitions).isGreaterThan(1);
    cluster.runUntil(cluster.nowMillis() + 5 * 60_000);
    assertThat(cluster.merges()).isZero();
    write(cluster, 0, 30_000);
    assertThat(cluster.splits()).as("the boundaries are there still").isEqualTo(1);
  }
}
