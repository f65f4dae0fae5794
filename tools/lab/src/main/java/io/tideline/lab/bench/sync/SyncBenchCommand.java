package io.tideline.lab.bench.sync;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.Message;
import io.tideline.client.TidelineClient;
import io.tideline.lab.bench.BenchCommand;
import io.tideline.lab.bench.BenchStore;
import io.tideline.lab.bench.ProcessUse;
import io.tideline.lab.bench.WorkDirectory;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.node.LocalCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tideline bench sync}. */
@Command(
    name = "sync",
    description = "Measure devices that pull their inboxes, that poll for nothing, and that wait.",
    footer = {
      "",
      "Starts server processes on this machine. First, users pull in turn at a fixed rate while as",
      "many messages are fanned out to them; then callers poll inboxes that have nothing new, and",
      "one timeline that has, as fast as they are answered; last, one tail for each of many users",
      "waits, and some of them get a message. Every pull is checked for holes. All share this",
      "machine's processors. Linux only.",
      "",
      "Examples:",
      "  tideline bench sync",
      "  tideline bench sync --users 10000 --tails 50000 --output json",
      "  tideline bench sync --nodes 3 --tails 0",
    })
public final class SyncBenchCommand extends BenchCommand {

  private static final Duration DEADLINE = Duration.ofSeconds(60);

  /** Tails that get a message, of those that wait. */
  private static final int NEWS_MAX = 2_000;

  private static final List<Column> COLUMNS =
      List.of(
          decimal("Pulls/s, paced", "pulls_per_second"),
          decimal("  p50 ms", "pull_p50_ms"),
          decimal("  p99 ms", "pull_p99_ms"),
          decimal("  entries a pull", "entries_per_pull"),
          decimal("  server CPU us a pull", "pull_server_cpu_us"),
          decimal("Empty polls/s", "empty_polls_per_second"),
          decimal("  p50 ms", "empty_poll_p50_ms"),
          decimal("  p99 ms", "empty_poll_p99_ms"),
          decimal("  server CPU us a poll", "empty_poll_server_cpu_us"),
          decimal("Pulls/s of one timeline", "hot_pulls_per_second"),
          decimal("  server CPU us a pull", "hot_pull_server_cpu_us"),
          Column.number("Tails", "tails"),
          decimal("  heap bytes each", "tail_heap_bytes"),
          decimal("  resident bytes each", "tail_resident_bytes"),
          decimal("  CPU of all, % of a core", "tails_cpu_percent_of_core"),
          decimal("  message to tail, p50 ms", "news_p50_ms"),
          decimal("  message to tail, p99 ms", "news_p99_ms"));

  @Option(
      names = "--nodes",
      paramLabel = "N",
      defaultValue = "1",
      description = "Nodes, and copies: 1, 3 or 5 (default: ${DEFAULT-VALUE}).")
  private int nodes;

  @Option(
      names = "--partitions",
      paramLabel = "P",
      defaultValue = "4",
      description = "Partitions of the inboxes' store (default: ${DEFAULT-VALUE}).")
  private int partitions;

  @Option(
      names = "--users",
      paramLabel = "N",
      defaultValue = "10000",
      description = "Users, each with an inbox and a device (default: ${DEFAULT-VALUE}).")
  private int users;

  @Option(
      names = "--entries",
      paramLabel = "N",
      defaultValue = "20",
      description =
          "Messages each inbox has in the beginning, and the hot timeline's that are pulled"
              + " (default: ${DEFAULT-VALUE}).")
  private int entries;

  @Option(
      names = "--value",
      paramLabel = "BYTES",
      defaultValue = "200",
      description = "Bytes of a message's one field, random (default: ${DEFAULT-VALUE}).")
  private int valueBytes;

  @Option(
      names = "--rate",
      paramLabel = "N",
      defaultValue = "1000",
      description = "Paced pulls, and messages, per second (default: ${DEFAULT-VALUE}).")
  private int rate;

  @Option(
      names = "--callers",
      paramLabel = "N",
      defaultValue = "64",
      description = "Callers that poll at once (default: ${DEFAULT-VALUE}).")
  private int callers;

  @Option(
      names = "--tails",
      paramLabel = "N",
      defaultValue = "50000",
      description =
          "Tails that wait, one for each of so many timelines (default: ${DEFAULT-VALUE}).")
  private int tails;

  @Option(
      names = "--seconds",
      paramLabel = "N",
      defaultValue = "10",
      description = "How long each part is measured (default: ${DEFAULT-VALUE}).")
  private int seconds;

  @Option(
      names = "--warm-up",
      paramLabel = "N",
      defaultValue = "20",
      description = "Seconds before each of them (default: ${DEFAULT-VALUE}).")
  private int warmUpSeconds;

