package io.tideline.lab.bench.history;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.TidelineClient;
import io.tideline.lab.bench.BenchCommand;
import io.tideline.lab.bench.NodeLaunch;
import io.tideline.lab.bench.TextsOption;
import io.tideline.lab.bench.ToolsJar;
import io.tideline.lab.bench.WorkDirectory;
import io.tideline.lab.bench.messenger.MessengerMix;
import io.tideline.lab.bench.peers.Callers;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.node.JavaLaunch;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tideline bench history}. */
@Command(
    name = "history",
    description = "Measure a history that is far larger than the caches, on a slow disk.",
    footer = {
      "",
      "Starts a node for each store, loads it and restarts it. Then 32 blocking callers use",
      "timelines that nobody has named since. Every answer is checked. Linux only.",
      "",
      "Examples:",
      "  tideline bench history",
      "  tideline bench history --stores tiered --index --rounds 0",
      "  tideline bench history --stores hdd --baseline ../tideline-0.4/lib",
    })
public final class HistoryBenchCommand extends BenchCommand {

  /** One call of each operation. */
  private static final int MESSAGES_MIN = 20_000;

  private static final int GENERATED_TEXTS = 100_000;

  private static final List<Column> SIZES =
      List.of(
          Column.text("STORE", "store"),
          Column.number("MESSAGES", "messages"),
          decimal("BYTES EACH", "bytes_per_message"),
          decimal("TIMES CACHE", "times_cache"),
          decimal("ON SSD", "ssd_share"),
          Column.number("START MS", "start_ms"),
          decimal("MS PER GB", "start_ms_per_gb"),
          decimal("HEAP MIB", "heap_mib"),
          decimal("MIB PER GB", "heap_mib_per_gb"),
          Column.number("RSS MIB", "rss_mib"));

  private static final List<Column> RESULTS =
      List.of(
          Column.text("STORE", "store"),
          Column.text("OPERATION", "operation"),
          Column.number("PER SECOND", "per_second"),
          decimal("P50 MS", "p50_ms"),
          decimal("P99 MS", "p99_ms"),
          decimal("HDD READS", "hdd_reads_each"),
          decimal("SSD READS", "ssd_reads_each"));

  private static final List<Column> MESSENGER =
      List.of(
          Column.number("MESSENGER ALONE", "alone_per_second"),
          Column.number("BESIDE COLD READERS", "beside_per_second"),
          decimal("RATIO", "ratio"),
          Column.number("COLD PAGES PER SECOND", "cold_pages_per_second"));

  @Mixin private TextsOption textsOption;

  @Option(
      names = "--stores",
      paramLabel = "NAME",
      split = ",",
      description = "Some of ${COMPLETION-CANDIDATES} (default: all).")
  private Set<Layout> layouts = EnumSet.allOf(Layout.class);

  @Option(
      names = "--messages",
      paramLabel = "N",
      defaultValue = "4000000",
      description = "Size of each store (default: ${DEFAULT-VALUE}).")
  private int messages;

  @Option(names = "--index", description = "Give each store a search index.")
  private boolean isIndexed;

  @Option(
      names = "--cache-mib",
      paramLabel = "N",
      defaultValue = "8",
      description = "The node's block cache (default: ${DEFAULT-VALUE}).")
  private int cacheMebibytes;

  @Option(
      names = "--read-ms",
      paramLabel = "N",
      defaultValue = "8",
      description = "Time of a read from the slow disk (default: ${DEFAULT-VALUE}).")
  private int readMillis;

  @Option(
      names = "--reads-in-flight",
      paramLabel = "N",
      defaultValue = "16",
      description = "Reads that the slow disk serves at once (default: ${DEFAULT-VALUE}).")
  private int inFlightMax;

  @Option(
      names = "--seconds",
      paramLabel = "SECONDS",
      defaultValue = "4",
      description = "Length of a turn (default: ${DEFAULT-VALUE}).")
  private int seconds;

  @Option(
      names = "--rounds",
      paramLabel = "N",
      defaultValue = "10",
      description = "Turns of the messenger beside cold readers (default: ${DEFAULT-VALUE}).")
  private int rounds;

  @Option(
      names = "--baseline",
      paramLabel = "DIR",
      description = "The lib directory of another build, which also gets the store hdd.")
  private @Nullable Path baseline;

