package io.tideline.lab.bench.replication;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.lab.bench.BenchCommand;
import io.tideline.lab.bench.BenchStore;
import io.tideline.lab.bench.WorkDirectory;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.node.LocalCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tideline bench hot-timeline}. */
@Command(
    name = "hot-timeline",
    description = "Measure what others feel while one timeline gets all that its writers can send.",
    footer = {
      "",
      "For each limit (the setting partition.timeline_entries_max) server processes are started with a",
      "store of one partition. 32 writers append ten messages a second each to timelines of their own.",
      "They are watched while nothing else happens, and then while other writers append to one more",
      "timeline as fast as they can. In the end everything is counted: what was acknowledged must be",
      "there once. Exit code 0 says that it is.",
      "",
      "Examples:",
      "  tideline bench hot-timeline",
      "  tideline bench hot-timeline --limits 0,5000,20000,50000 --nodes 3 --output json",
    })
public final class HotTimelineBenchCommand extends BenchCommand {

  private static final int OTHERS = 32;
  private static final double OTHERS_PER_SECOND = 10;
  private static final int VALUE_BYTES = 200;

  /** The limit begins to hold within some seconds. */
  private static final long SETTLE_SECONDS = 8;

  private static final List<Column> COLUMNS =
      List.of(
          Column.number("LIMIT", "limit"),
          Column.number("HOT/S", "hot_per_second"),
          decimal("OTHERS P50 MS", "p50_ms"),
          decimal("P99 MS", "p99_ms"),
          decimal("BEFORE P50 MS", "before_p50_ms"),
          decimal("P99 MS", "before_p99_ms"));

  @Option(
      names = "--limits",
      paramLabel = "N",
      split = ",",
      defaultValue = "0,20000",
      description =
          "Entries a second that one timeline may get, one run for each; 0 for any number (default:"
              + " ${DEFAULT-VALUE}).")
  private List<Long> limits;

  @Option(
      names = "--nodes",
      paramLabel = "N",
      defaultValue = "1",
      description = "Server processes, each with a copy (default: ${DEFAULT-VALUE}).")
  private int nodes;

  @Option(
      names = "--seconds",
      paramLabel = "N",
      defaultValue = "20",
      description = "How long each part is watched (default: ${DEFAULT-VALUE}).")
  private int seconds;

  @Option(
      names = "--writers",
      paramLabel = "N",
      defaultValue = "4",
      description = "Writers of the hot timeline (default: ${DEFAULT-VALUE}).")
  private int writers;

  private long wrong;

  public HotTimelineBenchCommand(ToolContext context) {
    super(context);
  }

  @Override
  protected void checkOptions() {
    requireInRange("--nodes", nodes, 1, 9);
    requireInRange("--seconds", seconds, 1, 600);
    requireInRange("--writers", writers, 1, 64);
    require(
        limits.stream().allMatch(limit -> limit >= 0 && limit <= 1_000_000_000),
        "--limits " + limits + " has one outside 0..1000000000");
  }

  @Override
  protected int run(WorkDirectory where) throws IOException, InterruptedException {
    List<ObjectNode> measured = new ArrayList<>();

    for (long limit : limits) {
      String name = "run-" + (measured.size() + 1) + "-limit-" + limit;
      try (WorkDirectory part = where.below(name)) {
        measured.add(measure(limit, part));
      }
    }
    if (output().isJson()) {
      ObjectNode json = Json.object();
      measured.forEach(json.putArray("limits")::add);
      output().done("", json.put("wrong", wrong).put("nodes", nodes).put("seconds", seconds));
    } else {
      output().list(COLUMNS, measured.stream(), "");
      output().note("Lost or duplicated: " + wrong + ".");
    }
    return ExitCode.okIf(wrong == 0);
  }

  private ObjectNode measure(long limit, WorkDirectory work)
      throws IOException, InterruptedException {
    try (LocalCluster cluster =
        work.cluster(nodes, List.of("partition.timeline_entries_max=" + limit))) {
      tell("starting " + nodes + " nodes with a limit of " + limit);
      cluster.startAll();
      var _ = BenchStore.create(cluster.endpoints(), nodes, 1, OTHERS + 1);
      try (PacedWriters others =
              new PacedWriters(
                  cluster.endpoints(),
                  IntStream.range(0, OTHERS).mapToObj(BenchStore::timeline).toList(),
                  new PacedWriters.Habits(OTHERS_PER_SECOND, VALUE_BYTES, Duration.ofSeconds(10)),
                  context.nanoClock());
          HotTimelineLoad hot =
              new HotTimelineLoad(
                  cluster.endpoints(), BenchStore.timeline(OTHERS), writers, VALUE_BYTES)) {
        ObjectNode json = Json.object().put("limit", limit);
        others.start();
        TimeUnit.SECONDS.sleep(SETTLE_SECONDS);
        put(json, "before_", watch(others));
        hot.start();
        TimeUnit.SECONDS.sleep(SETTLE_SECONDS);
        long acknowledged = hot.acknowledged();
        put(json, "", watch(others));
        json.put("hot_per_second", (hot.acknowledged() - acknowledged) / seconds);
        tell(json.toString());
        hot.stop();
        others.stop();
        WrittenOnce verdict = others.verify();
        wrong += verdict.lost() + verdict.duplicates() + hot.difference();
        return json;
      }
    }
  }

  /** The waits of the next seconds. */
  private Histogram watch(PacedWriters others) throws InterruptedException {
    long begun = context.nanoClock().getAsLong();
    TimeUnit.SECONDS.sleep(seconds);
    return others.waitsMicros(begun, context.nanoClock().getAsLong());
  }

  private static void put(ObjectNode json, String when, Histogram waits) {
    json.put(when + "p50_ms", millis(waits, 50));
    json.put(when + "p99_ms", millis(waits, 99));
    json.put(when + "max_ms", millis(waits, 100));
  }
}
