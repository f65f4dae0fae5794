package io.tideline.server.backup.create;

import io.tideline.proto.v1.CreateBackupResponse;
import io.tideline.proto.v1.CreatedBackup;
import java.io.IOException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A backup that was started, or waits for its turn.
 *
 * <p>Threading: safe for many threads.
 */
public final class RunningBackup {

  private final String nodeId;
  private final String target;
  private final BackupProgress progress;
  private final FutureTask<CreatedBackup> task;

  RunningBackup(
      String nodeId, String target, BackupProgress progress, FutureTask<CreatedBackup> task) {
    this.nodeId = nodeId;
    this.target = target;
    this.progress = progress;
    this.task = task;
  }

  /**
   * Waits for the end, but not longer than given. The report has the backup once it is made.
   *
   * @throws IOException with a message for the operator, if it has failed
   * @throws CancellationException if it was cancelled
   */
  public CreateBackupResponse await(long millis) throws IOException, InterruptedException {
    try {
      CreatedBackup made = task.get(millis, TimeUnit.MILLISECONDS);
      return report().setBackup(made).build();
    } catch (TimeoutException notYet) {
      return report().build();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException failure) {
        throw failure;
      }
      if (e.getCause() instanceof InterruptedException) {
        throw new CancellationException("the node is stopping");
      }
      throw new IllegalStateException("a defect in a backup", e.getCause());
    }
  }

  boolean isOver() {
    return task.isDone();
  }

  String target() {
    return target;
  }

  CreateBackupResponse.Builder report() {
    return progress.report().setNodeId(nodeId).setTarget(target);
  }

  /** Ends it soon. Does nothing once it is over. */
  public void cancel() {
    task.cancel(true);
  }
}
