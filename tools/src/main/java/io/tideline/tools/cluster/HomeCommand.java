package io.tideline.tools.cluster;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.HealthReport;
import io.tideline.client.Regions;
import io.tideline.client.TidelineClient;
import io.tideline.server.health.Diagnosis;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.data.ConnectionOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code tideline cluster home}. */
@Command(
    name = "home",
    description = "Show or set the zones in which leaders and spare replicas live.",
    footer = {
      "",
      "Leaders live in the first listed zone that answers. Another order moves them, and loses nothing.",
      "Without zones it shows the list, and what the loss of each zone would cost.",
      "See docs/operating/regions.md.",
      "",
      "Examples:",
      "  tideline cluster home east,west",
      "  tideline cluster home",
      "  tideline cluster home --none",
    })
public final class HomeCommand implements Callable<Integer> {

  private final ToolContext context;
  @Mixin private ConnectionOptions connection;
  @Mixin private OutputOptions outputOptions;

  @Parameters(
      arity = "0..*",
      split = ",",
      paramLabel = "ZONE",
      description = "Values of node.zone, the preferred one first.")
  private List<String> zones = new ArrayList<>();

  @Option(names = "--none", description = "Have no home: all zones are alike.")
  private boolean none;

  @Spec private CommandSpec spec;

  public HomeCommand(ToolContext context) {
    this.context = context;
  }

  @Override
  public Integer call() {
    if (none && !zones.isEmpty()) {
      throw new ParameterException(spec.commandLine(), "Give either zones or --none.");
    }
    HealthReport report;
    List<String> home;
    try (TidelineClient client = connection.connect()) {
      List<String> wanted = zones.stream().map(String::strip).toList();
      boolean isChanged = none || !wanted.isEmpty();
      if (isChanged) {
        client.admin().setHome(wanted);
      }
      report = client.admin().healthReport(Diagnosis.LAG_MAX_DEFAULT);
      home = isChanged ? wanted : report.regions().home();
    }
    List<String> lines = new ArrayList<>();
    ObjectNode json = Json.object();
    if (home.isEmpty()) {
      lines.add("The cluster has no home.");
    }
    describe(home, report, lines, json);
    outputOptions.output(context).done(lines, json);
    return ExitCode.OK;
  }

  static void describe(
      List<String> home, HealthReport report, List<String> lines, ObjectNode json) {
    home.forEach(json.putArray("home")::add);
    if (!home.isEmpty()) {
      lines.add("Home: " + String.join(", then ", home) + ".");
    }
    ArrayNode losses = json.putArray("zone_losses");
    for (Regions.Loss loss : report.regions().losses()) {
      int paused = report.partitionsPausedByLossOf(loss.zone());
      List<String> unready = report.unreadyNodesBeside(loss.zone());
      lines.add(
          "The loss of %s would cost %s.%s"
              .formatted(
                  loss.zone(),
                  cost(loss, paused),
                  unready.isEmpty() ? "" : " Down or behind: " + String.join(", ", unready) + "."));
      ObjectNode described =
          losses
              .addObject()
              .put("zone", loss.zone())
              .put("recovered_partitions", loss.recoveredPartitions())
              .put("lost_writes_ms", loss.lostWrites().map(Duration::toMillis).orElse(null))
              .put("lost_partitions", loss.lostPartitions())
              .put("paused_partitions", paused);
      unready.forEach(described.putArray("unready_nodes")::add);
    }
  }

  private static String cost(Regions.Loss loss, int paused) {
    List<String> costs = new ArrayList<>();
    if (loss.lostPartitions() > 0) {
      costs.add("ALL DATA of " + partitions(loss.lostPartitions()));
    }
    if (loss.recoveredPartitions() > 0) {
      String writes =
          loss.lostWrites()
              .map(
                  time ->
                      "the writes of about "
                          + Math.max(1, Math.ceilDiv(time.toMillis(), 1_000))
                          + " s")
              .orElse("all writes that no other zone has received");
      costs.add("a recovery of " + partitions(loss.recoveredPartitions()) + ", with " + writes);
    }
    if (paused > 0) {
      costs.add("a pause of " + partitions(paused) + " until a majority has caught up");
    }
    return costs.isEmpty() ? "nothing" : String.join(", and ", costs);
  }

  private static String partitions(int count) {
    return count + (count == 1 ? " partition" : " partitions");
  }
}
