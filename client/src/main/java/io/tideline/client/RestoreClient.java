package io.tideline.client;

import io.tideline.proto.v1.RestoreRequest;
import io.tideline.proto.v1.RestoreResponse;
import io.tideline.proto.v1.RestoreServiceGrpc;
import io.tideline.proto.v1.RestoreStage;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * Restores from backups. Get it from {@link TidelineClient#restores()}. It needs the rights OPERATE
 * and SECURE.
 *
 * <p>The first node among the client's addresses restores, so a folder is on that node's machine. A
 * restore has no deadline and is not retried. Interrupting the thread or losing the connection
 * cancels it, except with {@link #restoreAsJob}.
 *
 * <p>Thread-safe. Every method blocks and throws {@link TidelineException}.
 */
public final class RestoreClient {

  private final FirstNodeStream stream;

  RestoreClient(Caller caller, CallSettings settings) {
    this.stream = new FirstNodeStream(caller, settings);
  }

  /** What {@link #restore} would do now. Changes nothing, and reads no table. */
  public RestorePlan plan(RestoreSpec spec) {
    return fromWire(
        stream
            .follow(
                RestoreServiceGrpc.getRestoreMethod(),
                spec.request.toBuilder().setDryRun(true).build(),
                reply -> {},
                RestoreResponse::hasPlan)
            .getPlan());
  }

  /** As {@link #restore(RestoreSpec, Consumer)}, without reports of progress. */
  public RestorePlan restore(RestoreSpec spec) {
    return restore(spec, progress -> {});
  }

  /**
   * Makes new stores from a backup, and returns when they serve and can be searched. All become
   * visible together, or none does. Errors: BACKUP_FAILED, STORE_ALREADY_EXISTS, and
   * STORE_NOT_FOUND or TIMELINE_NOT_FOUND for what the backup lacks.
   *
   * @param progress called on this thread, first with the plan; if it throws, the restore is
   *     cancelled
   */
  public RestorePlan restore(RestoreSpec spec, Consumer<RestoreProgress> progress) {
    return follow(spec.request, jobId -> {}, progress);
  }

  /**
   * As {@link #restore(RestoreSpec, Consumer)}, but once it is planned, the restore goes on if the
   * connection breaks, the thread is interrupted or a callback throws. {@link
   * TidelineClient#jobs()} follows and cancels it.
   *
   * @param started told of the job's id before any progress
   */
  public RestorePlan restoreAsJob(
      RestoreSpec spec, Consumer<String> started, Consumer<RestoreProgress> progress) {
    return follow(spec.request.toBuilder().setOutliveCall(true).build(), started, progress);
  }

  private RestorePlan follow(
      RestoreRequest request, Consumer<String> started, Consumer<RestoreProgress> progress) {
    AtomicReference<RestorePlan> plan = new AtomicReference<>();
    RestoreResponse last =
        stream.follow(
            RestoreServiceGrpc.getRestoreMethod(),
            request,
            reply -> {
              if (plan.get() == null && !reply.getJobId().isEmpty()) {
                started.accept(reply.getJobId());
              }
              RestorePlan known =
                  plan.updateAndGet(
                      before ->
                          before == null || reply.hasPlan() ? fromWire(reply.getPlan()) : before);
              progress.accept(
                  new RestoreProgress(
                      known,
                      fromWire(reply.getStage()),
                      reply.getFraction(),
                      reply.getBytesDone()));
            },
            reply -> reply.getStage() == RestoreStage.RESTORE_STAGE_DONE);
    return fromWire(last.getPlan());
  }

  private static RestoreProgress.Stage fromWire(RestoreStage stage) {
    return switch (stage) {
      case RESTORE_STAGE_PLANNED -> RestoreProgress.Stage.PLANNED;
      case RESTORE_STAGE_COPYING, RESTORE_STAGE_UNSPECIFIED, UNRECOGNIZED ->
          RestoreProgress.Stage.COPYING;
      case RESTORE_STAGE_INDEXING -> RestoreProgress.Stage.INDEXING;
      case RESTORE_STAGE_DONE -> RestoreProgress.Stage.DONE;
    };
  }

  private static RestorePlan fromWire(io.tideline.proto.v1.RestorePlan plan) {
    return new RestorePlan(
        plan.getNodeId(),
        plan.getTarget(),
        Instant.ofEpochMilli(plan.getTimeMs()),
        plan.getBackupId(),
        plan.getStoresList().stream()
            .map(
                one ->
                    new RestoredStore(
                        WireStores.fromWire(one.getStore()),
                        one.getSourceName(),
                        one.getPartitions(),
                        one.getBytes()))
            .toList(),
        plan.getAccountsList(),
        plan.getIssuersList(),
        plan.getWarningsList());
  }
}
