package io.tideline.client;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.tideline.proto.v1.BackupServiceGrpc;
import io.tideline.proto.v1.CreateBackupRequest;
import io.tideline.proto.v1.CreateBackupResponse;
import io.tideline.proto.v1.CreatedBackup;
import java.time.Duration;
import java.time.Instant;
import java.util.Iterator;
import java.util.function.Consumer;

/**
 * Makes backups. Get it from {@link TidelineClient#backups()}.
 *
 * <p>A backup is always made by the first node among the client's addresses, so that a folder is on
 * the same machine each time. It has no deadline and is not retried. Interrupting the thread
 * cancels it.
 *
 * <p>Thread-safe. Every method blocks and throws {@link TidelineException}.
 */
public final class BackupClient {

  private final Caller caller;
  private final CallSettings settings;

  BackupClient(Caller caller, CallSettings settings) {
    this.caller = caller;
    this.settings = settings;
  }

  /** Backs the cluster up to the node's {@code backup.target}. Needs the right OPERATE. */
  public BackupResult create() {
    return create("");
  }

  /** As {@link #create(String, Consumer)}, without reports of progress. */
  public BackupResult create(String target) {
    return create(target, progress -> {});
  }

  /**
   * Backs up all stores and accounts. Errors: BACKUP_FAILED.
   *
   * @param target the absolute path of a folder on the node, or {@code s3://BUCKET/PREFIX}; empty
   *     for the node's {@code backup.target}. Any other target also needs the right SECURE
   * @param progress called on this thread, several times a second; if it throws, the backup is
   *     cancelled
   */
  public BackupResult create(String target, Consumer<BackupProgress> progress) {
    if (caller.isClosed()) {
      throw new TidelineException(Caller.closedFailure(), null);
    }
    Context.CancellableContext call = Context.current().withCancellation();
    Context outer = call.attach();
    try {
      return follow(
          ClientCalls.blockingServerStreamingCall(
              caller.channels().first(),
              BackupServiceGrpc.getCreateBackupMethod(),
              settings.callOptions(),
              CreateBackupRequest.newBuilder().setTarget(target).build()),
          progress);
    } catch (StatusRuntimeException e) {
      throw new TidelineException(failure(e), e.getCause());
    } finally {
      call.detachAndCancel(outer, null);
    }
  }

  private static BackupResult follow(
      Iterator<CreateBackupResponse> replies, Consumer<BackupProgress> progress) {
    CreateBackupResponse last = CreateBackupResponse.getDefaultInstance();
    while (replies.hasNext()) {
      last = replies.next();
      progress.accept(
          new BackupProgress(
              last.getNodeId(),
              last.getTarget(),
              last.getPartitions(),
              last.getPartitionsDone(),
              last.getBytes(),
              last.getBytesDone(),
              last.getBytesSent()));
    }
    if (!last.hasBackup()) {
      throw Status.INTERNAL
          .withDescription("the server answered without a backup")
          .asRuntimeException();
    }
    CreatedBackup made = last.getBackup();
    return new BackupResult(
        made.getBackupId(),
        Instant.ofEpochMilli(made.getTimeMs()),
        last.getNodeId(),
        last.getTarget(),
        made.getStores(),
        last.getPartitions(),
        last.getBytes(),
        last.getBytesSent(),
        Duration.ofMillis(made.getDurationMs()));
  }

  private static Failure failure(StatusRuntimeException e) {
    if (Thread.currentThread().isInterrupted()) {
      return Failure.local(
          ErrorCode.CANCELLED,
          Status.Code.CANCELLED,
          "the thread was interrupted, which cancels the backup");
    }
    Status status = UnaryAttempt.asConnectionLost(e.getStatus());
    // Repeating a backup does no harm.
    return RetryRules.judge(ErrorDecoder.ofCall(status, e.getTrailers(), ""), WriteKind.READ, true);
  }
}
