package io.tideline.tools.backup;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.server.backup.replay.Drill;
import io.tideline.server.backup.repository.BackupListing;
import io.tideline.server.backup.repository.Prune;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.backup.repository.RepositoryKey;
import io.tideline.server.backup.repository.RestorableTimes;
import io.tideline.server.backup.repository.Verification;
import io.tideline.server.backup.storage.TargetException;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.Progress;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code tideline backup}, and those of its commands that need no cluster. */
public final class BackupCommands {
  private BackupCommands() {}

  /** {@code tideline backup}. */
  @Command(
      name = "backup",
      description = "Make, list, verify and prune backups.",
      footer = {
        "",
        "Examples:",
        "  tideline backup create --to /mnt/backups/chat",
        "  tideline backup list --from /mnt/backups/chat",
      })
  public static final class Group {}

  /** {@code tideline backup list}. */
  @Command(
      name = "list",
      description = "List the backups at a target, and the times that can be restored.",
      footer = {
        "",
        "SIZE counts all tables of a backup, and ADDED what it sent: backups share tables.",
        "",
        "Examples:",
        "  tideline backup list --from /mnt/backups/chat",
        "  tideline backup list --config /etc/tideline/tideline.yaml --output json",
      })
  public static final class ListBackups implements Callable<Integer> {
    private static final List<Column> COLUMNS =
        List.of(
            Column.text("BACKUP", "id"),
            Column.time("TIME", "time_ms"),
            Column.number("PARTITIONS", "partitions"),
            Column.size("SIZE", "bytes"),
            Column.size("ADDED", "sent_bytes"),
            Column.time("RESTORES THROUGH", "restorable_through_ms"));

    private final ToolContext context;
    @Mixin private TargetOptions target;
    @Mixin private OutputOptions format;

    public ListBackups(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() throws IOException {
      return target.with(context, this::list);
    }

    private int list(Repository repository) throws IOException {
      Output output = format.output(context);
      BackupListing listing = BackupListing.of(repository);
      output.list(
          COLUMNS,
          listing.backups().stream().map(backup -> json(repository, backup)),
          "No backups in " + repository.location() + ".");
      if (!output.isJson() && !listing.restorable().isEmpty()) {
        output.gap();
        context.out().println("Times that can be restored:");
        for (RestorableTimes.Span span : listing.restorable()) {
          String from = Humans.time(span.fromMillis());
          String through = Humans.time(span.throughMillis());
          context.out().println("  " + (from.equals(through) ? from : from + " to " + through));
        }
      }
      listing.unreadable().forEach(output::warn);
      return listing.unreadable().isEmpty() ? ExitCode.OK : ExitCode.DATA;
    }

    private static ObjectNode json(Repository repository, BackupListing.Backup backup) {
      return Json.object()
          .put("id", backup.id())
          .put("time_ms", backup.timeMillis())
          .put("restorable_through_ms", backup.throughMillis())
          .put("partitions", backup.partitions())
          .put("bytes", backup.bytes())
          .put("sent_bytes", backup.sentBytes())
          .put("encrypted", repository.isEncrypted())
          .put("cluster_id", repository.clusterId())
          .put("cluster_version", backup.clusterVersion());
    }
  }

  /** {@code tideline backup verify}. */
  @Command(
      name = "verify",
      description = "Read everything at a target, and name each damaged or missing object.",
      footer = {
        "",
        "It then plans restores to both ends of each backup's listed times, and checks the log",
        "between them. The exit code is 65 if it finds a problem.",
        "It marks damaged tables at the target, so that the next backup sends them again.",
        "",
        "Examples:",
        "  tideline backup verify --from /mnt/backups/chat",
        "  tideline backup verify --from /mnt/backups/chat --drill",
      })
  public static final class Verify implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private TargetOptions target;
    @Mixin private OutputOptions format;

    @Option(
        names = "--discard-damaged",
        description =
            "Also delete damaged tables. Single timelines can then no longer be restored from their"
                + " intact parts.")
    private boolean discards;

    @Option(
        names = "--drill",
        description =
            "If all is intact, also replay every store to the newest time, and count its entries.")
    private boolean drills;

    @Option(
        names = "--work-dir",
        paramLabel = "DIR",
        description =
            "Where it replays the catalog, and a drill a few partitions at a time (default: the system's"
                + " temporary directory).")
    private Path workParent = Path.of(System.getProperty("java.io.tmpdir"));

