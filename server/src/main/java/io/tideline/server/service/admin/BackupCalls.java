package io.tideline.server.service.admin;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_BACKUP_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_NAME;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_REQUIRED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_SHUTTING_DOWN;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_LARGE;

import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.CatalogOutcome;
import io.tideline.proto.internal.v1.ErasureChange;
import io.tideline.proto.v1.CreateBackupRequest;
import io.tideline.proto.v1.CreateBackupResponse;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.ForgetBackupTargetRequest;
import io.tideline.proto.v1.ForgetBackupTargetResponse;
import io.tideline.proto.v1.Need;
import io.tideline.server.backup.create.BackupDuty;
import io.tideline.server.backup.create.Backups;
import io.tideline.server.backup.create.IncompleteBackupException;
import io.tideline.server.backup.create.RunningBackup;
import io.tideline.server.backup.storage.TargetName;
import io.tideline.server.erasure.Eraser;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.OpenStream;
import io.tideline.server.service.call.Outbound;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.routing.VersionGate;
import io.tideline.server.trace.Trace;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicBoolean;

/** Starts backups for callers and streams their progress, and forgets targets. */
public final class BackupCalls {

  private static final long REPORT_MILLIS = 200;

  /** Linux takes no longer path, and S3 no longer key. */
  private static final int TARGET_CHARS_MAX = 1_024;

  private static final String FORM = "an absolute path on the node, or s3://BUCKET/PREFIX";

  private final Backups backups;
  private final BackupDuty duty;
  private final Eraser eraser;
  private final VersionGate gate;

  public BackupCalls(Backups backups, BackupDuty duty, Eraser eraser, VersionGate gate) {
    this.eraser = eraser;
    this.backups = backups;
    this.duty = duty;
    this.gate = gate;
  }

  public OpenStream create(CreateBackupRequest request, CallContext context, Outbound out)
      throws InterruptedException {
    String target = request.getTarget().isEmpty() ? ownTarget() : canonical(request.getTarget());
    if (!backups.ownTarget().equals(Optional.of(target))) {
      context.permit().requireAlso(Need.NEED_SECURE);
    }
    RunningBackup backup;
    try {
      backup = backups.start(target);
    } catch (IOException e) {
      throw failed(e).toException();
    }
    context.permit().note("job_id", backup.jobId());
    AtomicBoolean isGone = new AtomicBoolean();
    Thread.ofVirtual()
        .name("backup-reports")
        .start(Trace.carried(() -> report(backup, out, isGone)));
    return new OpenStream() {
      @Override
      public void ready() {}

      @Override
      public void ended() {
        isGone.set(true);
        backup.cancel();
      }
    };
  }

  public Reply forget(ForgetBackupTargetRequest request, CallContext context) throws Exception {
    if (request.getTarget().isEmpty()) {
      throw wrong(ERROR_REASON_REQUIRED, "is empty; name the target that is gone");
    }
    String target = canonical(request.getTarget());
    gate.require(ClusterVersion.V0_8, "forgetting a backup target");
    CatalogOutcome outcome =
        context
            .awaitApplied(eraser.change(ErasureChange.newBuilder().setForgetTarget(target)))
            .result()
            .outcome();
    return Reply.of(
        ForgetBackupTargetResponse.newBuilder().setForgotten(!outcome.hasInvalid()).build());
  }

  private String ownTarget() throws InterruptedException {
    Optional<String> own = backups.ownTarget();
    if (own.isPresent()) {
      return own.get();
    }
    throw wrong(
        ERROR_REASON_REQUIRED,
        "is empty, and this node has no backup.target; name a target"
            + duty.otherWithTarget()
                .map(other -> ", or call " + other.nodeId() + " at " + other.grpcAddress())
                .orElse(""));
  }

  /** The one spelling of a target that a caller has named. */
  static String canonical(String target) {
    if (target.length() > TARGET_CHARS_MAX) {
      throw wrong(
          ERROR_REASON_TOO_LARGE,
          "has " + target.length() + " characters, but may have " + TARGET_CHARS_MAX);
    }
    if (target.chars().anyMatch(Character::isISOControl)) {
      throw wrong(ERROR_REASON_INVALID_NAME, "has a control character, but must be " + FORM);
    }
    try {
      if (TargetName.isUrl(target)) {
        return TargetName.bucket(target).toString();
      }
      if (Path.of(target).isAbsolute()) {
        return Path.of(target).normalize().toString();
      }
    } catch (InvalidPathException e) {
      throw wrong(ERROR_REASON_INVALID_NAME, "is no path on this node: " + e.getReason());
    } catch (IllegalArgumentException e) {
      throw wrong(ERROR_REASON_INVALID_NAME, String.valueOf(e.getMessage()));
    }
    throw wrong(
        ERROR_REASON_INVALID_NAME,
        "is \"" + TargetName.withoutSecrets(target) + "\", but must be " + FORM);
  }

  private static FailureException wrong(ErrorReason reason, String problem) {
    return Failure.of(reason, "target " + problem)
        .withField("target")
        .withLimit(FORM)
        .toException();
  }

  /** A caller that reads slowly misses reports, but never the last. */
  private static void report(RunningBackup backup, Outbound out, AtomicBoolean isGone) {
    Failure failure = null;
    try {
      CreateBackupResponse report;
      do {
        report = backup.await(REPORT_MILLIS);
        if (report.hasBackup() || out.isReady()) {
          out.send(Reply.of(report));
        }
      } while (!report.hasBackup());
    } catch (IOException e) {
      failure = failed(e);
    } catch (CancellationException | InterruptedException e) {
      failure =
          Failure.of(ERROR_REASON_SHUTTING_DOWN, "the node is stopping; the backup was cancelled");
    } catch (RuntimeException e) {
      backup.cancel();
      failure = CallErrors.toFailure(e);
    }
    if (!isGone.get()) {
      out.close(failure);
    }
  }

  private static Failure failed(IOException cause) {
    return Failure.of(
        ERROR_REASON_BACKUP_FAILED,
        (cause instanceof IncompleteBackupException ? "" : "no backup was made: ")
            + cause.getMessage());
  }
}