  public SyncBenchCommand(ToolContext context) {
    super(context);
  }

  @Override
  protected void checkOptions() {
    require(nodes == 1 || nodes == 3 || nodes == 5, "--nodes " + nodes + " is none of 1, 3, 5");
    require(users >= 1, "--users " + users + " is below 1");
    requireInRange("--partitions", partitions, 1, users);
    require(entries >= 1, "--entries " + entries + " is below 1");
    require(rate >= 1 && callers >= 1, "--rate and --callers must be at least 1");
    require(tails >= 0, "--tails " + tails + " is negative");
    require(seconds >= 1 && warmUpSeconds >= 0, "--seconds and --warm-up must not be negative");
  }

  @Override
  protected int run(WorkDirectory where) throws IOException, InterruptedException {
    Output output = output();

    LocalCluster cluster = where.cluster(nodes, List.of());
    cluster.startAll();
    ProcessUse.prepare(cluster);
    var _ = BenchStore.create(cluster.endpoints(), nodes, partitions, users);
    ObjectNode report =
        Json.object()
            .put("nodes", nodes)
            .put("partitions", partitions)
            .put("users", users)
            .put("value_bytes", valueBytes)
            .put("callers", callers);
    try (TidelineClient client = cluster.connect(DEADLINE)) {
      SyncLoad load = new SyncLoad(client, users, valueBytes, context.nanoClock());
      pulls(output, cluster, load, report);
      report.put("tails", tails);
      if (tails > 0) {
        waiting(output, cluster, load, report);
      }
    }
    output.record(COLUMNS, report);
    return ExitCode.OK;
  }

  private void pulls(Output output, LocalCluster cluster, SyncLoad load, ObjectNode report)
      throws IOException, InterruptedException {
    ProcessUse.Meter meter = () -> ProcessUse.of(cluster);
    Duration warmUp = Duration.ofSeconds(warmUpSeconds);
    Duration length = Duration.ofSeconds(seconds);
    output.note("filling " + users + " inboxes ...");
    load.fill(entries);
    load.catchUp(); // Else the pulls after a short warm-up would bring all of that.
    output.note("pulling " + rate + " times a second ...");
    SyncLoad.Measured paced = load.pullPaced(rate, warmUp, length, meter);
    report
        .put("pulls_per_second", rounded(paced.perSecond()))
        .put("pull_p50_ms", millis(paced.latencyMicros(), 50))
        .put("pull_p99_ms", millis(paced.latencyMicros(), 99))
        .put(
            "entries_per_pull",
            rounded(paced.entries() / (double) paced.latencyMicros().getTotalCount()))
        .put("pull_server_cpu_us", cpuMicros(paced));
    load.catchUp();
    output.note("polling for nothing ...");
    SyncLoad.Measured empty = load.pullAtOnce(callers, false, entries, warmUp, length, meter);
    report
        .put("empty_polls_per_second", rounded(empty.perSecond()))
        .put("empty_poll_p50_ms", millis(empty.latencyMicros(), 50))
        .put("empty_poll_p99_ms", millis(empty.latencyMicros(), 99))
        .put("empty_poll_server_cpu_us", cpuMicros(empty));
    output.note("pulling one timeline ...");
    SyncLoad.Measured hot = load.pullAtOnce(callers, true, entries, warmUp, length, meter);
    report
        .put("hot_pulls_per_second", rounded(hot.perSecond()))
        .put("hot_pull_server_cpu_us", cpuMicros(hot));
  }

  private void waiting(Output output, LocalCluster cluster, SyncLoad load, ObjectNode report)
      throws IOException, InterruptedException {
    output.note("opening " + tails + " tails ...");
    try (IdleTails idle = new IdleTails(cluster, context.nanoClock())) {
      IdleTails.Memory before = idle.memory();
      idle.open(tails, load::position);
      IdleTails.Memory more = idle.memory().minus(before);
      output.note("waiting ...");
      double cpu = idle.cpuPercent(Duration.ofSeconds(seconds));
      Histogram news =
          idle.news(Math.min(NEWS_MAX, tails), Message.builder().put("v", "news").build());
      report
          .put("tail_heap_bytes", more.heapBytes() / tails)
          .put("tail_resident_bytes", more.residentBytes() / tails)
          .put("tails_cpu_percent_of_core", rounded(cpu))
          .put("news_p50_ms", millis(news, 50))
          .put("news_p99_ms", millis(news, 99));
    }
  }

  private static double cpuMicros(SyncLoad.Measured measured) {
    return rounded(
        measured.used().cpuNanos() / 1e3 / Math.max(1, measured.latencyMicros().getTotalCount()));
  }
}