  @Option(
      names = "--jvm-option",
      paramLabel = "OPTION",
      description = "Further option for the nodes' JVM, as of a profiler; repeat.")
  private List<String> jvmOptions = new ArrayList<>();

  private final ObjectNode report = Json.object();

  public HistoryBenchCommand(ToolContext context) {
    super(context);
  }

  @Override
  protected int run(WorkDirectory where) throws IOException, InterruptedException {
    JavaLaunch own = NodeLaunch.of(System.getProperty("java.class.path"), true, jvmOptions);
    JavaLaunch other = baseline == null ? null : launchOf(baseline);
    Output output = output();
    List<String> texts = textsOption.read(context, GENERATED_TEXTS);
    report
        .put("texts", textsOption.source(context))
        .put("read_ms", readMillis)
        .put("reads_in_flight", inFlightMax);
    for (Layout layout : layouts) {
      measure(where, layout.toString(), layout, own, texts);
    }
    if (other != null) {
      measure(where, "baseline", Layout.HDD, other, texts);
    }
    print(output);
    return ExitCode.OK;
  }

  @Override
  protected void checkOptions() {
    require(messages >= MESSAGES_MIN, "--messages " + messages + " is below " + MESSAGES_MIN);
    requireInRange("--cache-mib", cacheMebibytes, 1, 65_536);
    requireInRange("--read-ms", readMillis, 0, 1_000);
    requireInRange("--reads-in-flight", inFlightMax, 1, 1_024);
    requireInRange("--seconds", seconds, 1, 600);
    requireInRange("--rounds", rounds, 0, 1_000);
  }

  private JavaLaunch launchOf(Path lib) throws IOException {
    Path tools =
        ToolsJar.in(lib)
            .orElseThrow(() -> wrong("--baseline " + lib + " has no " + ToolsJar.PATTERN));
    String lab = SlowDiskNode.class.getProtectionDomain().getCodeSource().getLocation().toString();
    return NodeLaunch.of(tools + File.pathSeparator + Path.of(URI.create(lab)), false, jvmOptions);
  }

  private void measure(
      WorkDirectory where, String name, Layout layout, JavaLaunch launch, List<String> texts)
      throws IOException, InterruptedException {
    Duration turn = Duration.ofSeconds(seconds);
    long cacheBytes = (long) cacheMebibytes << 20;
    Trial.Plan plan =
        new Trial.Plan(cacheBytes, Duration.ofMillis(readMillis), inFlightMax, isIndexed, turn);
    History history =
        new History(
            texts,
            messages / layout.messagesEach,
            layout.messagesEach,
            Instant.ofEpochMilli(context.nowMillis()));
    List<String> settings =
        where.withGiven(
            List.of("memory.block_cache_bytes=" + cacheBytes, "partition.split_load=0"));
    Path home = where.path().resolve(name);
    try (Callers callers = new Callers(context.nanoClock());
        Node node = new Node(home.toAbsolutePath(), launch, settings, context.nanoClock())) {
      Trial trial = new Trial(name, plan, node, history, this::tell);
      trial.load(layout.store(), report.withArrayProperty("sizes"));
      trial.measure(callers, report.withArrayProperty("results"));
      if (layout == Layout.TIERED && rounds > 0) {
        report.withArrayProperty("messenger").add(measureMessenger(node, history, callers, turn));
      }
      node.stop();
    }
  }

  private ObjectNode measureMessenger(Node node, History history, Callers callers, Duration turn)
      throws InterruptedException {
    tell("messenger: loading ...");
    try (TidelineClient client = node.connect()) {
      MessengerMix mix = new MessengerMix(client, history.texts(), callers, context.nanoClock());
      return new ColdReaders(client, history).compare(mix, rounds, turn, this::tell);
    }
  }

  private void print(Output output) {
    if (output.isJson()) {
      output.done("", report);
      return;
    }
    output.list(SIZES, Json.objects(report, "sizes"), "");
    output.gap();
    output.list(RESULTS, Json.objects(report, "results"), "");
    if (report.has("messenger")) {
      output.gap();
      output.list(MESSENGER, Json.objects(report, "messenger"), "");
    }
  }
}
