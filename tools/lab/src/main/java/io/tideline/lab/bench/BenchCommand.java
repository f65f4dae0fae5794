package io.tideline.lab.bench;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.lab.LabCommand;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolContext;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * Runs a benchmark of nodes: it checks the options, makes the directory, has the benchmark measure,
 * and then ends its nodes and removes their data.
 */
public abstract class BenchCommand extends LabCommand {

  @Option(
      names = "--directory",
      paramLabel = "DIR",
      description =
          "A new or empty directory for data and logs (default: a temporary one, removed).")
  private @Nullable Path directory;

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description =
          "A setting of Tideline's nodes, for example engine.memtable_bytes=64MiB; repeat.")
  private List<String> settings = new ArrayList<>();

  protected BenchCommand(ToolContext context) {
    super(context);
  }

  /** Refuses wrong values of options, before the directory is made. */
  protected abstract void checkOptions() throws IOException;

  /** Measures and reports, and returns the exit code. */
  protected abstract int run(WorkDirectory where) throws Exception;

  @Override
  public final Integer call() throws Exception {
    checkOptions();
    try (WorkDirectory where = new WorkDirectory(context, directory)) {
      where.giveNodes(settings);
      return run(where);
    }
  }

  /** Those of {@code --set}. */
  protected final List<String> givenSettings() {
    return List.copyOf(settings);
  }

  /** The exit code of a report that counts lost and doubled messages. */
  protected static int okIfWhole(ObjectNode report) {
    return ExitCode.okIf(report.path("lost").asLong() + report.path("duplicates").asLong() == 0);
  }
}
