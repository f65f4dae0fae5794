package io.tideline.server.backup.create;

import io.tideline.proto.v1.CreateBackupResponse;
import io.tideline.proto.v1.CreatedBackup;
import io.tideline.proto.v1.JobState;
import io.tideline.server.job.Job;
import io.tideline.server.job.Job.Outcome;
import java.io.IOException;
import java.util.concurrent.CancellationException;

/**
 * A backup that was started, or waits for its turn.
 *
 * <p>Threading: safe for many threads.
 */
public final class RunningBackup {

  private final String nodeId;
  private final String target;
  private final BackupProgress progress;
  private final Job<CreatedBackup> job;

  RunningBackup(String nodeId, String target, BackupProgress progress, Job<CreatedBackup> job) {
    this.nodeId = nodeId;
    this.target = target;
    this.progress = progress;
    this.job = job;
  }

  /**
   * Waits for the end, but not longer than given. The report has the backup once it is made.
   *
   * @throws IOException with a message for the operator, if it has failed or was cancelled
   * @throws CancellationException if the node stops
   */
  public CreateBackupResponse await(long millis) throws IOException, InterruptedException {
    if (!job.awaitEnd(millis)) {
      return report().build();
    }
    return switch (job.outcome().join()) {
      case Outcome.Succeeded<CreatedBackup>(CreatedBackup made) -> report().setBackup(made).build();
      case Outcome.Failed<CreatedBackup>(IOException failure) -> throw failure;
      case Outcome.Failed<CreatedBackup>(Throwable defect) ->
          throw new IllegalStateException("a defect in a backup", defect);
      case Outcome.Cancelled<CreatedBackup> _ ->
          throw new BackupException("job " + jobId() + " was cancelled");
      case Outcome.Stopped<CreatedBackup> _ ->
          throw new CancellationException("the node is stopping");
    };
  }

  public String jobId() {
    return job.id();
  }

  boolean isOver() {
    return job.state() != JobState.JOB_STATE_RUNNING;
  }

  boolean isCancelled() {
    return job.state() == JobState.JOB_STATE_CANCELLED;
  }

  String target() {
    return target;
  }

  CreateBackupResponse.Builder report() {
    return progress.report().setNodeId(nodeId).setTarget(target);
  }

  /** Ends it soon. Does nothing once it is over. */
  public void cancel() {
    job.cancel();
  }
}
