package io.tideline.tools.cluster;

import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.SlowCall;
import io.tideline.client.SlowCallQuery;
import io.tideline.client.SlowCalls;
import io.tideline.client.TidelineClient;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.data.ConnectionOptions;
import io.tideline.tools.data.IdentifierText;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code tideline slow}. */
@Command(
    name = "slow",
    description = "List the slow calls of all nodes, and where their time went.",
    footer = {
      "",
      "Each node keeps its last 1,000 calls that took longer than slow_log.read_ms or",
      "slow_log.write_ms. Timelines are shown only if you may read their store. The exit code is 1",
      "also if a node does not answer.",
      "",
      "Examples:",
      "  tideline slow",
      "  tideline slow --slowest --method Append --min-duration 1s",
      "  tideline slow --trace 4bf92f3577b34da6a3ce929d0e0e4736 --output json",
    })
public final class SlowCommand implements Callable<Integer> {

  private static final int LIMIT_MAX = 1_000;

  /** A phase with less of a call's time is left out of the table. */
  private static final double SHARE_MIN = 0.1;

  private static final List<Column> COLUMNS =
      List.of(
          Column.time("TIME", "time_ms"),
          Column.text("NODE", "node_id"),
          new Column("METHOD", false, row -> row.path("method").asText().replaceFirst(".*/", "")),
          Column.text("STORE", "store"),
          Column.text("TIMELINE", "timeline"),
          Column.text("STATUS", "status"),
          new Column("MS", true, row -> millis(row.path("duration_ms").asDouble())),
          new Column("SPENT ON", false, SlowCommand::mainPhases));

  private final ToolContext context;
  @Spec private CommandSpec spec;
  @Mixin private ConnectionOptions connection;
  @Mixin private OutputOptions outputOptions;

  @Option(names = "--store", paramLabel = "STORE", description = "Only calls about this store.")
  private String store = "";

  @Option(names = "--method", paramLabel = "NAME", description = "Only this method, such as Scan.")
  private String method = "";

  @Option(names = "--trace", paramLabel = "ID", description = "Only calls with this trace id.")
  private String traceId = "";

  @Option(
      names = "--min-duration",
      paramLabel = "DURATION",
      converter = ConnectionOptions.DurationConverter.class,
      description = "Only calls that took at least so long.")
  private Duration minDuration = Duration.ZERO;

  @Option(names = "--slowest", description = "List the slowest first (default: the newest).")
  private boolean isSlowestFirst;

  @Option(names = "--limit", paramLabel = "N", description = "So many calls at most (default: 20).")
  private int limit = 20;

  public SlowCommand(ToolContext context) {
    this.context = context;
  }

  @Override
  public Integer call() {
    if (limit < 1 || limit > LIMIT_MAX) {
      throw new ParameterException(
          spec.commandLine(), "--limit " + limit + " is outside 1.." + LIMIT_MAX);
    }
    SlowCallQuery query =
        (isSlowestFirst ? SlowCallQuery.slowest() : SlowCallQuery.newest())
            .withStore(store)
            .withMethod(method)
            .withTraceId(traceId)
            .withMinDuration(minDuration)
            .withLimit(limit);
    SlowCalls found;
    try (TidelineClient client = connection.connect()) {
      found = client.admin().slowCalls(query);
    }
    Output output = outputOptions.output(context);
    output.list(COLUMNS, found.calls().stream().map(SlowCommand::json), whenEmpty(found));
    if (found.hasMore()) {
      output.note("There are more; raise --limit, or filter.");
    }
    for (String node : found.silentNodeIds()) {
      output.warn("The calls of " + node + " are missing: it does not answer.");
    }
    return ExitCode.okIf(found.silentNodeIds().isEmpty());
  }

  private static String whenEmpty(SlowCalls found) {
    return found.thresholds().stream()
        .map(
            of ->
                of.read().toMillis()
                    + " ms for a read and "
                    + of.write().toMillis()
                    + " ms for a write")
        .distinct()
        .collect(joining(", or ", "No slow call matches. A call is slow from ", "."));
  }

  private static ObjectNode json(SlowCall call) {
    ObjectNode json =
        Json.object()
            .put("time_ms", call.time().toEpochMilli())
            .put("node_id", call.nodeId())
            .put("method", call.method())
            .put("account", call.account())
            .put("store", call.store());
    call.timeline().ifPresent(key -> json.put("timeline", IdentifierText.write(key.identifier())));
    json.put("partition_id", call.partitionId())
        .put("status", call.status())
        .put("trace_id", call.traceId())
        .put("request_bytes", call.requestBytes())
        .put("reply_bytes", call.replyBytes())
        .put("duration_ms", call.duration().toNanos() / 1e6);
    ObjectNode phases = json.putObject("phases");
    call.phases()
        .forEach(
            (phase, time) ->
                phases.put(phase.name().toLowerCase(Locale.ROOT) + "_ms", time.toNanos() / 1e6));
    json.put("rows_examined", call.rowsExamined());
    call.rowsReturned().ifPresent(rows -> json.put("rows_returned", rows));
    return json.put("blocks_read", call.blocksRead());
  }

  /** As "replication 480, queue 95". */
  private static String mainPhases(ObjectNode call) {
    double least = SHARE_MIN * call.path("duration_ms").asDouble();
    return call.path("phases").properties().stream()
        .filter(phase -> phase.getValue().asDouble() >= least)
        .sorted(Comparator.comparingDouble(phase -> -phase.getValue().asDouble()))
        .map(
            phase ->
                phase.getKey().replace("_ms", "").replace('_', ' ')
                    + " "
                    + millis(phase.getValue().asDouble()))
        .collect(joining(", "));
  }

  private static String millis(double millis) {
    return String.format(Locale.ROOT, millis < 10 ? "%.1f" : "%,.0f", millis);
  }
}