    public Verify(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() throws IOException {
      return target.withJob(context, this::verify);
    }

    private int verify(Repository repository) throws IOException {
      Set<String> marked = Verification.marked(repository);
      Verification.Result result;
      try (Progress bar = new Progress(context, "verify", "MiB")) {
        result =
            Verification.run(
                repository, (done, total) -> bar.update(done >> 20, (double) done / total));
      }
      String advice = mark(repository, marked, result);
      List<String> discarded =
          discards ? Verification.discardDamagedTables(repository, result) : List.of();
      List<Verification.Problem> found =
          result.problems().isEmpty()
              ? Drill.checkListedTimes(repository, new RealFileSystem(), newWorkDirectory())
              : result.problems();
      ObjectNode json =
          Json.object()
              .put("backups", result.backups())
              .put("objects", result.objects())
              .put("bytes", result.bytes());
      ArrayNode problems = json.putArray("problems");
      List<String> lines = new ArrayList<>();
      for (Verification.Problem problem : found) {
        ObjectNode row =
            problems
                .addObject()
                .put("object", problem.object())
                .put("kind", problem.kind().name())
                .put("message", problem.message())
                .put("discarded", discarded.contains(problem.object()));
        problem.backups().forEach(row.putArray("backups")::add);
        lines.add(problem.message());
        if (!problem.backups().isEmpty()) {
          lines.add("  needed by " + String.join(", ", problem.backups()));
        }
      }
      lines.add(
          "Read %s of %s (%s): %s."
              .formatted(
                  counted(result.objects(), "object"),
                  counted(result.backups(), "backup"),
                  Humans.size(result.bytes()),
                  problems.isEmpty() ? "all intact" : counted(problems.size(), "problem")));
      if (!discarded.isEmpty()) {
        lines.add("Deleted " + counted(discarded.size(), "damaged table") + ". Make a new backup.");
      } else if (!problems.isEmpty()) {
        lines.add(advice);
      }
      if (drills && problems.isEmpty()) {
        drill(repository, lines, json);
      }
      format.output(context).done(lines, json);
      return problems.isEmpty() ? ExitCode.OK : ExitCode.DATA;
    }

    /** Returns what to do about the problems. */
    private String mark(Repository repository, Set<String> marked, Verification.Result result)
        throws IOException {
      try {
        int count = Verification.markDamaged(repository, marked, result);
        return count == 0
            ? "Take these objects from a copy of the target. Without one, delete the damaged ones while the cluster still runs, and make a new backup."
            : "Marked %s. Make a new backup, which sends again what the cluster still has."
                .formatted(counted(count, "damaged object"));
      } catch (TargetException e) {
        format.output(context).warn("The marks of damage cannot be written: " + e.getMessage());
        return "New backups reuse damaged tables until you run this with the permission to write to the target.";
      }
    }

    private Path newWorkDirectory() throws IOException {
      if (!Files.isDirectory(workParent) || !Files.isWritable(workParent)) {
        throw new ToolException(
            ExitCode.USAGE,
            "--work-dir " + workParent + " is no directory that can be written",
            "Name one with room for a few partitions.");
      }
      return Files.createTempDirectory(workParent, "tideline-drill-");
    }

    private void drill(Repository repository, List<String> lines, ObjectNode json)
        throws IOException {
      Drill.Result drill = Drill.run(repository, new RealFileSystem(), newWorkDirectory());
      drill.warnings().forEach(warning -> format.output(context).warn("Note: " + warning + "."));
      ArrayNode stores =
          json.putObject("drill").put("time_ms", drill.timeMillis()).putArray("stores");
      lines.add(
          "Replayed %s to %s."
              .formatted(
                  counted(drill.stores().size(), "store"),
                  Instant.ofEpochMilli(drill.timeMillis())));
      for (Drill.Store store : drill.stores()) {
        stores
            .addObject()
            .put("name", store.name())
            .put("timelines", store.timelines())
            .put("entries", store.entries());
        lines.add(
            "  %s: timelines %d, entries %d"
                .formatted(store.name(), store.timelines(), store.entries()));
      }
    }
  }

  /** {@code tideline backup prune}. */
  @Command(
      name = "prune",
      description = "Delete backups, and whatever the remaining ones do not need.",
      footer = {
        "",
        "Any backup can go without harm to the others. The last one always stays. With both",
        "--keep options, a backup stays if either keeps it. With none of the three options,",
        "all backups stay, and only what failed backups have left is swept.",
        "",
        "Examples:",
        "  tideline backup prune --from /mnt/backups/chat --keep-last 7 --dry-run",
        "  tideline backup prune --from /mnt/backups/chat --keep-within 30d --yes",
        "  tideline backup prune --from /mnt/backups/chat --delete 20270105-020000-417 --yes",
      })
  public static final class PruneBackups implements Callable<Integer> {
    private final ToolContext context;
    @Spec private CommandSpec spec;
    @Mixin private TargetOptions target;
    @Mixin private OutputOptions format;

