package io.tideline.lab.bench.peers;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lab.bench.ProcessSample;
import io.tideline.tools.cli.Json;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@EnabledOnOs(OS.LINUX)
@Timeout(60)
class ContestTest {

  private static final Shape SHAPE = new Shape(50, 20, 8, 1, 1, 1_000);

  private final List<Process> servers = new ArrayList<>();
  private final List<Reins> reins = new ArrayList<>();
  private final StringBuilder polled = new StringBuilder();
  private long nanos;

  @AfterEach
  void end() {
    reins.forEach(Reins::close);
    servers.forEach(Process::destroyForcibly);
  }

  @Test
  void systemsTakeTurnsWhileTheOthersAreHaltedAndTheRatioIsOursByTheirs()
      throws IOException, InterruptedException {
    Contest contest = new Contest(Duration.ZERO, Duration.ofMillis(4), 2, () -> nanos, _ -> {});
    contest.enter(entrant("tideline", Duration.ofMillis(1)));
    contest.enter(entrant("redis", Duration.ofMillis(4)));
    Report report = new Report(List.of("redis"), Json.object());

    report.add(Workload.POLL, new TreeMap<>(Map.of(1, contest.measure(Workload.POLL, 1))));

    // Each warms up; then a turn is one call more than is measured.
    assertThat(polled).hasToString("tr" + "tttttrr".repeat(2));
    assertThat(report.json().at("/results/0/per_second").asLong()).isEqualTo(1_000);
    assertThat(report.json().path("poll_ratio_redis").asDouble()).isEqualTo(4);
  }

  @ParameterizedTest
  @CsvSource({"0, 60, 6", "15, 60, 24", "100, 20, 20"})
  void aWarmUpEndsWithTheFirstTurnWithoutCompilingOrAtItsLimit(
      long compilingSeconds, long limitSeconds, long expectedSeconds)
      throws IOException, InterruptedException {
    Entrant.Sampler compiling =
        () -> {
          long millis = nanos / 1_000_000;
          Map<String, Long> threads =
              Map.of("C2 CompilerThre", Math.min(millis, 1_000 * compilingSeconds));
          return List.of(new ProcessSample(1, 0, millis, threads, Map.of()));
        };
    Entrant entrant = entrant("tideline", Duration.ofSeconds(1), _ -> compiling);
    new Contest(Duration.ZERO, Duration.ZERO, 1, () -> nanos, _ -> {}).enter(entrant);

    entrant.warmUp(
        entrant.load().callers(Workload.POLL, 1), Duration.ofSeconds(limitSeconds), () -> nanos);

    assertThat(Duration.ofNanos(nanos)).hasSeconds(expectedSeconds);
  }

  @Test
  void aPeakComparesEachSystemAtItsOwnBestNumberOfCalls() {
    SequencedMap<Integer, Map<String, Tally>> tallies = new LinkedHashMap<>();
    tallies.put(32, rates(100, 400));
    tallies.put(256, rates(800, 200));
    Report report = new Report(List.of("postgres"), Json.object());

    report.add(Workload.POLL, tallies);

    assertThat(report.json().path("poll_ratio_postgres").asDouble()).isEqualTo(0.25);
    assertThat(report.json().path("poll_peak_ratio_postgres").asDouble()).isEqualTo(2);
    assertThat(report.rows().map(row -> row.path("in_flight").asInt()))
        .containsExactly(32, 32, 256, 32);
  }

  private static Map<String, Tally> rates(long ours, long theirs) {
    Map<String, Tally> bySystem = new LinkedHashMap<>();
    bySystem.put("tideline", tally(ours));
    bySystem.put("postgres", tally(theirs));
    return bySystem;
  }

  private static Tally tally(long perSecond) {
    List<ProcessSample> idle = List.of(new ProcessSample(1, 0, 0, Map.of(), Map.of()));
    Tally tally = new Tally();
    tally.add(new Turn.Result(perSecond, 1_000_000_000, new Histogram(3)), idle, idle, 0, 0);
    return tally;
  }

  private Entrant entrant(String name, Duration poll) throws IOException {
    return entrant(name, poll, server -> Entrant.Sampler.of(List.of(server.pid())));
  }

  private Entrant entrant(String name, Duration poll, Function<Process, Entrant.Sampler> sampler)
      throws IOException {
    Process server = new ProcessBuilder("cat").start();
    servers.add(server);
    reins.add(new Reins(server.pid()));
    Load load = new Load(new Polled(name, server, poll), new Rows(SHAPE.valueBytes()), SHAPE);
    return new Entrant(name, false, sampler.apply(server), reins.getLast(), load);
  }

  /** A signal takes a moment to arrive. */
  private void awaitOnlyRunning(Process own) {
    while (!servers.stream().allMatch(server -> isHalted(server) != server.equals(own))) {
      assertThat(Thread.interrupted()).as("still waiting for the others to be halted").isFalse();
      Thread.yield();
    }
  }

  private static boolean isHalted(Process server) {
    try {
      return Files.readString(Path.of("/proc/" + server.pid() + "/stat")).contains(") T ");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private final class Polled implements Contender {
    private final String name;
    private final Process server;
    private final Duration poll;

    Polled(String name, Process server, Duration poll) {
      this.name = name;
      this.server = server;
      this.poll = poll;
    }

    @Override
    public CompletableFuture<?> append(int caller, int[] timelines, long[] ids) {
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletableFuture<?> after(int caller, long id, Rows.Expected reply) {
      awaitOnlyRunning(server);
      polled.append(name.charAt(0));
      nanos += poll.toNanos();
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletableFuture<?> appendOne(int caller, int timeline, long id) {
      throw new AssertionError("only polls are measured");
    }

    @Override
    public CompletableFuture<?> fanOut(int caller, int[] timelines, long[] ids, byte[] value) {
      throw new AssertionError("only polls are measured");
    }

    @Override
    public CompletableFuture<?> newest(int caller, Rows.Expected reply) {
      throw new AssertionError("only polls are measured");
    }

    @Override
    public CompletableFuture<?> afterEach(int caller, long id, List<Rows.Expected> replies) {
      throw new AssertionError("only polls are measured");
    }

    @Override
    public void close() {}
  }
}
