package io.tideline.tools.backup;

import io.tideline.client.RestorePlan;
import io.tideline.client.RestoreProgress;
import io.tideline.client.RestoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.server.node.Signals;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Runs a restore as a job that outlives this process, unless Ctrl-C ends it. A shutdown hook would
 * not do: it also runs when the terminal's connection breaks.
 *
 * <p>Threading: {@link #run} is called once; each signal comes on a thread of its own.
 */
final class FollowedRestore {

  /** What the JVM exits with after SIGINT. */
  private static final int EXIT_INTERRUPTED = 130;

  private final TidelineClient client;
  private final Output output;
  private final AtomicBoolean isCancellable = new AtomicBoolean();
  private volatile String jobId = "";

  FollowedRestore(TidelineClient client, Output output) {
    this.client = client;
    this.output = output;
  }

  /** Empty before the plan is made, and if the node's version has no jobs. */
  String jobId() {
    return jobId;
  }

  RestorePlan run(RestoreSpec spec, Consumer<RestoreProgress> progress) {
    Signals.handle(this::interrupted, "INT");
    try {
      return client.restores().restoreAsJob(spec, this::started, progress);
    } catch (TidelineException failure) {
      throw jobId.isEmpty() ? failure : explained(failure);
    } finally {
      // Waits for a cancellation under way, which needs the client and ends the process.
      synchronized (this) {
        isCancellable.set(false);
      }
    }
  }

  private void started(String id) {
    jobId = id;
    isCancellable.set(true);
    output.note("Restoring as job " + id + ". It goes on if this command loses its connection.");
    output.note("  follow it: tideline job show " + id + " --wait");
    output.note("  cancel it: tideline job cancel " + id + ", or Ctrl-C");
  }

  private RuntimeException explained(TidelineException failure) {
    return switch (failure.code()) {
      case UNAVAILABLE, CANCELLED, DEADLINE_EXCEEDED, OTHER ->
          new ToolException(
              ExitCode.UNAVAILABLE,
              "the connection has ended, and the restore may go on: " + failure.getMessage(),
              howToFollow(),
              failure);
      default -> failure;
    };
  }

  private String howToFollow() {
    return "'tideline job show " + jobId + " --wait' tells how it ends.";
  }

  /** A second Ctrl-C does not wait for the node's answer to the first. */
  private void interrupted() {
    if (!isCancellable.getAndSet(false)) {
      System.exit(EXIT_INTERRUPTED);
    }
    synchronized (this) {
      try {
        var _ = client.jobs().cancel(jobId);
        output.warn("Cancelled job " + jobId + "; nothing was restored.");
      } catch (TidelineException failure) {
        output.warn("The restore may go on: " + failure.getMessage());
        output.warn(howToFollow());
      } finally {
        System.exit(EXIT_INTERRUPTED);
      }
    }
  }
}