    @Option(names = "--keep-last", paramLabel = "N", description = "Keep the newest N backups.")
    private @Nullable Integer keepLast;

    @Option(
        names = "--keep-within",
        paramLabel = "DURATION",
        description = "Keep the backups that are not older than this, for example 30d.")
    private @Nullable String keepWithin;

    @Option(
        names = "--delete",
        paramLabel = "ID",
        split = ",",
        description = "Delete this backup; repeat for more.")
    private List<String> ids = new ArrayList<>();

    @Option(names = "--dry-run", description = "Only tell what would be deleted.")
    private boolean isDryRun;

    @Option(names = "--yes", description = "Required to confirm that backups are deleted.")
    private boolean yes;

    public PruneBackups(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() throws IOException {
      if (keepLast != null && keepLast < 1) {
        throw wrong("--keep-last is " + keepLast + ", but must be at least 1");
      }
      Prune.Choice choice =
          new Prune.Choice(keepLast == null ? 0 : keepLast, keepSinceMillis(), Set.copyOf(ids));
      if (!yes && !isDryRun && (keepLast != null || keepWithin != null || !ids.isEmpty())) {
        throw wrong("deleting backups needs --yes; --dry-run tells which would go");
      }
      return target.withJob(context, repository -> prune(repository, choice));
    }

    private long keepSinceMillis() {
      if (keepWithin == null) {
        return Long.MAX_VALUE;
      }
      try {
        Duration age = Humans.parseDuration(keepWithin);
        return context.nowMillis() - age.toMillis();
      } catch (IllegalArgumentException e) {
        throw wrong("--keep-within: " + e.getMessage());
      }
    }

    private int prune(Repository repository, Prune.Choice choice) throws IOException {
      Prune.Result result;
      try (Progress bar = new Progress(context, "prune", "objects")) {
        result =
            Prune.run(
                repository,
                choice,
                isDryRun,
                MonotonicClock.ofNanos(context.nanoClock()),
                (done, total) -> bar.update(done, (double) done / total));
      }
      ObjectNode json = Json.object().put("dry_run", isDryRun);
      result.deleted().forEach(json.putArray("deleted")::add);
      result.kept().forEach(json.putArray("kept")::add);
      json.put("swept_objects", result.sweptObjects())
          .put("swept_bytes", result.sweptBytes())
          .put("why_not_swept", result.whyNotSwept());
      List<String> lines = new ArrayList<>();
      result
          .deleted()
          .forEach(id -> lines.add((isDryRun ? "Would delete " : "Deleted ") + id + "."));
      String kept = (isDryRun ? "Would keep " : "Kept ") + counted(result.kept().size(), "backup");
      lines.add(
          result.whyNotSwept().isEmpty()
              ? "%s, and %s %s in %s."
                  .formatted(
                      kept,
                      isDryRun ? "free" : "freed",
                      Humans.size(result.sweptBytes()),
                      counted(result.sweptObjects(), "object"))
              : kept + ". No space is freed until a later prune: " + result.whyNotSwept() + ".");
      format.output(context).done(lines, json);
      return ExitCode.OK;
    }

    private ParameterException wrong(String message) {
      return new ParameterException(spec.commandLine(), message);
    }
  }

  /** {@code tideline backup keygen}. */
  @Command(
      name = "keygen",
      description = "Make a key file that encrypts backups.",
      footer = {
        "",
        "Name the file in the setting backup.key_file. Keep a copy away from the cluster and the",
        "backups: without the key, nobody can read them. An existing file is never replaced.",
        "",
        "Examples:",
        "  tideline backup keygen backup.key",
      })
  public static final class Keygen implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private OutputOptions format;

    @Parameters(paramLabel = "FILE", description = "The new file; only its owner can read it.")
    private Path file;

    public Keygen(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() throws IOException {
      RepositoryKey.create(file);
      format
          .output(context)
          .done(
              "Wrote a new key to " + file + ". Keep a copy: without it, the backups are lost.",
              Json.object().put("key_file", file.toString()));
      return ExitCode.OK;
    }
  }

  private static String counted(int count, String noun) {
    return Humans.count(count) + " " + noun + (count == 1 ? "" : "s");
  }
}
