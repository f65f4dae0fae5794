package io.tideline.tools.access;

import io.tideline.client.AccessClient;
import io.tideline.client.access.AccessReport;
import io.tideline.client.access.Issuer;
import io.tideline.client.access.Offence;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.data.ConnectionOptions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tideline access}. */
public final class AccessCommands {
  private static final List<Column> CALLER =
      List.of(
          Column.text("CALLER", "name"),
          Column.text("GRANTS", "grants_text"),
          Column.text("MODE", "mode"));

  private static final List<Column> OFFENCES =
      List.of(
          Column.text("CALLER", "caller"),
          Column.text("FROM", "address"),
          Column.text("LACKS", "lacks"),
          Column.text("STORE", "store"),
          Column.text("NODE", "node"),
          Column.number("CALLS", "count"),
          Column.time("LAST", "last_time_ms"));

  private AccessCommands() {}

  private static List<Offence> recent(AccessReport report, Duration since, ToolContext context) {
    Instant from = context.wallClock().instant().minus(since);
    return report.offences().stream().filter(one -> one.lastTime().isAfter(from)).toList();
  }

  /** Their calls are no offences, so nothing else would show those that a stranger has made. */
  private static void noteWhoHasAccess(AccessClient access, Output output) {
    int accounts = access.accounts().size();
    List<String> issuers = access.issuers().stream().map(Issuer::name).toList();
    if (accounts > 0 || !issuers.isEmpty()) {
      output.note(
          "Accounts: %d. Issuers: %s. If the cluster was open, anybody could make or change them:"
                  .formatted(accounts, issuers.isEmpty() ? "none" : String.join(", ", issuers))
              + " see 'tideline account list', 'tideline token list' and 'tideline issuer list'.");
    }
  }

  private static void set(AccessClient access, boolean enforce, Output output) {
    List<String> silent = access.enforce(enforce);
    output.done(
        enforce
            ? "Rights are enforced. To keep it so whatever the catalog says, set security.mode: enforce."
            : "Rights are only observed, where security.mode is observe.",
        Json.object().put("mode", enforce ? "enforce" : "observe"));
    AccessJson.warnOfSilent(output, silent);
  }

  /** The group itself. */
  @Command(
      name = "access",
      description = "See who you are, and close a cluster without locking applications out.",
      footer = {
        "",
        "Nodes with security.mode: observe serve everybody and note whom they would refuse.",
        "",
        "Examples:",
        "  tideline access whoami",
        "  tideline access check",
        "  tideline access enforce",
      })
  public static final class Group {}

  /** Tells who calls. */
  @Command(
      name = "whoami",
      description = "Show who the cluster takes you for, and your permissions.",
      footer = {
        "",
        "Examples:",
        "  tideline access whoami",
      })
  public static final class WhoAmI implements Callable<Integer> {
    private final ToolContext context;

    @Mixin private ClusterCall cluster;

    public WhoAmI(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      return cluster.run(
          context, (access, output) -> output.record(CALLER, AccessJson.of(access.caller())));
    }
  }

  /** Lists offences. */
  @Command(
      name = "check",
      description = "List the callers that would be refused if permissions were enforced.",
      footer = {
        "",
        "Each node counts since its start. The exit code is 1 if there are any, if a node does not answer,",
        "or while a node is still open. With --output json: an object per line of the table.",
        "",
        "Examples:",
        "  tideline access check",
        "  tideline access check --since 7d",
      })
  public static final class Check implements Callable<Integer> {
    private final ToolContext context;

    @Option(
        names = "--since",
        paramLabel = "DURATION",
        defaultValue = "1h",
        converter = ConnectionOptions.DurationConverter.class,
        description = "Only callers of that recent time count (default: ${DEFAULT-VALUE}).")
    private Duration since;

    @Mixin private ClusterCall cluster;

    public Check(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      return cluster.judge(
          context,
          (access, output) -> {
            AccessReport report = access.check();
            List<Offence> offences = recent(report, since, context);
            output.list(
                OFFENCES,
                offences.stream().map(AccessJson::of),
                "No call of the last "
                    + Humans.duration(since)
                    + " was served only because a node observes.");
            output.note(
                "Modes: "
                    + report.modes().entrySet().stream()
                        .map(node -> node.getKey() + " " + GrantText.word(node.getValue()))
                        .collect(Collectors.joining(", "))
                    + ".");
            if (report.silentNodeIds().isEmpty()) {
              // Only then: this needs a majority, and the report does not.
              noteWhoHasAccess(access, output);
            } else {
              output.warn("No answer from " + String.join(", ", report.silentNodeIds()) + ".");
            }
            if (!report.plainNodeIds().isEmpty()) {
              output.warn(
                  "Plain text between nodes is still taken by "
                      + String.join(", ", report.plainNodeIds())
                      + ". Restart each open node with certificates and security.mode: observe.");
            }
            return ExitCode.okIf(
                offences.isEmpty()
                    && report.silentNodeIds().isEmpty()
                    && report.plainNodeIds().isEmpty());
          });
    }
  }

  /** Closes the cluster. */
  @Command(
      name = "enforce",
      description =
          "Have all nodes that observe refuse callers without credentials or permissions.",
      footer = {
        "",
        "Does nothing while 'access check' lists callers, unless --force is given. 'access observe' undoes it.",
        "Not even --force helps while a node is still open.",
        "",
        "Examples:",
        "  tideline access enforce",
        "  tideline access enforce --since 5m",
      })
  public static final class Enforce implements Callable<Integer> {
    private final ToolContext context;

    @Option(
        names = "--since",
        paramLabel = "DURATION",
        defaultValue = "1h",
        converter = ConnectionOptions.DurationConverter.class,
        description = "Only callers of that recent time count (default: ${DEFAULT-VALUE}).")
    private Duration since;

    @Option(names = "--force", description = "Also if callers will be locked out.")
    private boolean force;

    @Mixin private ClusterCall cluster;

    public Enforce(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      return cluster.run(
          context,
          (access, output) -> {
            if (!force) {
              requireNobodyLockedOut(access.check());
            }
            noteWhoHasAccess(access, output);
            set(access, true, output);
          });
    }

    private void requireNobodyLockedOut(AccessReport report) {
      if (!recent(report, since, context).isEmpty()) {
        throw new ToolException(
            ExitCode.FAILED,
            "callers of the last "
                + Humans.duration(since)
                + " would be locked out; nothing was done",
            "'tideline access check' lists them. If they have their permissions by now and have opened their tails anew, give a shorter --since; or give --force.");
      }
      if (!report.silentNodeIds().isEmpty()) {
        throw new ToolException(
            ExitCode.FAILED,
            "no answer from "
                + String.join(", ", report.silentNodeIds())
                + ", whose callers may be locked out; nothing was done",
            "Try again when all nodes run, or give --force.");
      }
    }
  }

  /** Opens it again. */
  @Command(
      name = "observe",
      description = "Undo 'access enforce': serve everybody again, and note whom that helps.",
      footer = {
        "",
        "Nodes with security.mode: enforce go on refusing.",
        "",
        "Examples:",
        "  tideline access observe",
      })
  public static final class Observe implements Callable<Integer> {
    private final ToolContext context;

    @Mixin private ClusterCall cluster;

    public Observe(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      return cluster.run(context, (access, output) -> set(access, false, output));
    }
  }
}
