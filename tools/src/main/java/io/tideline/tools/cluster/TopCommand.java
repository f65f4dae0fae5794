package io.tideline.tools.cluster;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.HotTimeline;
import io.tideline.client.TidelineClient;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputFormat;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.data.ConnectionOptions;
import io.tideline.tools.data.IdentifierText;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code tideline top}. */
@Command(
    name = "top",
    description = "Show the partitions and timelines that the nodes have most to do for.",
    footer = {
      "",
      "On a terminal it is shown again every few seconds, until Ctrl-C. LOAD is in small entries written",
      "a second; a read counts as four or more. SHARE is the part of the cluster's load, or of the",
      "partition's. REFUSED are entries beyond partition.timeline_entries_max, which clients send again.",
      "With --output json: one object.",
      "",
      "Examples:",
      "  tideline top",
      "  tideline top --timelines -n 30",
      "  tideline top --once --output json",
    })
public final class TopCommand implements Callable<Integer> {

  private static final int ROWS_MAX = 100;

  private static final Duration INTERVAL_MIN = Duration.ofMillis(100);

  // A frame is drawn over the one before, so that nothing flickers.
  private static final String CLEAR = "\u001b[2J";
  private static final String HOME = "\u001b[H";
  private static final String END_OF_LINE = "\u001b[K";
  private static final String END_OF_SCREEN = "\u001b[J";

  private static final List<Column> PARTITIONS =
      List.of(
          Column.id("PARTITION", "partition_id"),
          Column.text("STORE", "store"),
          Column.text("LEADER", "leader"),
          Column.number("LOAD", "load"),
          percent("SHARE", "share"),
          Column.size("TABLES", "table_bytes"));

  /** Those of {@link #json}. */
  static final List<Column> TIMELINES =
      List.of(
          Column.text("TIMELINE", "timeline"),
          Column.text("STORE", "store"),
          Column.id("PARTITION", "partition_id"),
          Column.text("LEADER", "leader"),
          rate("WRITES/S", "writes_per_second"),
          rate("READS/S", "reads_per_second"),
          Column.number("LOAD", "load"),
          percent("SHARE", "share"),
          Column.number("REFUSED/S", "refused_per_second"));

  private final ToolContext context;
  @Mixin private ConnectionOptions connection;
  @Mixin private OutputOptions outputOptions;
  @Spec private CommandSpec spec;

  @Option(names = "--partitions", description = "Show partitions (default: both).")
  private boolean partitions;

  @Option(names = "--timelines", description = "Show timelines (default: both).")
  private boolean timelines;

  @Option(
      names = {"-n", "--limit"},
      paramLabel = "ROWS",
      defaultValue = "10",
      description = "Rows of each, 1 to 100 (default: ${DEFAULT-VALUE}).")
  private int limit;

  @Option(
      names = "--interval",
      paramLabel = "DURATION",
      defaultValue = "2s",
      converter = ConnectionOptions.DurationConverter.class,
      description = "Time between two looks (default: ${DEFAULT-VALUE}).")
  private Duration interval;

  @Option(names = "--once", description = "Show it once; also if this is no terminal.")
  private boolean once;

  public TopCommand(ToolContext context) {
    this.context = context;
  }

  private static Column percent(String title, String field) {
    return new Column(title, true, row -> Math.round(100 * row.path(field).asDouble()) + " %");
  }

  private static Column rate(String title, String field) {
    return new Column(
        title,
        true,
        row -> {
          double perSecond = row.path(field).asDouble();
          return perSecond < 10
              ? String.format(Locale.ROOT, "%.1f", perSecond)
              : Humans.count(Math.round(perSecond));
        });
  }

