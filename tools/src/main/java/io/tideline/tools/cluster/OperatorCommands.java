package io.tideline.tools.cluster;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.Operator;
import io.tideline.client.TidelineClient;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.data.ConnectionOptions;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code tideline operator}. */
public final class OperatorCommands {

  static final List<Column> COLUMNS =
      List.of(
          Column.text("OPERATOR", "id"),
          Column.text("STORE", "store"),
          Column.text("FROM", "from"),
          Column.text("TO", "to"),
          Column.time("SINCE", "begin_time_ms"),
          Column.text("STAGE", "stage"));

  private static final List<Column> DETAILS =
      List.of(
          Column.text("OPERATOR", "id"),
          Column.text("KIND", "kind"),
          Column.text("STORE", "store"),
          Column.text("PARTITION", "partition_id"),
          Column.text("FROM", "from"),
          Column.text("TO", "to"),
          Column.time("SINCE", "begin_time_ms"),
          Column.text("STAGE", "stage"),
          Column.text("CANCELLING", "cancel"));

  private OperatorCommands() {}

  static ObjectNode json(Operator operator) {
    ObjectNode json = Json.object().put("id", operator.id()).put("kind", operator.kind().name());
    if (operator.partitionId() != 0) {
      json.put("partition_id", operator.partitionId()).put("store", operator.store());
    }
    json.put("from", operator.fromNodeId()).put("to", operator.toNodeId());
    operator.beginTime().ifPresent(begun -> json.put("begin_time_ms", begun.toEpochMilli()));
    return json.put("stage", operator.stage())
        .put("cancellable", operator.cancellable())
        .put("cancel", operator.cancel());
  }

  private static Operator find(TidelineClient client, String id) {
    return client.admin().operators().stream()
        .filter(operator -> operator.id().equals(id))
        .findFirst()
        .orElseThrow(
            () ->
                new ToolException(
                    ExitCode.FAILED,
                    "There is no operator " + id + ": it is over, or never was.",
                    "`tideline operator list` shows those under way."));
  }

  /** The group itself. */
  @Command(
      name = "operator",
      description =
          "Look at what the cluster is changing: splits, merges, moves, nodes that leave.",
      footer = {
        "",
        "An operator continues even if its client or a node stops.",
        "",
        "Examples:",
        "  tideline operator list",
        "  tideline operator show move-7",
        "  tideline operator cancel move-7",
      })
  public static final class Group {}

  /** Lists them. */
  @Command(
      name = "list",
      description = "List the changes of partitions and nodes that are under way.",
      footer = {
        "",
        "What comes next, and what cannot be done, is shown by 'cluster plan'. With --output json: an",
        "object per operator.",
        "",
        "Examples:",
        "  tideline operator list",
      })
  public static final class ListOperators implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private ConnectionOptions connection;
    @Mixin private OutputOptions outputOptions;

    public ListOperators(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      try (TidelineClient client = connection.connect()) {
        outputOptions
            .output(context)
            .list(
                COLUMNS,
                client.admin().operators().stream().map(OperatorCommands::json),
                "Nothing is being changed.");
      }
      return ExitCode.OK;
    }
  }

  /** Shows one. */
  @Command(
      name = "show",
      description = "Show how far an operator is, and what cancelling it would undo.",
      footer = {"", "Examples:", "  tideline operator show move-7"})
  public static final class Show implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private ConnectionOptions connection;
    @Mixin private OutputOptions outputOptions;

    @Parameters(paramLabel = "OPERATOR", description = "Its id, as 'operator list' shows it.")
    private String id;

    public Show(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      try (TidelineClient client = connection.connect()) {
        outputOptions.output(context).record(DETAILS, json(find(client, id)));
      }
      return ExitCode.OK;
    }
  }

  /** Ends one. */
  @Command(
      name = "cancel",
      description = "End an operator and undo what it has done, as far as that is possible.",
      footer = {
        "",
        "'operator show' says what would be undone. Moves can be cancelled until the new copy has taken",
        "over, and nodes that are emptied can keep their copies. Splits and merges cannot.",
        "",
        "Examples:",
        "  tideline operator cancel move-7",
        "  tideline operator cancel drain-node-5",
      })
  public static final class Cancel implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private ConnectionOptions connection;
    @Mixin private OutputOptions outputOptions;

    @Parameters(paramLabel = "OPERATOR", description = "Its id, as 'operator list' shows it.")
    private String id;

    public Cancel(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      Output output = outputOptions.output(context);
      try (TidelineClient client = connection.connect()) {
        Operator operator = find(client, id);
        if (!operator.cancellable()) {
          throw new ToolException(
              ExitCode.FAILED,
              id + " " + operator.cancel() + ".",
              "It is now at: " + operator.stage() + ".");
        }
        client.admin().cancel(operator);
        output.done("Cancelled " + id + ": " + operator.cancel() + ".", json(operator));
      }
      return ExitCode.OK;
    }
  }
}
