package io.tideline.tools.cluster;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.DrainState;
import io.tideline.client.ErrorCode;
import io.tideline.client.NodeDisk;
import io.tideline.client.NodeInfo;
import io.tideline.client.NodeStatus;
import io.tideline.client.Operator;
import io.tideline.client.StorageType;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.Progress;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.data.ConnectionOptions;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code tideline node}. */
public final class NodeCommands {

  private static final List<Column> COLUMNS =
      List.of(
          Column.text("NODE", "node"),
          Column.text("STATE", "state"),
          Column.number("COPIES", "replica_count"),
          Column.text("ZONE", "zone"),
          Column.text("RACK", "rack"),
          Column.text("DISKS", "media"),
          Column.text("GRPC", "grpc_address"),
          Column.text("RAFT", "raft_address"),
          Column.text("HTTP", "http_address"));

  /** How often it is looked how far it is. */
  private static final long LOOK_MILLIS = 500;

  /** A node that is slow for a moment keeps no copy for good. */
  private static final int STUCK_LOOKS = 10;

  private NodeCommands() {}

  static ObjectNode json(NodeInfo node) {
    ObjectNode json =
        Json.object()
            .put("node", node.nodeId())
            .put("state", (node.alive() ? "up" : "down") + (node.drained() ? ", drained" : ""))
            .put("alive", node.alive())
            .put("drained", node.drained())
            .put("replica_count", node.replicaCount())
            .put("zone", node.zone())
            .put("rack", node.rack())
            .put("media", media(node))
            .put("grpc_address", node.grpcAddress())
            .put("raft_address", node.raftAddress())
            .put("http_address", node.httpAddress());
    return node.diskBytes() == 0
        ? json
        : json.put("disk_bytes", node.diskBytes()).put("free_bytes", node.freeBytes());
  }

  private static String media(NodeInfo node) {
    return node.disks().stream()
        .map(NodeDisk::medium)
        .distinct()
        .sorted()
        .map(NodeCommands::lower)
        .collect(Collectors.joining(" "));
  }

  private static String lower(StorageType medium) {
    return medium.name().toLowerCase(Locale.ROOT);
  }

  /** Empties a node; returns when it has no copies, or some that stay. */
  private static DrainState drain(ToolContext context, TidelineClient client, String nodeId)
      throws InterruptedException {
    DrainState state = client.admin().drainNode(nodeId);
    int first = state.replicasLeft();
    try (Progress progress = new Progress(context, "drain " + nodeId, "copies moved")) {
      int stuck = 0;
      while (state.replicasLeft() > 0 && stuck < STUCK_LOOKS) {
        int moved = Math.max(0, first - state.replicasLeft());
        progress.update(moved, (double) moved / Math.max(1, first));
        TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
        if (client.admin().nodes().stream()
            .anyMatch(node -> node.nodeId().equals(nodeId) && !node.drained())) {
          throw new ToolException(
              ExitCode.FAILED,
              nodeId + " was undrained meanwhile.",
              "Run the command again to begin again.");
        }
        state = client.admin().drainNode(nodeId);
        stuck = state.replicasLeft() > state.blocked().size() ? 0 : stuck + 1;
      }
    }
    return state;
  }

  /** The group itself. */
  @Command(
      name = "node",
      description = "Look at the nodes of a cluster, empty them, and take them out.",
      footer = {
        "",
        "A node joins a running cluster when it is started in an empty directory with",
        "`tideline server --join ADDRESS`, the gRPC address of any node.",
        "",
        "Examples:",
        "  tideline node list",
        "  tideline node show node-5",
        "  tideline node drain node-5",
        "  tideline node remove node-5"
      })
  public static final class Group {}

  /** Lists the nodes. */
  @Command(
      name = "list",
      description = "List the nodes of the cluster and whether they answer.",
      footer = {
        "",
        "The node asked by --endpoint asks the others, and waits a second at most. With --output json:",
        "an object per node.",
        "",
        "Examples:",
        "  tideline node list",
        "  tideline node list --endpoint 10.0.0.2:7420 --output json",
      })
  public static final class ListNodes implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private ConnectionOptions connection;
    @Mixin private OutputOptions outputOptions;

