package io.tideline.tools.changes;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.ConsumerStatus;
import io.tideline.client.TidelineClient;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.data.ConnectionOptions;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code tideline consumer}. */
public final class ConsumerCommands {

  private ConsumerCommands() {}

  /** The group. */
  @Command(
      name = "consumer",
      description = "List, unblock, move and delete the named consumers of a store's changes.",
      synopsisSubcommandLabel = "COMMAND",
      footer = {
        "",
        "Examples:",
        "  tideline consumer list conversations",
        "  tideline consumer delete conversations push",
      })
  public static final class Group {}

  /** Lists the consumers of a store. */
  @Command(
      name = "list",
      description = "Show a store's consumers, and how far they are behind.",
      footer = {"", "Examples:", "  tideline consumer list conversations"})
  public static final class ListConsumers implements Callable<Integer> {
    private static final List<Column> COLUMNS =
        List.of(
            Column.text("CONSUMER", "name"),
            Column.number("WORKERS", "workers"),
            Column.number("SHARES", "shares"),
            Column.number("LAG MS", "lag_ms"),
            Column.id("SLOWEST PARTITION", "slowest_partition_id"),
            new Column(
                "IN SNAPSHOT", false, row -> row.path("in_snapshot").asBoolean() ? "yes" : "no"),
            new Column("EXPIRED", false, row -> row.path("expired").asBoolean() ? "yes" : "no"),
            Column.text("OWNER", "owner"),
            new Column("FAILS ON", false, ListConsumers::firstFailure));

    private final ToolContext context;

    @Mixin private ConnectionOptions connection;
    @Mixin private OutputOptions outputOptions;

    @Parameters(index = "0", paramLabel = "STORE", description = "Name of the store.")
    private String store;

    public ListConsumers(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      try (TidelineClient client = connection.connect()) {
        List<ConsumerStatus> consumers = client.changes(store).consumers();
        outputOptions
            .output(context)
            .list(
                COLUMNS,
                consumers.stream().map(ListConsumers::json),
                "Store " + store + " has no consumers.");
      }
      return ExitCode.OK;
    }

    private static String firstFailure(JsonNode row) {
      JsonNode failure = row.path("failures").path(0);
      int others = failure.path("events").asInt() - 1;
      return failure.isMissingNode()
          ? ""
          : failure.path("event").asText()
              + (others > 0 ? " or one of the next " + others : "")
              + ": "
              + failure.path("error").asText();
    }

    private static ObjectNode json(ConsumerStatus consumer) {
      ArrayNode failures = Json.object().arrayNode();
      for (ConsumerStatus.FailedPage page : consumer.failures()) {
        failures
            .addObject()
            .put("event", ConsumerChanges.describe(page.firstEvent()))
            .put("events", page.events())
            .put("error", page.error())
            .put("since_ms", page.since().toEpochMilli());
      }
      return Json.object()
          .put("name", consumer.name())
          .put("workers", consumer.workers())
          .put("shares", consumer.shares())
          .put("lag_ms", consumer.lag().toMillis())
          .put("slowest_partition_id", consumer.slowestPartitionId())
          .put("in_snapshot", consumer.isInSnapshot())
          .put("expired", consumer.isExpired())
          .put("owner", consumer.owner())
          .put("busy_ms", consumer.busy().toMillis())
          .set("failures", failures);
    }
  }

  /** Deletes a consumer. */
  @Command(
      name = "delete",
      description = "Forget a consumer and its positions. Stop its workers first.",
      footer = {"", "Examples:", "  tideline consumer delete conversations push"})
  public static final class Delete implements Callable<Integer> {
    private final ToolContext context;

    @Mixin private ConnectionOptions connection;
    @Mixin private OutputOptions outputOptions;

    @Parameters(index = "0", paramLabel = "STORE", description = "Name of the store.")
    private String store;

    @Parameters(index = "1", paramLabel = "NAME", description = "Name of the consumer.")
    private String name;

    public Delete(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      try (TidelineClient client = connection.connect()) {
        boolean existed = client.changes(store).deleteConsumer(name);
        outputOptions
            .output(context)
            .done(
                (existed ? "Deleted consumer " : "There is no consumer ") + name + ".",
                Json.object().put("name", name).put("existed", existed));
      }
      return ExitCode.OK;
    }
  }
}
