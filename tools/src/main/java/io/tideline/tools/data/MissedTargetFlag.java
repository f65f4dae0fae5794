package io.tideline.tools.data;

import io.tideline.client.ErasureReport;
import io.tideline.tools.cli.ExitCode;
import picocli.CommandLine.Option;

/**
 * An erasure fails for a backup target that it could not update. A node before 0.8.0 only names
 * such a target, so the command decides then.
 */
public final class MissedTargetFlag {

  @Option(
      names = "--require-all-targets",
      description = "Changes nothing: an erasure always needs all backup targets.")
  @SuppressWarnings("unused") // Scripts that ask for what now always holds keep working.
  private boolean requiresAll;

  public int exitCode(ErasureReport report) {
    return report.missedBackupTargets().isEmpty() ? ExitCode.OK : ExitCode.FAILED;
  }
}
