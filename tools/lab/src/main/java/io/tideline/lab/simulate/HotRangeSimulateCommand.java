package io.tideline.lab.simulate;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.lab.LabCommand;
import io.tideline.lab.bench.replication.HotRanges;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.ToolContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tideline simulate hot-range}. */
@Command(
    name = "hot-range",
    description = "Run 'bench hot-range' with simulated nodes, alone or beside a real run.",
    footer = {
      "",
      "Without FILE, five nodes get a hot range that moves every 30 seconds: ten ranges, and then the",
      "same ones again, in another order each time. Exit code 0 if all are relieved within 10 seconds.",
      "",
      "With FILE, the simulated nodes get the same load on the same timelines as the real ones, as often",
      "as --runs says, each time with other chances. The means are shown beside what the real nodes did.",
      "Exit code 0 if relief and balance agree within 20 %.",
      "",
      "Examples:",
      "  tideline simulate hot-range --runs 100",
      "  tideline bench hot-range --nodes 5 --output json > measured.json",
      "  tideline simulate hot-range measured.json",
      "  tideline simulate hot-range measured.json --split-seconds 6 --output json",
    })
public final class HotRangeSimulateCommand extends LabCommand {

  private static final double AGREED = 0.2;

  /** Within so many seconds a range is to be relieved. */
  static final double RELIEF_SECONDS_MAX = 10;

  private static final int NODES = 5;
  private static final int SECONDS = 30;

  /** As nodes have it by default, and load that is some times as much. */
  private static final int SPLIT_LOAD = 20_000;

  private static final double RATE = 500;

  private static final List<Column> RELIEF_COLUMNS =
      List.of(
          Column.text("VISIT", "visit"),
          Column.number("RANGES", "ranges"),
          decimal("RELIEVED AFTER S, MEDIAN", "relief_s_p50"),
          decimal("99 %", "relief_s_p99"),
          decimal("LONGEST", "relief_s_max"),
          Column.number("LATE", "late"));

  private static final List<Column> COLUMNS =
      List.of(
          Column.number("RANGE", "range"),
          decimal("RELIEVED AFTER S", "relief_s"),
          decimal("SIMULATED", "simulated_relief_s"),
          decimal("BUSIEST/MEAN", "busiest_to_mean"),
          decimal("SIMULATED", "simulated_busiest_to_mean"),
          Column.number("PARTITIONS", "partitions"),
          decimal("SIMULATED", "simulated_partitions"));

  @Parameters(
      paramLabel = "FILE",
      arity = "0..1",
      description = "What 'tideline bench hot-range --output json' has printed.")
  private @Nullable Path file;

  @Option(
      names = "--split-seconds",
      paramLabel = "N",
      defaultValue = "1",
      description =
          "How long a split took; the logs of the nodes tell (default: ${DEFAULT-VALUE}).")
  private double splitSeconds;

  @Option(
      names = "--runs",
      paramLabel = "N",
      defaultValue = "50",
      description = "Simulated runs (default: ${DEFAULT-VALUE}).")
  private int runs;

  public HotRangeSimulateCommand(ToolContext context) {
    super(context);
  }

  @Override
  public Integer call() throws IOException {
    requireInRange("--runs", runs, 1, 10_000);
    require(
        splitSeconds > 0 && splitSeconds <= 60,
        "--split-seconds " + splitSeconds + " is not above 0 and at most 60");
    long splitMillis = Math.round(1_000 * splitSeconds);
    return ExitCode.okIf(file == null ? relieves(splitMillis) : agrees(file, splitMillis));
  }

  /** The ranges of a run: each twice, and each run in another order. */
  static List<Integer> ranges(long seed) {
    List<Integer> ranges = new ArrayList<>();
    Random random = new Random(seed);
    for (int visit = 0; visit < 2; visit++) {
      List<Integer> all =
          IntStream.range(0, HotRanges.RANGES_MAX).boxed().collect(Collectors.toList());
      Collections.shuffle(all, random);
      ranges.addAll(all);
    }
    return ranges;
  }

  /** What {@link #ranges} gives to nodes with default settings. */
  static HotRangeReplay.Scenario scenario(long seed, long splitMillis) {
    return new HotRangeReplay.Scenario(NODES, ranges(seed), SECONDS, RATE, SPLIT_LOAD, splitMillis);
  }

  /** Returns whether all ranges of all runs are relieved in time. */
  private boolean relieves(long splitMillis) {
    List<Double> first = new ArrayList<>();
    List<Double> second = new ArrayList<>();
    for (int seed = 1; seed <= runs; seed++) {
      List<HotRanges.Range> run = new HotRangeReplay(scenario(seed, splitMillis), seed).run();
      for (int turn = 0; turn < run.size(); turn++) {
        (turn < HotRanges.RANGES_MAX ? first : second).add(run.get(turn).relief());
      }
    }
    ObjectNode json = Json.object();
    ArrayNode rows = json.putArray("visits");
    rows.add(relief("first", first));
    rows.add(relief("second", second));
    if (output().isJson()) {
      output().done("", json);
    } else {
      output().list(RELIEF_COLUMNS, Json.objects(json, "visits"), "");
    }
    return Stream.concat(first.stream(), second.stream())
        .allMatch(seconds -> seconds <= RELIEF_SECONDS_MAX);
  }

