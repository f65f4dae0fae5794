package io.tideline.tools.cluster;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.ClusterHealth;
import io.tideline.client.ClusterPlan;
import io.tideline.client.ClusterVersions;
import io.tideline.client.HealthReport;
import io.tideline.client.Regions;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.proto.net.HostNames;
import io.tideline.server.health.Diagnosis;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.data.ConnectionOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code tideline cluster}. */
public final class ClusterCommands {

  private ClusterCommands() {}

  /** The group itself. */
  @Command(
      name = "cluster",
      description = "Look at a cluster as a whole, and at what it does by itself.",
      footer = {
        "",
        "Examples:",
        "  tideline cluster status",
        "  tideline cluster health",
        "  tideline cluster plan",
        "  tideline cluster balance off"
      })
  public static final class Group {}

  /** Says whether all is well. */
  @Command(
      name = "health",
      description = "Check the health of the cluster; report problems and what to do.",
      footer = {
        "",
        "HEALTHY: every node answers, every partition has a leader and followers that keep up.",
        "DEGRADED: a copy is missing, behind or damaged, or a node warns or refuses writes.",
        "UNAVAILABLE: some partition has no leader. Exit code 0 only for HEALTHY, else 1.",
        "The catalog, which lists the stores, is partition 0. It is checked and counted like the others.",
        "",
        "Examples:",
        "  tideline cluster health",
        "  tideline cluster health --lag 100000 --output json",
      })
  public static final class Health implements Callable<Integer> {

    private final ToolContext context;
    @Mixin private ConnectionOptions connection;
    @Mixin private OutputOptions outputOptions;

    @Option(
        names = "--lag",
        paramLabel = "ENTRIES",
        defaultValue = "" + Diagnosis.LAG_MAX_DEFAULT,
        description = "Log entries a follower may be behind (default: ${DEFAULT-VALUE}).")
    private long lagMax;

    public Health(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      Output output = outputOptions.output(context);
      HealthReport answer;
      RecentCrashes crashes;
      try (TidelineClient client = connection.connect()) {
        answer = client.admin().healthReport(lagMax);
        crashes = RecentCrashes.ask(client.admin(), output);
      } catch (TidelineException refused) {
        if (!LostMajority.isAwaited(refused)) {
          throw refused;
        }
        throw new ToolException(
            ExitCode.UNAVAILABLE,
            String.valueOf(refused.getMessage()),
            "Start the nodes that are down. " + LostMajority.ADVICE + ".",
            refused);
      }
      report(output, answer, crashes);
      return ExitCode.okIf(answer.health().state() == ClusterHealth.State.HEALTHY);
    }

    /** Whether other machines can reach an address. */
    static boolean isOnNetwork(String grpcAddress) {
      return !HostNames.isLoopback(grpcAddress);
    }

    /** Adds what does not change the state. */
    private static void addNotes(HealthReport report, List<String> lines, ObjectNode json) {
      Regions regions = report.regions();
      if (!regions.losses().isEmpty() || !regions.home().isEmpty()) {
        HomeCommand.describe(regions.home(), report, lines, json);
      }
      if (!report.storesNotInBackup().isEmpty()) {
        report.storesNotInBackup().forEach(json.putArray("stores_not_in_backup")::add);
        lines.add(
            "Not in the last backup: "
                + String.join(", ", report.storesNotInBackup())
                + ". 'tideline backup create' makes a new one.");
      }
      if (!report.storesLoading().isEmpty()) {
        report.storesLoading().forEach(json.putArray("stores_loading")::add);
        lines.add(
            "Incomplete, and closed to writes: "
                + String.join(", ", report.storesLoading())
                + ". If their load or copy was interrupted, repeat it.");
      }
    }

    private void report(Output output, HealthReport answer, RecentCrashes crashes) {
      ClusterHealth health = answer.health();
      ClusterHealth.State state = health.state();
      List<ClusterHealth.Node> nodes = health.nodes();
      List<ClusterHealth.Problem> problems = health.problems();
      ClusterVersions versions = health.versions();
      int partitions = health.partitionCount();
      long alive = nodes.stream().filter(ClusterHealth.Node::alive).count();
      ObjectNode json = Json.object();
      json.put("state", state.name());
      json.put("nodes", nodes.size());
      json.put("nodes_alive", alive);
      json.put("partitions", partitions);
      ArrayNode list = json.putArray("problems");
      problems.forEach(
          problem -> list.addObject().put("what", problem.what()).put("advice", problem.advice()));
      StringBuilder text =
          new StringBuilder(state.name())
              .append(": ")
              .append(alive)
              .append(" of ")
              .append(nodes.size())
              .append(" nodes answer, ")
              .append(partitions)
              .append(partitions == 1 ? " partition" : " partitions")
              .append(", counting the catalog.");
      List<String> lines = new ArrayList<>(List.of(text.toString()));
      for (ClusterHealth.Problem problem : problems) {
        lines.add("- " + problem.what());
        lines.add("  " + problem.advice());
      }
      addNotes(answer, lines, json);
      crashes.addTo(lines, json);
      json.put("finalize_due", versions.isFinalizeDue());
      UpgradeCommands.nextStep(versions).ifPresent(lines::add);
      if (connection.isPlainText()
          && nodes.stream().anyMatch(node -> isOnNetwork(node.grpcAddress()))) {
        json.put("open_to_network", true);
        lines.add(
            "OPEN: whoever reaches the nodes may do everything; see docs/operating/security.md.");
      }
      output.done(lines, json);
    }
  }

