package io.tideline.tools.data;

import io.tideline.client.ErasureReport;
import io.tideline.tools.cli.ExitCode;
import picocli.CommandLine.Option;

/**
 * Whether an erasure fails for a backup target that it could not update. By default it does not: a
 * target that was deleted, or is another cluster's, would fail every later erasure.
 */
public final class MissedTargetFlag {
  @Option(
      names = "--require-all-targets",
      description = "Exit with 1 if a backup target that was ever used could not be updated.")
  private boolean requiresAll;

  public int exitCode(ErasureReport report) {
    return requiresAll && !report.missedBackupTargets().isEmpty() ? ExitCode.FAILED : ExitCode.OK;
  }
}