    public ListNodes(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      try (TidelineClient client = connection.connect()) {
        outputOptions
            .output(context)
            .list(COLUMNS, client.admin().nodes().stream().map(NodeCommands::json), "");
      }
      return ExitCode.OK;
    }
  }

  /** Shows one node. */
  @Command(
      name = "show",
      description = "Show a node: what it leads, how full it is, and what is wrong with it.",
      footer = {
        "",
        "LOAD is what it has to do for the partitions it leads, in small entries written a second. What",
        "only the node itself knows, such as its memory, is asked at its own address. With --output json:",
        "one object.",
        "",
        "Examples:",
        "  tideline node show node-2",
      })
  public static final class Show implements Callable<Integer> {

    /** Its own address may not be reachable from here. */
    private static final Duration ASK = Duration.ofSeconds(2);

    private static final List<Column> DETAILS =
        List.of(
            Column.text("NODE", "node"),
            Column.text("STATE", "state"),
            Column.number("COPIES", "replica_count"),
            Column.number("LEADS", "leads"),
            Column.number("LOAD", "load"),
            Column.size("TABLES", "table_bytes"),
            Column.size("LOG", "log_bytes"),
            Column.size("DISK", "disk_bytes"),
            Column.size("FREE", "free_bytes"),
            Column.size("HEAP", "heap_limit_bytes"),
            Column.text("VERSION", "version"),
            Column.time("STARTED", "start_time_ms"),
            Column.text("GRPC", "grpc_address"),
            Column.text("RAFT", "raft_address"),
            Column.text("HTTP", "http_address"));

    private static final List<Column> DISKS =
        List.of(
            Column.text("DISK", "medium"),
            Column.text("DIRECTORY", "directory"),
            Column.size("SIZE", "disk_bytes"),
            Column.size("FREE", "free_bytes"));

    private final ToolContext context;
    @Mixin private ConnectionOptions connection;
    @Mixin private OutputOptions outputOptions;

    @Parameters(paramLabel = "NODE", description = "Id of the node.")
    private String nodeId;

    public Show(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      Output output = outputOptions.output(context);
      ObjectNode json;
      List<Operator> operators;
      try (TidelineClient client = connection.connect()) {
        NodeInfo node =
            client.admin().nodes().stream()
                .filter(one -> one.nodeId().equals(nodeId))
                .findFirst()
                .orElseThrow(
                    () ->
                        new ToolException(
                            ExitCode.FAILED,
                            "There is no node " + nodeId + " in the cluster.",
                            "`tideline node list` shows those there are."));
        json = NodeShare.of(client.admin().replicas("").replicas(), nodeId).putInto(json(node));
        if (node.alive()) {
          askItself(node, json, output);
        }
        node.warnings().forEach(json.putArray("warnings")::add);
        node.disks().stream().map(Show::disk).forEach(json.putArray("disks")::add);
        operators =
            client.admin().operators().stream()
                .filter(one -> one.fromNodeId().equals(nodeId) || one.toNodeId().equals(nodeId))
                .toList();
        operators.stream().map(OperatorCommands::json).forEach(json.putArray("operators")::add);
        output.record(DETAILS, json);
        node.warnings().forEach(output::note);
      }
      if (!output.isJson() && json.path("disks").size() > 1) {
        output.gap();
        output.list(DISKS, Json.objects(json, "disks"), "");
      }
      if (!output.isJson() && !operators.isEmpty()) {
        output.gap();
        output.list(OperatorCommands.COLUMNS, Json.objects(json, "operators"), "");
      }
      return ExitCode.OK;
    }

    private static ObjectNode disk(NodeDisk disk) {
      return Json.object()
          .put("medium", lower(disk.medium()))
          .put("directory", disk.directory())
          .put("disk_bytes", disk.bytes())
          .put("free_bytes", disk.freeBytes());
    }

    private void askItself(NodeInfo node, ObjectNode json, Output output) {
      try (TidelineClient itself = connection.builder(node.grpcAddress()).deadline(ASK).build()) {
        NodeStatus status = itself.admin().nodeStatus();
        json.put("version", status.version())
            .put("start_time_ms", status.startTime().toEpochMilli())
            .put("heap_limit_bytes", status.heapLimitBytes())
            .put("log_bytes", status.logBytes());
      } catch (TidelineException unreachable) {
        output.note(
            node.nodeId()
                + " does not answer here on "
                + node.grpcAddress()
                + ", so its version and memory are not shown: "
                + unreachable.code());
      }
    }
  }

  /** Empties a node. */
  @Command(
      name = "drain",
      description = "Move all copies away from a node while it serves, and give it no new ones.",
      footer = {
        "",
        "Waits until the node has none; after Ctrl-C the nodes go on by themselves. The node stays a",
        "member, and keeps its vote on the catalog, which needs a majority of its voters (both, if",
        "there are two). To switch the node off for good, use 'tideline node remove'.",
        "",
        "Examples:",
        "  tideline node drain node-5",
        "  tideline node undrain node-5",
      })
  public static final class Drain implements Callable<Integer> {

    private final ToolContext context;
    @Mixin private ConnectionOptions connection;
    @Mixin private OutputOptions outputOptions;

    @Parameters(paramLabel = "NODE", description = "Id of the node.")
    private String nodeId;

    public Drain(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() throws InterruptedException {
      Output output = outputOptions.output(context);
      try (TidelineClient client = connection.connect()) {
        DrainState state = drain(context, client, nodeId);
        state.blocked().forEach(output::note);
        ObjectNode json =
            Json.object().put("node", nodeId).put("replicas_left", state.replicasLeft());
        state.blocked().forEach(json.putArray("blocked")::add);
        output.done(
            state.replicasLeft() == 0
                ? nodeId + " has no copies any more."
                : nodeId + " keeps " + state.replicasLeft() + " copies, for the reasons above.",
            json);
        return ExitCode.okIf(state.replicasLeft() == 0);
      }
    }
  }

  /** Lets a node have copies again. */
  @Command(
      name = "undrain",
      description = "Let a node that was drained have copies again.",
      footer = {
        "",
        "It gets its share of copies by itself, unless 'cluster balance off' was said.",
        "",
        "Examples:",
        "  tideline node undrain node-5",
      })
  public static final class Undrain implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private ConnectionOptions connection;
    @Mixin private OutputOptions outputOptions;

    @Parameters(paramLabel = "NODE", description = "Id of the node.")
    private String nodeId;

    public Undrain(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      try (TidelineClient client = connection.connect()) {
        DrainState state = client.admin().undrainNode(nodeId);
        outputOptions
            .output(context)
            .done(
                nodeId + " may have copies again.",
                Json.object().put("node", nodeId).put("replicas_left", state.replicasLeft()));
      }
      return ExitCode.OK;
    }
  }

  /** Takes a node out of the cluster. */
  @Command(
      name = "remove",
      description = "Empty a node and take it out of the cluster.",
      footer = {
        "",
        "Moves all copies away first, as 'node drain' does. The node then stops by itself: disable its",
        "service and delete its data directory. It may be down already: the others make its copies anew.",
        "",
        "Examples:",
        "  tideline node remove node-5",
      })
  public static final class Remove implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private ConnectionOptions connection;
    @Mixin private OutputOptions outputOptions;

    @Parameters(paramLabel = "NODE", description = "Id of the node.")
    private String nodeId;

    public Remove(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() throws InterruptedException {
      Output output = outputOptions.output(context);
      try (TidelineClient client = connection.connect()) {
        DrainState state = drain(context, client, nodeId);
        if (state.replicasLeft() > 0) {
          state.blocked().forEach(output::note);
          throw new ToolException(
              ExitCode.FAILED,
              nodeId + " stays in the cluster: it keeps " + state.replicasLeft() + " copies.",
              "See the reasons above, and run the command again; or let it have copies again with"
                  + " `tideline node undrain "
                  + nodeId
                  + "`.");
        }
        ObjectNode json = Json.object().put("node", nodeId);
        String removed =
            nodeId
                + " is no longer in the cluster. It stops by itself; disable its service, then delete its data directory and its tls.directory.";
        try {
          client.admin().removeNode(nodeId).forEach(json.putArray("nodes_left")::add);
        } catch (TidelineException failed) {
          if (failed.code() == ErrorCode.BACKUP_FAILED) {
            throw new ToolException(
                ExitCode.FAILED, String.valueOf(failed.getMessage()), removed, failed);
          }
          throw failed;
        }
        output.done(removed, json);
      }
      return ExitCode.OK;
    }
  }
}