  static ObjectNode json(HotTimeline timeline) {
    return Json.object()
        .put("timeline", IdentifierText.write(timeline.timeline().identifier()))
        .put("store", timeline.timeline().store())
        .put("partition_id", timeline.partitionId())
        .put("leader", timeline.leaderNodeId())
        .put("writes_per_second", rounded(timeline.writesPerSecond()))
        .put("reads_per_second", rounded(timeline.readsPerSecond()))
        .put("load", timeline.load())
        .put("share", rounded(timeline.share()))
        .put("refused_per_second", timeline.refusedPerSecond());
  }

  /** To two decimals: they are estimates. */
  private static double rounded(double value) {
    return Math.round(value * 100) / 100.0;
  }

  @Override
  public Integer call() throws InterruptedException {
    if (limit < 1 || limit > ROWS_MAX) {
      throw new ParameterException(
          spec.commandLine(), "--limit " + limit + " is outside 1.." + ROWS_MAX);
    }
    if (interval.compareTo(INTERVAL_MIN) < 0) {
      throw new ParameterException(
          spec.commandLine(),
          "--interval " + interval.toMillis() + "ms is below " + INTERVAL_MIN.toMillis() + "ms");
    }
    Output output = outputOptions.output(context);
    try (TidelineClient client = connection.connect()) {
      if (once || output.isJson() || !context.terminal()) {
        show(output, look(client));
        return ExitCode.OK;
      }
      context.out().unescaped().print(CLEAR);
      while (true) {
        context.out().unescaped().print(frame(look(client)));
        context.out().flush();
        TimeUnit.MILLISECONDS.sleep(interval.toMillis());
      }
    }
  }

  /** What is to be shown. */
  private ObjectNode look(TidelineClient client) {
    boolean both = partitions == timelines;
    ObjectNode json = Json.object();
    // First, for it may take a second, and what is shown should be of one moment.
    List<HotTimeline> hottest =
        both || timelines ? client.admin().hotTimelines(0, limit) : List.of();
    if (both || partitions) {
      List<PartitionView> views =
          PartitionView.of(client.admin().replicas("")).stream()
              .filter(view -> load(view) > 0)
              .sorted(Comparator.comparingLong(TopCommand::load).reversed())
              .toList();
      long whole = views.stream().mapToLong(TopCommand::load).sum();
      json.put("load", whole);
      views.stream()
          .limit(limit)
          .map(view -> json(view, whole))
          .forEach(json.putArray("partitions")::add);
    }
    if (both || timelines) {
      hottest.stream().map(TopCommand::json).forEach(json.putArray("timelines")::add);
    }
    return json;
  }

  private static long load(PartitionView view) {
    return view.leader().map(leader -> leader.load()).orElse(0L);
  }

  private static ObjectNode json(PartitionView view, long whole) {
    return Json.object()
        .put("partition_id", view.partition().partitionId())
        .put("store", view.partition().store())
        .put("leader", view.leaderNode())
        .put("load", load(view))
        .put("share", rounded((double) load(view) / whole))
        .put("table_bytes", view.leader().map(leader -> leader.tableBytes()).orElse(0L));
  }

  private static void show(Output output, ObjectNode json) {
    if (output.isJson()) {
      output.done("", json);
      return;
    }
    if (json.has("partitions")) {
      output.list(PARTITIONS, Json.objects(json, "partitions"), "No partition has anything to do.");
    }
    if (json.has("partitions") && json.has("timelines")) {
      output.gap();
    }
    if (json.has("timelines")) {
      output.list(TIMELINES, Json.objects(json, "timelines"), "No timeline is read or written.");
    }
  }

  /** The same as one piece of escaped text that covers what a terminal has shown before. */
  private String frame(ObjectNode json) {
    StringWriter text = new StringWriter();
    ToolContext page = context.withOut(new PrintWriter(text));
    page.out()
        .println(
            Humans.time(context.nowMillis())
                + ", every "
                + Humans.duration(interval)
                + "; Ctrl-C ends it");
    page.out().println();
    show(new Output(page, OutputFormat.TABLE), json);
    return HOME + text.toString().replace("\n", END_OF_LINE + "\n") + END_OF_SCREEN;
  }
}