  private static ObjectNode relief(String visit, List<Double> seconds) {
    List<Double> sorted = seconds.stream().sorted().toList();
    return Json.object()
        .put("visit", visit)
        .put("ranges", sorted.size())
        .put("relief_s_p50", sorted.get(sorted.size() / 2))
        .put("relief_s_p99", sorted.get(sorted.size() * 99 / 100))
        .put("relief_s_max", sorted.getLast())
        .put("late", sorted.stream().filter(relief -> relief > RELIEF_SECONDS_MAX).count());
  }

  /** Returns whether simulated nodes do about the same as real ones. */
  private boolean agrees(Path measuredRun, long splitMillis) throws IOException {
    require(Files.isReadable(measuredRun), "FILE " + measuredRun + " cannot be read");
    ObjectNode json;
    try {
      json = Json.parseObject(Files.readString(measuredRun));
    } catch (IllegalArgumentException malformed) {
      throw wrong("FILE " + measuredRun + " is " + malformed.getMessage(), malformed);
    }
    int seconds = json.path("seconds").asInt();
    List<HotRanges.Range> measured = HotRanges.read(json.toString());
    require(
        seconds > 0 && !measured.isEmpty(),
        "FILE " + measuredRun + " is not what 'tideline bench hot-range --output json' prints");
    HotRangeReplay.Scenario scenario =
        new HotRangeReplay.Scenario(
            json.path("nodes").asInt(),
            measured.stream().map(HotRanges.Range::range).toList(),
            seconds,
            new HotRanges.Traffic(json.path("rate").asDouble(), json.path("value_bytes").asInt())
                .load(),
            json.path("split_load").asInt(),
            splitMillis);
    List<List<HotRanges.Range>> simulated =
        IntStream.rangeClosed(1, runs)
            .mapToObj(seed -> new HotRangeReplay(scenario, seed).run())
            .toList();
    return report(measured, simulated);
  }

  /** Returns whether the two agree. */
  private boolean report(List<HotRanges.Range> measured, List<List<HotRanges.Range>> simulated) {
    ObjectNode json = Json.object();
    ArrayNode rows = json.putArray("ranges");
    for (int i = 0; i < measured.size(); i++) {
      int turn = i;
      List<HotRanges.Range> one = List.of(measured.get(i));
      List<HotRanges.Range> same = simulated.stream().map(run -> run.get(turn)).toList();
      rows.addObject()
          .put("range", measured.get(i).range())
          .put("relief_s", mean(one, HotRanges.Range::relief))
          .put("simulated_relief_s", mean(same, HotRanges.Range::relief))
          .put("busiest_to_mean", mean(one, HotRangeSimulateCommand::share))
          .put("simulated_busiest_to_mean", mean(same, HotRangeSimulateCommand::share))
          .put("partitions", measured.get(i).partitions())
          .put("simulated_partitions", mean(same, HotRanges.Range::partitions));
    }
    List<HotRanges.Range> all = simulated.stream().flatMap(List::stream).toList();
    boolean agree =
        compare(json, "relief_seconds", measured, all, HotRanges.Range::relief)
            & compare(json, "busiest_to_mean", measured, all, HotRangeSimulateCommand::share);
    if (output().isJson()) {
      output().done("", json);
    } else {
      output().list(COLUMNS, Json.objects(json, "ranges"), "");
      for (String figure : List.of("relief_seconds", "busiest_to_mean")) {
        JsonNode both = json.path(figure);
        output()
            .note(
                "%s: measured %s, simulated %s, difference %s %%"
                    .formatted(
                        figure,
                        both.path("measured"),
                        both.path("simulated"),
                        both.path("difference_percent")));
      }
    }
    return agree;
  }

  private static boolean compare(
      ObjectNode json,
      String name,
      List<HotRanges.Range> measured,
      List<HotRanges.Range> simulated,
      ToDoubleFunction<HotRanges.Range> figure) {
    double real = mean(measured, figure);
    double model = mean(simulated, figure);
    json.putObject(name)
        .put("measured", real)
        .put("simulated", model)
        .put("difference_percent", Math.round(100 * (model - real) / real));
    return Math.abs(model - real) <= AGREED * real;
  }

  /** Busiest node by mean node, over all seconds. */
  private static double share(HotRanges.Range range) {
    return range.shares().stream().mapToDouble(share -> share).average().orElseThrow();
  }

  private static double mean(
      List<HotRanges.Range> ranges, ToDoubleFunction<HotRanges.Range> figure) {
    return rounded(ranges.stream().mapToDouble(figure).average().orElseThrow());
  }
}
