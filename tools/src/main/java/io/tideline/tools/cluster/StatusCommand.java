package io.tideline.tools.cluster;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.ClusterHealth;
import io.tideline.client.ClusterPlan;
import io.tideline.client.ClusterVersions;
import io.tideline.client.NodeInfo;
import io.tideline.client.Operator;
import io.tideline.client.PartitionStatus;
import io.tideline.client.ReplicaListing;
import io.tideline.client.StoreInfo;
import io.tideline.client.TidelineClient;
import io.tideline.server.health.Diagnosis;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.data.ConnectionOptions;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tideline cluster status}. */
@Command(
    name = "status",
    description = "Show the whole cluster on one screen: nodes, partitions, what is being changed.",
    footer = {
      "",
      "FEW COPIES counts partitions of which fewer copies serve than their store asks for. 'cluster",
      "health' says what is wrong and what to do, 'top' shows the load. With --output json: one",
      "object. The exit code is 0 whatever the state. VERSION is the active cluster version, and",
      "SUPPORTS the newest one of each node's program.",
      "",
      "Examples:",
      "  tideline cluster status",
      "  watch tideline cluster status",
    })
public final class StatusCommand implements Callable<Integer> {

  private static final List<Column> SUMMARY =
      List.of(
          Column.text("CLUSTER", "state"),
          new Column(
              "NODES", false, row -> row.path("nodes_alive") + " of " + row.path("node_count")),
          Column.text("VERSION", "cluster_version"),
          Column.number("STORES", "stores"),
          Column.number("PARTITIONS", "partitions"),
          Column.number("NO LEADER", "without_leader"),
          Column.number("FEW COPIES", "short_of_copies"),
          Column.number("LOAD", "load"),
          new Column("BALANCE", false, row -> row.path("balance").asBoolean() ? "on" : "off"),
          Column.number("OPERATORS", "operator_count"),
          Column.number("BLOCKED", "blocked"));

  private static final List<Column> DROPPED =
      List.of(
          Column.number("DROPPED STORES", "dropped_stores"),
          Column.size("DROPPED BYTES", "dropped_bytes"));

  private static final List<Column> NODES =
      List.of(
          Column.text("NODE", "node"),
          Column.text("STATE", "state"),
          Column.text("SUPPORTS", "supported_cluster_version"),
          Column.number("LEADS", "leads"),
          Column.number("COPIES", "replica_count"),
          Column.number("LOAD", "load"),
          Column.size("TABLES", "table_bytes"),
          Column.size("DISK", "disk_bytes"),
          Column.size("FREE", "free_bytes"));

  private final ToolContext context;
  @Mixin private ConnectionOptions connection;
  @Mixin private OutputOptions outputOptions;

  public StatusCommand(ToolContext context) {
    this.context = context;
  }

  @Override
  public Integer call() {
    ObjectNode json;
    ClusterVersions versions;
    try (TidelineClient client = connection.connect()) {
      versions = client.admin().versions();
      json = look(client, versions);
    }
    Output output = outputOptions.output(context);
    output.record(SUMMARY, json);
    if (!output.isJson()) {
      if (json.path("dropped_stores").asInt() > 0) {
        output.gap();
        output.record(DROPPED, json);
      }
      output.gap();
      output.list(NODES, Json.objects(json, "nodes"), "");
      if (!json.path("operators").isEmpty()) {
        output.gap();
        output.list(OperatorCommands.COLUMNS, Json.objects(json, "operators"), "");
      }
      UpgradeCommands.nextStep(versions).ifPresent(output::note);
    }
    return ExitCode.OK;
  }

  private static ObjectNode look(TidelineClient client, ClusterVersions versions) {
    List<NodeInfo> nodes = client.admin().nodes();
    ReplicaListing listing = client.admin().replicas("");
    List<PartitionStatus> replicas = listing.replicas();
    List<PartitionView> partitions = PartitionView.of(listing);
    List<StoreInfo> all = client.stores().listWithDropped();
    List<StoreInfo> stores = all.stream().filter(store -> store.dropTime().isEmpty()).toList();
    List<Operator> operators = client.admin().operators();
    ClusterPlan plan = client.admin().plan();

    Map<String, Integer> copies =
        stores.stream().collect(Collectors.toMap(StoreInfo::name, s -> s.options().replicas()));
    ClusterHealth health = client.admin().health(Diagnosis.LAG_MAX_DEFAULT);
    ObjectNode json = Json.object();
    json.put("state", health.state().name())
        .put("node_count", nodes.size())
        .put("nodes_alive", nodes.stream().filter(NodeInfo::alive).count())
        .put("cluster_version", versions.active())
        .put("finalize_due", versions.isFinalizeDue())
        .put("stores", stores.size())
        .put("dropped_stores", all.size() - stores.size())
        .put("dropped_bytes", all.size() == stores.size() ? 0 : client.admin().droppedBytes())
        .put("partitions", partitions.stream().filter(StatusCommand::isOfStore).count())
        .put("without_leader", partitions.stream().filter(p -> p.leader().isEmpty()).count())
        .put(
            "short_of_copies",
            partitions.stream()
                .filter(p -> p.serving() < copies.getOrDefault(p.partition().store(), 0))
                .count())
        .put("load", replicas.stream().mapToLong(PartitionStatus::load).sum())
        .put("balance", plan.balance())
        .put("operator_count", operators.size())
        .put(
            "blocked",
            plan.moves().stream().filter(m -> m.state() == ClusterPlan.State.BLOCKED).count());
    Map<String, String> supported =
        versions.nodes().stream()
            .collect(
                Collectors.toMap(ClusterVersions.Node::nodeId, ClusterVersions.Node::supported));
    nodes.stream()
        .map(
            node ->
                NodeShare.of(replicas, node.nodeId())
                    .putInto(NodeCommands.json(node))
                    .put("supported_cluster_version", supported.getOrDefault(node.nodeId(), "")))
        .forEach(json.putArray("nodes")::add);
    operators.stream().map(OperatorCommands::json).forEach(json.putArray("operators")::add);
    return json;
  }

  private static boolean isOfStore(PartitionView view) {
    return view.partition().partitionId() != 0;
  }
}
