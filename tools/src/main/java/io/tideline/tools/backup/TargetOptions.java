package io.tideline.tools.backup;

import io.tideline.server.backup.repository.Repository;
import io.tideline.server.backup.storage.TargetException;
import io.tideline.server.backup.storage.TargetSettings;
import io.tideline.server.config.NodeConfig;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.node.ServerCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Names a backup target that this process reads itself, with the settings of a node. */
final class TargetOptions {

  /** Something that is done with a repository. */
  interface Work {
    int run(Repository repository) throws IOException;
  }

  @Option(
      names = "--from",
      paramLabel = "TARGET",
      description =
          "A folder on this machine, or s3://BUCKET/PREFIX (default: the setting backup.target).")
  private @Nullable String target;

  @Option(
      names = "--key-file",
      paramLabel = "FILE",
      description = "The key of encrypted backups (default: the setting backup.key_file).")
  private @Nullable Path keyFile;

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description =
          "A node's configuration, for its backup.* settings (default: conf/tideline.yaml beside"
              + " this program). The environment overrides it, as for a node.")
  private @Nullable Path config;

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description = "A setting, for example backup.s3_endpoint=URL; repeat for more.")
  private List<String> settings = new ArrayList<>();

  /** Opens the repository, and returns the exit code of the work. */
  int with(ToolContext context, Work work) throws IOException {
    return with(context, UnaryOperator.identity(), work);
  }

  /** The same for long work, which waits for a failing server. */
  int withJob(ToolContext context, Work work) throws IOException {
    return with(context, TargetSettings::forJob, work);
  }

  private int with(ToolContext context, UnaryOperator<TargetSettings> access, Work work)
      throws IOException {
    List<String> all = new ArrayList<>(settings);
    if (target != null) {
      all.add("backup.target=" + target);
    }
    if (keyFile != null) {
      all.add("backup.key_file=" + keyFile);
    }
    NodeConfig node =
        ServerCommand.configuration(
            ServerCommand.configurationFile(config), context.environment(), null, all);
    String chosen =
        node.backupTarget()
            .orElseThrow(
                () ->
                    new ToolException(
                        ExitCode.USAGE,
                        "no backup target is named",
                        "Give --from TARGET, or --config with a file that sets backup.target."));
    try (Repository repository = Repository.open(chosen, access.apply(node.targetSettings()))) {
      return work.run(repository);
    } catch (TargetException e) {
      throw told(e);
    }
  }

  private static ToolException told(TargetException failure) {
    record Advice(int exitCode, String nextStep) {}
    String checkSettings = "Check --from, --key-file and the backup.* settings.";
    Advice advice =
        switch (failure.kind()) {
          case INVALID, FOREIGN, WRONG_KEY -> new Advice(ExitCode.CONFIG, checkSettings);
          case MISSING -> new Advice(ExitCode.NO_INPUT, "A folder is looked for on this machine.");
          case DENIED -> new Advice(ExitCode.NO_INPUT, "Use the node's user and credentials.");
          case UNAVAILABLE, FULL -> new Advice(ExitCode.IO, "It is safe to run the command again.");
          case TOO_NEW -> new Advice(ExitCode.DATA, "'tideline version' shows this version.");
          case DAMAGED ->
              new Advice(
                  ExitCode.DATA, "If you have a copy of the target, take the object from it.");
        };
    return new ToolException(
        advice.exitCode(), String.valueOf(failure.getMessage()), advice.nextStep(), failure);
  }
}
