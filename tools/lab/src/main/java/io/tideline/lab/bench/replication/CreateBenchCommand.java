package io.tideline.lab.bench.replication;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.AppendItem;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.lab.bench.BenchCommand;
import io.tideline.lab.bench.JitOption;
import io.tideline.lab.bench.WorkDirectory;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.node.LocalCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tideline bench create}. */
@Command(
    name = "create",
    description = "Measure how long it takes to create a store and to write to it the first time.",
    footer = {
      "",
      "Starts server processes on this machine. As soon as they serve, it creates stores of one",
      "partition with a copy on each node, one after the other, and appends a message to each.",
      "",
      "Examples:",
      "  tideline bench create",
      "  tideline bench create --nodes 5 --stores 100 --output json",
    })
public final class CreateBenchCommand extends BenchCommand {

  /** Fewer than a cluster may have. */
  private static final int STORES_MAX = 1_000;

  private static final List<Column> COLUMNS =
      List.of(
          Column.number("Stores", "stores"),
          Column.number("Creating one, ms: the first", "create_first_ms"),
          Column.number("  p50", "create_p50_ms"),
          Column.number("  longest", "create_max_ms"),
          Column.number("Its first append, ms: p50", "first_append_p50_ms"),
          Column.number("  longest", "first_append_max_ms"));

  @Option(
      names = "--nodes",
      paramLabel = "1|3|5",
      defaultValue = "3",
      description = "Nodes, and copies of each store (default: ${DEFAULT-VALUE}).")
  private int nodes;

  @Option(
      names = "--stores",
      paramLabel = "N",
      defaultValue = "20",
      description = "Stores to create (default: ${DEFAULT-VALUE}).")
  private int stores;

  @Mixin private JitOption jit;

  public CreateBenchCommand(ToolContext context) {
    super(context);
  }

  @Override
  protected void checkOptions() {
    require(nodes == 1 || nodes == 3 || nodes == 5, "--nodes " + nodes + " is neither 1, 3 nor 5");
    requireInRange("--stores", stores, 1, STORES_MAX);
  }

  @Override
  protected int run(WorkDirectory where) throws IOException {
    LocalCluster cluster = where.cluster(nodes, List.of(), jit);
    tell("starting " + nodes + " nodes with --jit " + jit.name(nodes));
    var _ = cluster.startAll();
    try (TidelineClient client = cluster.connect(Duration.ofMinutes(1))) {
      var _ = client.stores().list(); // Connecting is not measured.
      output().record(COLUMNS, measure(client));
    }
    return ExitCode.OK;
  }

  private ObjectNode measure(TidelineClient client) {
    List<Double> creations = new ArrayList<>();
    List<Double> appends = new ArrayList<>();
    Message message = Message.builder().put("text", "hello").build();
    for (int i = 0; i < stores; i++) {
      String name = "store" + i;
      StoreSpec spec =
          StoreSpec.builder(name)
              .identifierField("user", IdentifierType.STRING)
              .replicas(nodes)
              .build();
      creations.add(millisOf(() -> client.stores().create(spec)));
      appends.add(
          millisOf(() -> client.append(AppendItem.of(TimelineKey.of(name, "ana"), message))));
    }
    ObjectNode json = Json.object();
    json.put("stores", stores);
    json.put("create_first_ms", Math.round(creations.getFirst()));
    new Distribution(creations).putInto(json, "create");
    new Distribution(appends).putInto(json, "first_append");
    json.put("nodes", nodes);
    json.put("jit", jit.name(nodes));
    return json;
  }

  private double millisOf(Runnable call) {
    long begun = context.nanoClock().getAsLong();
    call.run();
    return (context.nanoClock().getAsLong() - begun) / 1e6;
  }
}
