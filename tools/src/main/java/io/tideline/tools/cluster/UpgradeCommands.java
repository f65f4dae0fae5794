package io.tideline.tools.cluster;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.ClusterHealth;
import io.tideline.client.ClusterVersions;
import io.tideline.client.NodeInfo;
import io.tideline.client.PartitionInfo;
import io.tideline.client.TidelineClient;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.data.ConnectionOptions;
import java.lang.module.ModuleDescriptor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands of a rolling upgrade. */
public final class UpgradeCommands {

  private UpgradeCommands() {}

  /** What is left to do of an upgrade, for people; empty if none is under way. */
  static Optional<String> nextStep(ClusterVersions versions) {
    if (versions.isFinalizeDue()) {
      return Optional.of(
          "UPGRADE: all nodes are upgraded, but cluster version %s is still active; run 'tideline cluster finalize'."
              .formatted(versions.active()));
    }
    return versions.isUpgrading()
        ? Optional.of("UPGRADE: waiting for " + waitedFor(versions) + ".")
        : Optional.empty();
  }

  private static String waitedFor(ClusterVersions versions) {
    String newest =
        versions.nodes().stream()
            .map(ClusterVersions.Node::supported)
            .filter(supported -> !supported.isEmpty())
            .max(Comparator.comparing(ModuleDescriptor.Version::parse))
            .orElseThrow();
    return versions.nodes().stream()
        .filter(node -> !node.supported().equals(newest))
        .map(
            node ->
                node.nodeId()
                    + (node.supported().isEmpty()
                        ? " (does not answer)"
                        : " (supports " + node.supported() + ")"))
        .collect(Collectors.joining(", "));
  }

  /** {@code tideline cluster finalize}. */
  @Command(
      name = "finalize",
      description = "End a rolling upgrade: switch on the features and formats of the new version.",
      footer = {
        "",
        "Every node must answer and run the new version. Afterwards no node can go back to the",
        "previous one. It may be repeated. A single node and a new cluster do this by themselves.",
        "",
        "Examples:",
        "  tideline cluster finalize",
      })
  public static final class Finalize implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private ConnectionOptions connection;
    @Mixin private OutputOptions outputOptions;

    public Finalize(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      try (TidelineClient client = connection.connect()) {
        String active = client.admin().finalizeUpgrade();
        outputOptions
            .output(context)
            .done(
                "Cluster version " + active + " is active.",
                Json.object().put("cluster_version", active));
      }
      return ExitCode.OK;
    }
  }

  /** {@code tideline node upgrade-check}. */
  @Command(
      name = "upgrade-check",
      description = "Check that a node can be stopped now, for an upgrade or a restart.",
      footer = {
        "",
        "Exit code 0 if the other nodes answer and take writes, and all copies of partitions are",
        "there, whole and up to date; else 1. Stores with fewer than three copies pause while a",
        "node of theirs is stopped. They are named, but waiting does not help, so they do not count.",
        "",
        "Examples:",
        "  tideline node upgrade-check node-2",
        "  tideline node upgrade-check node-3 --wait 5m",
      })
  public static final class Check implements Callable<Integer> {

    private static final long LOOK_MILLIS = 500;

    /** With fewer voters, one is needed for a majority. */
    private static final int VOTERS_MIN = 3;

    /** Only this cluster version is upgraded while it serves. */
    private static final ModuleDescriptor.Version ROLLS_FROM =
        ModuleDescriptor.Version.parse("0.7");

    private final ToolContext context;
    @Mixin private ConnectionOptions connection;
    @Mixin private OutputOptions outputOptions;

    @Parameters(paramLabel = "NODE", description = "Id of the node.")
    private String nodeId;

    @Option(
        names = "--lag",
        paramLabel = "ENTRIES",
        defaultValue = "1000",
        description = "Log entries a follower may be behind (default: ${DEFAULT-VALUE}).")
    private long lagMax;

    @Option(
        names = "--wait",
        paramLabel = "DURATION",
        converter = ConnectionOptions.DurationConverter.class,
        description = "Check again until it can be stopped, for at most this time.")
    private Duration wait = Duration.ZERO;

    /**
     * @param pausing the stores that need the node for a majority
     */
    private record Found(List<ClusterHealth.Problem> problems, List<String> pausing) {}

    public Check(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() throws InterruptedException {
      try (TidelineClient client = connection.connect()) {
        long begun = context.nanoClock().getAsLong();
        Found found = look(client);
        while (!found.problems().isEmpty()
            && Duration.ofNanos(context.nanoClock().getAsLong() - begun).compareTo(wait) < 0) {
          TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
          found = look(client);
        }
        report(found, client.admin().versions());
        return ExitCode.okIf(found.problems().isEmpty());
      }
    }

    private Found look(TidelineClient client) {
      List<NodeInfo> nodes = client.admin().nodes();
      if (nodes.stream().noneMatch(node -> node.nodeId().equals(nodeId))) {
        throw new ToolException(
            ExitCode.FAILED,
            "There is no node " + nodeId + " in the cluster.",
            "`tideline node list` shows those there are.");
      }
      List<PartitionView> partitions = PartitionView.of(client.admin().replicas(""));
      List<ClusterHealth.Problem> problems =
          new ArrayList<>(new Findings(nodes, partitions).againstStopping(nodeId, lagMax));
      String told = client.admin().versions().active();
      String active = told.isEmpty() ? "0.2" : told; // Release 0.2.0 names no version.
      if (ModuleDescriptor.Version.parse(active).compareTo(ROLLS_FROM) < 0) {
        problems.add(
            new ClusterHealth.Problem(
                "cluster version %s is below %s".formatted(active, ROLLS_FROM),
                "Upgrade it with a full stop, as docs/operating/upgrades.md says."));
      }
      return new Found(
          problems,
          partitions.stream()
              .map(PartitionView::partition)
              .filter(this::needsNode)
              .map(one -> one.partitionId() == 0 ? "the catalog" : "store " + one.store())
              .distinct()
              .toList());
    }

    private boolean needsNode(PartitionInfo partition) {
      List<String> voters =
          partition.replicas().stream()
              .filter(copy -> !copy.learner())
              .map(PartitionInfo.Replica::nodeId)
              .toList();
      return voters.size() < VOTERS_MIN && voters.contains(nodeId);
    }

    private void report(Found found, ClusterVersions versions) {
      boolean isSafe = found.problems().isEmpty();
      ObjectNode json = Json.object().put("node", nodeId).put("can_stop", isSafe);
      List<String> lines = new ArrayList<>();
      lines.add(nodeId + (isSafe ? " can be stopped." : " should not be stopped now:"));
      ArrayNode problems = json.putArray("problems");
      for (ClusterHealth.Problem problem : found.problems()) {
        problems.addObject().put("what", problem.what()).put("advice", problem.advice());
        lines.add("- " + problem.what());
        lines.add("  " + problem.advice());
      }
      found.pausing().forEach(json.putArray("pausing")::add);
      if (!found.pausing().isEmpty()) {
        lines.add("Unavailable while it is stopped: " + String.join(", ", found.pausing()) + ".");
      }
      nextStep(versions).ifPresent(lines::add);
      outputOptions.output(context).done(lines, json);
    }
  }
}
