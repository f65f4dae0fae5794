package io.tideline.tools.cluster;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.ErrorCode;
import io.tideline.client.NodeReload;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.data.ConnectionOptions;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tideline config}. */
public final class ConfigCommands {
  private ConfigCommands() {}

  /** {@code tideline config}. */
  @Command(
      name = "config",
      description = "Apply changed settings to running nodes.",
      footer = {
        "",
        "Examples:",
        "  tideline config reload --dry-run",
        "  tideline config reload",
      })
  public static final class Group {}

  /** {@code tideline config reload}. */
  @Command(
      name = "reload",
      description = "Have nodes read their files again, and list what needs a restart.",
      footer = {
        "",
        "Each node reads its own configuration file, and its certificates. If one of the",
        "configurations is wrong, no node changes anything. The environment and --set of a node",
        "still override its file. The exit code is 1 also if a node does not answer.",
        "",
        "Examples:",
        "  tideline config reload --dry-run",
        "  tideline config reload",
        "  tideline config reload --node node-2",
      })
  public static final class Reload implements Callable<Integer> {
    private static final List<Column> COLUMNS =
        List.of(
            Column.text("NODE", "node_id"),
            Column.text("SETTING", "key"),
            Column.text("OLD", "old_value"),
            Column.text("NEW", "new_value"),
            Column.text("EFFECT", "effect"),
            Column.text("SOURCE", "source"));

    private final ToolContext context;
    @Mixin private ConnectionOptions connection;
    @Mixin private OutputOptions outputOptions;

    @Option(names = "--node", paramLabel = "ID", description = "Only this node (default: all).")
    private String nodeId = "";

    @Option(names = "--dry-run", description = "Only check, and tell what would change.")
    private boolean isDryRun;

    public Reload(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      List<NodeReload> nodes = reload();
      Output output = outputOptions.output(context);
      if (output.isJson()) {
        output.list(List.of(), nodes.stream().map(this::json), "");
      } else {
        output.list(COLUMNS, nodes.stream().flatMap(this::rows), "No setting has changed.");
      }
      for (NodeReload node : nodes) {
        if (node.error().isPresent()) {
          output.warn(node.nodeId() + " has not reloaded: " + node.error().get() + ".");
        } else if (node.file().isEmpty()) {
          output.note(node.nodeId() + " was started without a configuration file.");
        }
      }
      return ExitCode.okIf(nodes.stream().allMatch(node -> node.error().isEmpty()));
    }

    private List<NodeReload> reload() {
      try (TidelineClient client = connection.connect()) {
        return client.admin().reloadConfig(nodeId, isDryRun);
      } catch (TidelineException e) {
        if (e.code() != ErrorCode.CONDITION_FAILED) {
          throw e;
        }
        throw new ToolException(
            ExitCode.FAILED,
            String.valueOf(e.getMessage()),
            "Correct that, and run the command again.",
            e);
      }
    }

    private ObjectNode json(NodeReload node) {
      ObjectNode json =
          Json.object()
              .put("node_id", node.nodeId())
              .put("file", node.file())
              .put("dry_run", isDryRun);
      ArrayNode changes = json.putArray("changes");
      node.changes().forEach(change -> changes.add(json(change)));
      node.error().ifPresent(error -> json.put("error", error));
      return json;
    }

    private static ObjectNode json(NodeReload.Change change) {
      return Json.object()
          .put("key", change.key())
          .put("effect", change.effect().name())
          .put("old_value", change.oldValue())
          .put("new_value", change.newValue())
          .put("source", change.source());
    }

    private Stream<ObjectNode> rows(NodeReload node) {
      return node.changes().stream()
          .map(c -> json(c).put("node_id", node.nodeId()).put("effect", words(c.effect())));
    }

    private String words(NodeReload.Effect effect) {
      return isDryRun && effect == NodeReload.Effect.APPLIED
          ? "would apply"
          : effect.name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
  }
}
