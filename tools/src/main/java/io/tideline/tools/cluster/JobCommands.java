package io.tideline.tools.cluster;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.Job;
import io.tideline.client.JobClient;
import io.tideline.client.JobList;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.server.backup.restore.Shortfall;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.Progress;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.data.ConnectionOptions;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tideline job}. */
public final class JobCommands {

  private static final long POLL_MILLIS = 500;

  private static final List<Column> COLUMNS =
      List.of(
          Column.text("JOB", "id"),
          Column.text("STATE", "state"),
          Column.time("STARTED", "start_time_ms"),
          Column.text("SUBJECT", "subject"),
          new Column("PROGRESS", false, JobCommands::errorOrProgress));

  private static final List<Column> DETAILS =
      List.of(
          Column.text("JOB", "id"),
          Column.text("KIND", "kind"),
          Column.text("STATE", "state"),
          Column.text("NODE", "node_id"),
          Column.text("SUBJECT", "subject"),
          Column.time("STARTED", "start_time_ms"),
          Column.time("ENDED", "end_time_ms"),
          new Column("PROGRESS", false, JobCommands::progress),
          Column.text("ERROR", "error"),
          new Column("CANCELLABLE", false, JobCommands::cancellable));

  private JobCommands() {}

  private static ObjectNode json(Job job) {
    ObjectNode json =
        Json.object()
            .put("id", job.id())
            .put("kind", job.kind().name())
            .put("state", job.state().name())
            .put("node_id", job.nodeId())
            .put("subject", job.subject())
            .put("start_time_ms", job.startTime().toEpochMilli());
    job.endTime().ifPresent(end -> json.put("end_time_ms", end.toEpochMilli()));
    job.fraction().ifPresent(fraction -> json.put("fraction", fraction));
    json.put("progress", job.progress())
        .put("error", job.error())
        .put("cancellable", job.whyNotCancellable().isEmpty())
        .put("why_not_cancellable", job.whyNotCancellable());
    job.warnings().forEach(json.putArray("warnings")::add);
    return json;
  }

  private static String errorOrProgress(ObjectNode job) {
    String error = job.path("error").asText();
    return error.isEmpty() ? progress(job) : error;
  }

  private static String progress(ObjectNode job) {
    return job.path("progress").asText()
        + (job.has("fraction") ? " (" + (int) (100 * job.path("fraction").asDouble()) + "%)" : "");
  }

  private static String cancellable(ObjectNode job) {
    String whyNot = job.path("why_not_cancellable").asText();
    return whyNot.isEmpty() ? "yes" : "no: " + whyNot;
  }

  /** The usual advice for these errors is about writes. */
  private static RuntimeException explained(TidelineException refused) {
    String message = String.valueOf(refused.getMessage());
    return switch (refused.code()) {
      case JOB_NOT_FOUND, CONDITION_FAILED, REQUIRED ->
          new ToolException(
              ExitCode.FAILED, message, "'tideline job list' shows the known jobs.", refused);
      case UNAVAILABLE, OUTCOME_UNKNOWN, DEADLINE_EXCEEDED ->
          new ToolException(
              ExitCode.UNAVAILABLE,
              message,
              "The job may go on. Check --endpoint and 'tideline cluster status', and try again.",
              refused);
      default -> refused;
    };
  }

  /** The group itself. */
  @Command(
      name = "job",
      description = "Follow and cancel backups, restores, compactions and erasures.",
      footer = {
        "",
        "Any node answers for all. A restart ends a node's jobs and forgets them; only erasures go on.",
        "For splits, merges and moves, see 'tideline operator'.",
        "",
        "Examples:",
        "  tideline job list",
        "  tideline job show restore-node-1-3f9a2c-7 --wait",
        "  tideline job cancel restore-node-1-3f9a2c-7",
      })
  public static final class Group {}

  /** Lists them. */
  @Command(
      name = "list",
      description = "List the jobs that run, and then those that have ended lately.",
      footer = {
        "",
        "With --output json: an object per job. If a node's jobs are missing, the command names that node",
        "on standard error and exits with 1.",
        "",
        "Examples:",
        "  tideline job list",
        "  tideline job list --kind backup --limit 5 --output json",
      })
  public static final class ListJobs implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private ConnectionOptions connection;
    @Mixin private OutputOptions outputOptions;

