package io.tideline.tools.backup;

import io.tideline.client.BackupResult;
import io.tideline.client.TidelineClient;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.Progress;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.data.ConnectionOptions;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tideline backup create}. */
@Command(
    name = "create",
    description = "Back up all stores and accounts while the cluster serves.",
    footer = {
      "",
      "The first node of --endpoint makes the backup, so a folder is on that node's machine.",
      "It sends only what the target lacks. Ctrl-C cancels; the next backup reuses what was sent.",
      "",
      "Examples:",
      "  tideline backup create --to /var/backups/tideline",
      "  tideline backup create --to s3://acme-backups/chat --output json",
      "  tideline backup create",
    })
public final class BackupCreateCommand implements Callable<Integer> {

  private final ToolContext context;

  @Mixin private ConnectionOptions connection;
  @Mixin private OutputOptions outputOptions;

  @Option(
      names = "--to",
      paramLabel = "TARGET",
      description =
          "A folder on the node, or s3://BUCKET/PREFIX (default: the node's backup.target).")
  private @Nullable String target;

  public BackupCreateCommand(ToolContext context) {
    this.context = context;
  }

  @Override
  public Integer call() {
    Output output = outputOptions.output(context);
    BackupResult backup;
    try (TidelineClient client = connection.connect();
        Progress bar = new Progress(context, "backup", "MiB")) {
      String onNode =
          target == null
              ? ""
              : NodeTargets.resolve("--to", target, connection.endpoints().getFirst());
      backup =
          client
              .backups()
              .create(
                  onNode,
                  now ->
                      bar.update(
                          now.bytesDone() >> 20,
                          now.bytes() == 0 ? -1 : (double) now.bytesDone() / now.bytes()));
    }
    output.done(
        List.of(
            "Backup %s is in %s%s."
                .formatted(
                    backup.backupId(),
                    backup.target(),
                    NodeTargets.isFolder(backup.target()) ? " on " + backup.nodeId() : ""),
            "It has %s as of %s, in %s of tables. Sent %s in %s."
                .formatted(
                    backup.stores() + (backup.stores() == 1 ? " store" : " stores"),
                    Humans.time(backup.time().toEpochMilli()),
                    Humans.size(backup.bytes()),
                    Humans.size(backup.bytesSent()),
                    Humans.duration(backup.duration()))),
        Json.object()
            .put("backup_id", backup.backupId())
            .put("time_ms", backup.time().toEpochMilli())
            .put("node_id", backup.nodeId())
            .put("target", backup.target())
            .put("stores", backup.stores())
            .put("partitions", backup.partitions())
            .put("bytes", backup.bytes())
            .put("bytes_sent", backup.bytesSent())
            .put("duration_ms", backup.duration().toMillis()));
    return ExitCode.OK;
  }
}
