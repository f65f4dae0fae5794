package io.tideline.tools.backup;

import io.tideline.client.TidelineClient;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.data.ConnectionOptions;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tideline backup forget}. */
@Command(
    name = "forget",
    description = "Tell the cluster that a backup target is gone for good.",
    footer = {
      "",
      "Erasures and revocations fail until every target that the cluster has used has learnt of them.",
      "This ends that for one target, and deletes nothing. If the target still exists, a restore from",
      "it can bring back what was erased or revoked. Its next use makes it known again.",
      "",
      "Examples:",
      "  tideline backup forget /mnt/old-disk/chat --yes",
    })
public final class BackupForgetCommand implements Callable<Integer> {

  private final ToolContext context;

  @Mixin private ConnectionOptions connection;
  @Mixin private OutputOptions outputOptions;

  @Parameters(paramLabel = "TARGET", description = "A folder on a node, or s3://BUCKET/PREFIX.")
  private String target;

  @Option(names = "--yes", description = "Required to confirm that nobody will restore from it.")
  private boolean yes;

  public BackupForgetCommand(ToolContext context) {
    this.context = context;
  }

  @Override
  public Integer call() {
    if (!yes) {
      throw new ToolException(
          ExitCode.USAGE,
          "a restore from a forgotten target can bring back what was erased or revoked",
          "Delete the target if it still exists, and confirm with --yes.");
    }
    String onNode = NodeTargets.resolve("TARGET", target, connection.endpoints().getFirst());
    try (TidelineClient client = connection.connect()) {
      if (!client.backups().forget(onNode)) {
        throw new ToolException(
            ExitCode.FAILED,
            "the cluster knows no backup target " + onNode,
            "It is forgotten already, or spelt otherwise than in the error that has named it.");
      }
    }
    outputOptions
        .output(context)
        .done(
            "Erasures and revocations no longer wait for " + onNode + ".",
            Json.object().put("target", onNode));
    return ExitCode.OK;
  }
}
