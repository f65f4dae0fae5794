package io.tideline.client;

import io.tideline.proto.v1.BackupServiceGrpc;
import io.tideline.proto.v1.CreateBackupRequest;
import io.tideline.proto.v1.CreateBackupResponse;
import io.tideline.proto.v1.CreatedBackup;
import io.tideline.proto.v1.ForgetBackupTargetRequest;
import java.time.Duration;
import java.time.Instant;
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
  private final FirstNodeStream stream;

  BackupClient(Caller caller, CallSettings settings) {
    this.caller = caller;
    this.settings = settings;
    this.stream = new FirstNodeStream(caller, settings);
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
    CreateBackupResponse last =
        stream.follow(
            BackupServiceGrpc.getCreateBackupMethod(),
            CreateBackupRequest.newBuilder().setTarget(target).build(),
            reply -> progress.accept(progressOf(reply)),
            CreateBackupResponse::hasBackup);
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

  /**
   * Says that a target of earlier backups or restores is gone for good, so that erasures and
   * revocations no longer wait for it. If it still exists, a restore from it can bring back what
   * was erased or revoked. Any node takes the call. Needs the right SECURE.
   *
   * @return false if the cluster did not know the target, which includes a retry that has found its
   *     own work done
   */
  public boolean forget(String target) {
    return Caller.await(
            caller.call(
                BackupServiceGrpc.getForgetBackupTargetMethod(),
                ForgetBackupTargetRequest.newBuilder().setTarget(target).build(),
                WriteKind.REPEATABLE,
                "",
                settings),
            true)
        .getForgotten();
  }

  private static BackupProgress progressOf(CreateBackupResponse reply) {
    return new BackupProgress(
        reply.getNodeId(),
        reply.getTarget(),
        reply.getPartitions(),
        reply.getPartitionsDone(),
        reply.getBytes(),
        reply.getBytesDone(),
        reply.getBytesSent());
  }
}