  /** Shows what the cluster does by itself. */
  @Command(
      name = "plan",
      description = "Show which copies of partitions move, or should, and why.",
      footer = {
        "",
        "MOVING: under way. NEXT: begins when there is room. BLOCKED: due, but it cannot be done.",
        "FROM is empty for a copy more, TO for a copy less. They are the same for a move between",
        "the disks of one node. With --output json: an object per move.",
        "Below the table: why nothing else moves, if nodes are unevenly loaded.",
        "",
        "Examples:",
        "  tideline cluster plan",
      })
  public static final class Plan implements Callable<Integer> {

    private static final List<Column> COLUMNS =
        List.of(
            Column.text("STATE", "state"),
            Column.text("PARTITION", "partition_id"),
            Column.text("FROM", "from"),
            Column.text("TO", "to"),
            Column.text("WHY", "reason"));

    private final ToolContext context;
    @Mixin private ConnectionOptions connection;
    @Mixin private OutputOptions outputOptions;

    public Plan(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      ClusterPlan plan;
      try (TidelineClient client = connection.connect()) {
        plan = client.admin().plan();
      }
      Output output = outputOptions.output(context);
      if (!plan.balance()) {
        String until =
            plan.balanceOffUntil()
                .map(end -> " until " + Humans.time(end.toEpochMilli()))
                .orElse("");
        output.note(
            "Copies are not evened out" + until + "; 'tideline cluster balance on' changes that.");
      }
      output.list(
          COLUMNS,
          plan.moves().stream().map(Plan::json),
          plan.notes().isEmpty() ? "All copies are where they should be." : "No copy moves now.");
      plan.notes().forEach(output::note);
      return ExitCode.OK;
    }

    private static ObjectNode json(ClusterPlan.Move move) {
      return Json.object()
          .put("state", move.state().name())
          .put("partition_id", move.partitionId() == 0 ? "" : Long.toString(move.partitionId()))
          .put("from", move.from())
          .put("to", move.to())
          .put("reason", move.reason());
    }
  }

  /** Has the cluster spread copies by itself, or not. */
  @Command(
      name = "balance",
      description = "Say whether copies and leaders spread over the nodes by themselves.",
      footer = {
        "",
        "Off, hot partitions are not split either. Copies still leave nodes that are drained or",
        "silent. It holds until it is changed, or for the time that --for gives.",
        "",
        "Examples:",
        "  tideline cluster balance off",
        "  tideline cluster balance off --for 2h",
        "  tideline cluster balance on",
      })
  public static final class Balance implements Callable<Integer> {

    /** What it may be. */
    enum Switch {
      on,
      off
    }

    private final ToolContext context;
    @Mixin private ConnectionOptions connection;
    @Mixin private OutputOptions outputOptions;

    @Parameters(paramLabel = "on|off", description = "Whether they do.")
    private Switch state;

    @Option(
        names = "--for",
        paramLabel = "DURATION",
        converter = ConnectionOptions.DurationConverter.class,
        description = "With off: switch it on again after this time, for example 2h.")
    private @Nullable Duration pause;

    @Spec private CommandSpec spec;

    public Balance(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      boolean on = state == Switch.on;
      if (pause != null && (on || pause.toMillis() <= 0)) {
        throw new ParameterException(
            spec.commandLine(), "--for goes only with off, and needs a time above 0.");
      }
      ObjectNode json = Json.object().put("balance", on);
      String text =
          on
              ? "Copies and leaders spread over the nodes by themselves"
              : "Copies and leaders stay where they are";
      try (TidelineClient client = connection.connect()) {
        if (pause == null) {
          client.admin().setBalance(on);
        } else {
          client.admin().pauseBalance(pause);
          json.put("off_for_ms", pause.toMillis());
          text += " for " + Humans.duration(pause);
        }
      }
      outputOptions.output(context).done(text + ".", json);
      return ExitCode.OK;
    }
  }
}