    @Option(
        names = "--kind",
        paramLabel = "KIND",
        description = "Only backup, restore, compaction or erasure.")
    private Job.@Nullable Kind kind;

    @Option(
        names = "--limit",
        paramLabel = "N",
        defaultValue = "100",
        description = "At most so many, up to 1000 (default: ${DEFAULT-VALUE}).")
    private int limit;

    public ListJobs(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      if (kind == Job.Kind.UNKNOWN) {
        throw new ToolException(
            ExitCode.USAGE, "--kind is unknown", "Use backup, restore, compaction or erasure.");
      }
      Output output = outputOptions.output(context);
      JobList found;
      try (TidelineClient client = connection.connect()) {
        found = kind == null ? client.jobs().list(limit) : client.jobs().list(kind, limit);
      }
      output.list(COLUMNS, found.jobs().stream().map(JobCommands::json), "No job is known.");
      if (found.hasMore()) {
        output.note("There are more; raise --limit, or choose a --kind.");
      }
      for (String node : found.silentNodeIds()) {
        output.warn("The jobs of " + node + " are missing: it does not answer.");
      }
      return ExitCode.okIf(found.silentNodeIds().isEmpty());
    }
  }

  /** Shows one. */
  @Command(
      name = "show",
      description = "Show how far a job is, or how it has ended.",
      footer = {"", "Examples:", "  tideline job show restore-node-1-3f9a2c-7 --wait"})
  public static final class Show implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private ConnectionOptions connection;
    @Mixin private OutputOptions outputOptions;

    @Parameters(paramLabel = "JOB", description = "Its id, as 'job list' shows it.")
    private String id;

    @Option(
        names = "--wait",
        description = "Wait for its end, and exit with 0 only if it has succeeded.")
    private boolean waits;

    public Show(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() throws InterruptedException {
      if (id.isEmpty()) {
        throw new ToolException(
            ExitCode.USAGE, "JOB is empty", "'tideline job list' shows the ids.");
      }
      Output output = outputOptions.output(context);
      Job job;
      try (TidelineClient client = connection.connect()) {
        job = waits ? awaitEnd(client.jobs()) : client.jobs().get(id);
      } catch (TidelineException refused) {
        throw explained(refused);
      }
      output.record(DETAILS, json(job));
      job.warnings().forEach(warning -> output.note("Note: " + warning + "."));
      boolean isWhole = job.kind() != Job.Kind.RESTORE || Shortfall.among(job.warnings()).isEmpty();
      return ExitCode.okIf(!waits || (job.state() == Job.State.SUCCEEDED && isWhole));
    }

    private Job awaitEnd(JobClient jobs) throws InterruptedException {
      try (Progress bar = new Progress(context, "job", "percent")) {
        Job job = jobs.get(id);
        while (!job.hasEnded()) {
          bar.update((long) (100 * job.fraction().orElse(0)), job.fraction().orElse(-1));
          TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
          job = jobs.get(id);
        }
        return job;
      }
    }
  }

  /** Ends one. */
  @Command(
      name = "cancel",
      description = "End a backup, a restore, or one node's compaction.",
      footer = {
        "",
        "A restore deletes what it has copied. The next backup reuses what was sent; the schedule tries",
        "again after ten minutes. An erasure cannot be cancelled, nor a restore whose stores go live.",
        "",
        "Examples:",
        "  tideline job cancel restore-node-1-3f9a2c-7",
      })
  public static final class Cancel implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private ConnectionOptions connection;
    @Mixin private OutputOptions outputOptions;

    @Parameters(paramLabel = "JOB", description = "Its id, as 'job list' shows it.")
    private String id;

    public Cancel(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      Output output = outputOptions.output(context);
      try (TidelineClient client = connection.connect()) {
        Job job = client.jobs().cancel(id);
        output.done(
            job.hasEnded()
                ? "Cancelled " + id + "."
                : "Cancelling %s. 'tideline job show %s --wait' waits until it has cleaned up."
                    .formatted(id, id),
            json(job));
      } catch (TidelineException refused) {
        throw explained(refused);
      }
      return ExitCode.OK;
    }
  }
}
