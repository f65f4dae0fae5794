package io.tideline.tools.cluster;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tideline.proto.internal.v1.RecoverResponse;
import io.tideline.server.config.ConfigException;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.node.RecoveryClient;
import io.tideline.server.node.StartException;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.node.ServerCommand;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tideline cluster unsafe-recover}. */
@Command(
    name = "unsafe-recover",
    description = "Go on from the replicas that are left after most disks were lost for good.",
    footer = {
      "",
      "Start every node whose disk is intact, and run this on one of them, with its configuration.",
      "Without --yes it only shows what may be lost, and exits with code 2. With --yes, each group",
      "without a majority goes on from its most advanced copy, and the lost disks are fenced.",
      "ACKNOWLEDGED WRITES MAY BE LOST. It refuses while every group has a majority.",
      "If it is interrupted, repeat it. See docs/operating/recovery.md.",
      "",
      "Examples:",
      "  tideline cluster unsafe-recover --config conf/tideline.yaml --lost node-2,node-3",
      "  tideline cluster unsafe-recover --config conf/tideline.yaml --lost node-2,node-3 --yes",
      "  tideline cluster unsafe-recover --config conf/tideline.yaml --lost-zone east --yes",
    })
public final class UnsafeRecoverCommand implements Callable<Integer> {

  /** For the partitions to apply their logs. They go on without this command. */
  private static final long START_SECONDS = 120;

  private static final long POLL_MILLIS = 250;

  private final ToolContext context;
  @Mixin private OutputOptions outputOptions;

  @Option(
      names = "--lost",
      split = ",",
      paramLabel = "NODE",
      description = "Ids of the nodes whose disks are lost, with commas. All others must answer.")
  private List<String> lost = new ArrayList<>();

  @Option(
      names = "--lost-zone",
      split = ",",
      paramLabel = "ZONE",
      description = "A zone of which all nodes are lost. It goes to the end of the home list.")
  private List<String> lostZones = new ArrayList<>();

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description =
          "Configuration file of this machine's node (default: as for 'tideline server').")
  private @Nullable Path config;

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description = "A key of the configuration, as for 'tideline server'; repeat for more.")
  private List<String> settings = new ArrayList<>();

  @Option(names = "--yes", description = "Required to confirm.")
  private boolean yes;

  public UnsafeRecoverCommand(ToolContext context) {
    this.context = context;
  }

  @Override
  public Integer call() throws InterruptedException {
    NodeConfig node =
        ServerCommand.configuration(
            ServerCommand.configurationFile(config), context.environment(), null, settings);
    try (RecoveryClient client = new RecoveryClient(node)) {
      return recover(client, outputOptions.output(context));
    } catch (ConfigException | StartException wrong) {
      throw new ToolException(
          ExitCode.CONFIG,
          String.valueOf(wrong.getMessage()),
          "Run this on a surviving node, with its configuration and as its user.",
          wrong);
    }
  }

  private int recover(RecoveryClient client, Output output) throws InterruptedException {
    RecoveryReport report = new RecoveryReport(ask(client, yes));
    if (!report.isNeeded() && !report.plan().getRecoveredBefore()) {
      throw new ToolException(
          ExitCode.FAILED,
          "the catalog and every partition have a majority on %s; nothing was changed"
              .formatted(String.join(", ", report.plan().getSurvivorsList())),
          "Start a node that has lost its disk on an empty data directory: it copies its data.");
    }
    if (report.isNeeded() && !yes) {
      output.done(report.lines(), report.toJson("PLANNED"));
      throw new ToolException(
          ExitCode.USAGE,
          "an unsafe recovery needs --yes; nothing was changed",
          "If the lost disks can come back, wait for them instead.");
    }
    awaitLeaders(client);
    List<String> lines = new ArrayList<>(report.isNeeded() ? report.lines() : List.of());
    lines.add(report.isNeeded() ? "Recovered." : "Recovered before; nothing was changed.");
    if (report.plan().getLostNodesCount() > 0) {
      lines.add(
          "Start %s on empty disks: the stores then return to their replica counts."
              .formatted(String.join(", ", report.plan().getLostNodesList())));
    }
    output.done(lines, report.toJson(report.isNeeded() ? "RECOVERED" : "RECOVERED_BEFORE"));
    return ExitCode.OK;
  }

  private void awaitLeaders(RecoveryClient client) throws InterruptedException {
    long start = context.nanoClock().getAsLong();
    while (true) {
      RecoverResponse now = ask(client, false);
      if (now.getRecoveredBefore() && now.getStartingGroups() == 0) {
        return;
      }
      if (TimeUnit.NANOSECONDS.toSeconds(context.nanoClock().getAsLong() - start) > START_SECONDS) {
        throw new ToolException(
            ExitCode.FAILED,
            "the recovery is recorded, but %d groups have no leader after %d s"
                .formatted(now.getStartingGroups(), START_SECONDS),
            "See 'tideline cluster health' and the nodes' logs. This command may be repeated.");
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
  }

  private RecoverResponse ask(RecoveryClient client, boolean isConfirmed) {
    try {
      return client.recover(lost, lostZones, isConfirmed);
    } catch (StatusRuntimeException e) {
      Status status = e.getStatus();
      throw status.getCode() == Status.Code.FAILED_PRECONDITION
          ? new ToolException(
              ExitCode.FAILED,
              String.valueOf(status.getDescription()),
              "See \"Most disks lost\" in docs/operating/recovery.md.",
              e)
          : new ToolException(
              ExitCode.UNAVAILABLE,
              "the node at %s says %s: %s"
                  .formatted(client.address(), status.getCode(), status.getDescription()),
              "Start that node with this version; it need not serve. Then repeat this command.",
              e);
    }
  }
}
