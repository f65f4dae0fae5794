package io.tideline.tools.cluster;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.ClusterEvent;
import io.tideline.client.ClusterEventQuery;
import io.tideline.client.ClusterEvents;
import io.tideline.client.TidelineClient;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.data.ConnectionOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code tideline events}. */
@Command(
    name = "events",
    description = "List crashes, elections, splits, moves, jobs and changes of settings.",
    footer = {
      "",
      "The newest come first. Each node keeps its last 256 events of each kind, also over restarts.",
      "A crash appears once its node is back. The exit code is 1 also if a node does not answer.",
      "",
      "Examples:",
      "  tideline events",
      "  tideline events --kind crash,setting --since 24h",
      "  tideline events --node node-1 --output json",
    })
public final class EventsCommand implements Callable<Integer> {

  private static final int LIMIT_MAX = 1_000;

  private static final List<Column> COLUMNS =
      List.of(
          Column.time("TIME", "time_ms"),
          Column.text("KIND", "kind"),
          Column.text("NODE", "node_id"),
          Column.text("STORE", "store"),
          Column.text("WHAT", "text"));

  private final ToolContext context;

  @Spec private CommandSpec spec;
  @Mixin private ConnectionOptions connection;
  @Mixin private OutputOptions outputOptions;

  @Option(
      names = "--kind",
      paramLabel = "KIND",
      split = ",",
      description =
          "Only these kinds: crash, start, stop, election, job, setting, split, merge, move, store, erasure or cluster.")
  private List<ClusterEvent.Kind> kinds = new ArrayList<>();

  @Option(names = "--node", paramLabel = "NODE", description = "Only this node's own events.")
  private String nodeId = "";

  @Option(names = "--store", paramLabel = "STORE", description = "Only events about this store.")
  private String store = "";

  @Option(
      names = "--since",
      paramLabel = "DURATION",
      converter = ConnectionOptions.DurationConverter.class,
      description = "Only events that are at most so old.")
  private Duration maxAge = Duration.ZERO;

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "So many events at most (default: 50).")
  private int limit = 50;

  public EventsCommand(ToolContext context) {
    this.context = context;
  }

  @Override
  public Integer call() {
    if (limit < 1 || limit > LIMIT_MAX) {
      throw new ParameterException(
          spec.commandLine(), "--limit " + limit + " is outside 1.." + LIMIT_MAX);
    }
    ClusterEventQuery query =
        ClusterEventQuery.newest()
            .withKinds(kinds)
            .withNode(nodeId)
            .withStore(store)
            .withMaxAge(maxAge)
            .withLimit(limit);
    ClusterEvents found;
    try (TidelineClient client = connection.connect()) {
      found = client.admin().events(query);
    }
    Output output = outputOptions.output(context);
    output.list(COLUMNS, found.events().stream().map(EventsCommand::json), "No event matches.");
    if (found.hasMore()) {
      output.note("There are more; raise --limit, or filter.");
    }
    for (String node : found.silentNodeIds()) {
      output.warn("The events of " + node + " are missing: it does not answer.");
    }
    return ExitCode.okIf(found.silentNodeIds().isEmpty());
  }

  private static ObjectNode json(ClusterEvent event) {
    return Json.object()
        .put("time_ms", event.time().toEpochMilli())
        .put("kind", event.kind().name().toLowerCase(Locale.ROOT))
        .put("node_id", event.nodeId())
        .put("store", event.store())
        .put("text", event.text())
        .put("failure", event.isFailure());
  }
}
