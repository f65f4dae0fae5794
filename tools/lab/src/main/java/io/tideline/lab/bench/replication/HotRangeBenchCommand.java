package io.tideline.lab.bench.replication;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.TidelineClient;
import io.tideline.lab.bench.BenchCommand;
import io.tideline.lab.bench.BenchStore;
import io.tideline.lab.bench.JitOption;
import io.tideline.lab.bench.WorkDirectory;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.node.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tideline bench hot-range}. */
@Command(
    name = "hot-range",
    description = "Measure how soon nodes share the load of a hot range of timelines.",
    footer = {
      "",
      "Starts server processes on this machine with a store of one partition. Nine of ten messages go",
      "to a tenth of the timelines, which is another tenth after a while. Partitions are split by",
      "their load meanwhile. The load of a node is what is written to the partitions it leads. A range",
      "is relieved when no node has more than one and a half times the mean any more. In the end every",
      "timeline is read: what was acknowledged must be there once. Exit code 0 says that it is.",
      "",
      "Examples:",
      "  tideline bench hot-range",
      "  tideline bench hot-range --nodes 5 --ranges 10 --seconds 30 --output json",
      "  tideline bench hot-range --nodes 5 --unbalanced --output json > off.json",
      "  tideline bench hot-range --nodes 5 --beside off.json",
    })
public final class HotRangeBenchCommand extends BenchCommand {

  private static final List<Column> COLUMNS =
      List.of(
          Column.number("RANGE", "range"),
          Column.text("RELIEVED AFTER S", "relief_s"),
          Column.text("BUSIEST/MEAN", "busiest_to_mean"),
          Column.number("PARTITIONS", "partitions"),
          Column.number("LOAD", "load"));

  /** Busiest node by mean node. */
  private static final List<Column> TIME_COLUMNS =
      List.of(
          Column.number("SECOND", "second"),
          decimal("BUSIEST/MEAN", "mean"),
          decimal("WORST RANGE", "worst"),
          decimal("BESIDE", "beside_mean"),
          decimal("WORST RANGE", "beside_worst"));

  @Option(
      names = "--nodes",
      paramLabel = "3|5",
      defaultValue = "3",
      description =
          "Nodes; three of them have a copy of each partition (default: ${DEFAULT-VALUE}).")
  private int nodes;

  @Option(
      names = "--ranges",
      paramLabel = "N",
      defaultValue = "6",
      description = "Hot ranges, one after the other, 10 at most (default: ${DEFAULT-VALUE}).")
  private int ranges;

  @Option(
      names = "--seconds",
      paramLabel = "N",
      defaultValue = "30",
      description = "How long each is hot (default: ${DEFAULT-VALUE}).")
  private int seconds;

  @Option(
      names = "--rate",
      paramLabel = "N",
      defaultValue = "" + HotRanges.RATE,
      description =
          "Messages a second to each of 90 timelines that are hot, and to each of 10 that are not"
              + " (default: ${DEFAULT-VALUE}).")
  private double rate;

  @Option(
      names = "--value-bytes",
      paramLabel = "N",
      defaultValue = "" + HotRanges.VALUE_BYTES,
      description =
          "Size of a message; each 2 KiB count as one more in the load (default: ${DEFAULT-VALUE}).")
  private int valueBytes;

  @Option(
      names = "--split-load",
      paramLabel = "N",
      defaultValue = "" + HotRanges.SPLIT_LOAD,
      description = "Load above which a partition is split (default: ${DEFAULT-VALUE}).")
  private int splitLoad;

  @Option(
      names = "--unbalanced",
      description = "For comparison: have the cluster leave everything where it is.")
  private boolean unbalanced;

  @Option(
      names = "--beside",
      paramLabel = "FILE",
      description = "Show another run beside this one: what it has printed with --output json.")
  private @Nullable Path beside;

  @Mixin private JitOption jit;

  public HotRangeBenchCommand(ToolContext context) {
    super(context);
  }

  @Override
  protected void checkOptions() {
    require(nodes == 3 || nodes == 5, "--nodes " + nodes + " is neither 3 nor 5");
    requireInRange("--ranges", ranges, 1, HotRanges.RANGES_MAX);
    requireInRange("--seconds", seconds, 5, 600);
    requireInRange("--split-load", splitLoad, 1, 1_000_000);
    requireInRange("--value-bytes", valueBytes, 1, 1 << 18);
    require(rate > 0 && rate <= 1_000, "--rate " + rate + " is not above 0 and at most 1000");
  }

  @Override
  protected int run(WorkDirectory where) throws IOException, InterruptedException {
    List<HotRanges.Range> other = beside == null ? List.of() : readRanges(beside);

    LocalCluster cluster = where.cluster(nodes, List.of("partition.split_load=" + splitLoad), jit);
    tell("starting " + nodes + " nodes with --jit " + jit.name(nodes));
    cluster.startAll();
    var _ = BenchStore.create(cluster.endpoints(), 3, 1, HotRanges.TIMELINES_MAX);
    if (unbalanced) {
      try (TidelineClient operator = cluster.connect(Duration.ofMinutes(1))) {
        operator.admin().setBalance(false);
      }
    }
    HotRangeRun run =
        new HotRangeRun(
            cluster,
            nodes,
            seconds,
            new HotRanges.Traffic(rate, valueBytes),
            context.nanoClock(),
            this::tell);
    List<HotRanges.Range> measured = run.run(ranges);
    report(measured, other, run.verdict());
    return ExitCode.okIf(run.verdict().lost() + run.verdict().duplicates() == 0);
  }

  /** How the nodes shared the load, each second after a range became hot. */
  private static Stream<ObjectNode> overTime(
      List<HotRanges.Range> measured, List<HotRanges.Range> other) {
    int seconds = measured.getFirst().shares().size();
    return IntStream.range(0, seconds)
        .mapToObj(
            second -> {
              ObjectNode row = Json.object().put("second", second + 1);
              HotRanges.shares(measured, second)
                  .ifPresent(all -> row.put("mean", all.getAverage()).put("worst", all.getMax()));
              HotRanges.shares(other, second)
                  .ifPresent(
                      all ->
                          row.put("beside_mean", all.getAverage())
                              .put("beside_worst", all.getMax()));
              return row;
            });
  }

  private List<HotRanges.Range> readRanges(Path file) throws IOException {
    require(Files.isReadable(file), "--beside " + file + " cannot be read");
    try {
      List<HotRanges.Range> read = HotRanges.read(Files.readString(file));
      require(!read.isEmpty(), "--beside " + file + " has no ranges");
      return read;
    } catch (IllegalArgumentException malformed) {
      throw wrong("--beside " + file + " is " + malformed.getMessage(), malformed);
    }
  }

  private void report(
      List<HotRanges.Range> measured, List<HotRanges.Range> other, WrittenOnce verdict) {
    if (output().isJson()) {
      ObjectNode json = Json.object();
      ArrayNode all = json.putArray("ranges");
      measured.forEach(range -> all.add(range.toJson()));
      json.put("lost", verdict.lost());
      json.put("duplicates", verdict.duplicates());
      json.put("nodes", nodes);
      json.put("jit", jit.name(nodes));
      json.put("split_load", splitLoad);
      json.put("seconds", seconds);
      json.put("rate", rate);
      json.put("value_bytes", valueBytes);
      output().done("", json);
    } else {
      output().list(COLUMNS, measured.stream().map(HotRanges.Range::toJson), "");
      output().list(TIME_COLUMNS, overTime(measured, other), "");
      output().note("Lost: " + verdict.lost() + ", duplicated: " + verdict.duplicates() + ".");
    }
  }
}
