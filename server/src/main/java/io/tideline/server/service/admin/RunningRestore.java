package io.tideline.server.service.admin;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_BACKUP_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN;

import io.tideline.proto.v1.JobKind;
import io.tideline.proto.v1.RestorePlan;
import io.tideline.proto.v1.RestoreRequest;
import io.tideline.proto.v1.RestoreResponse;
import io.tideline.proto.v1.RestoreStage;
import io.tideline.server.backup.restore.RestoreException;
import io.tideline.server.backup.restore.RestoreOrder;
import io.tideline.server.backup.restore.Restores;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.job.Job;
import io.tideline.server.job.Job.Outcome;
import io.tideline.server.job.Job.Progress;
import io.tideline.server.job.Jobs;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.OpenStream;
import io.tideline.server.service.call.Outbound;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.Failure;
import java.io.IOException;
import java.time.Instant;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One restore as a job, which reports to its caller for as long as that listens.
 *
 * <p>Threading: reports come from one thread at a time; the caller's end from any.
 */
final class RunningRestore {

  private static final Logger LOG = LoggerFactory.getLogger(RunningRestore.class);

  private final Restores restores;
  private final RestoredIndexes indexes;
  private final RestoredDelivery delivery;
  private final MonotonicClock monotonic;
  private final RestoreOrder order;
  private final RestoreRequest request;
  private final Outbound out;

  private volatile boolean isCallerGone;

  /** A caller who leaves before this could not follow the job, so it never outlives that one. */
  private volatile boolean isIdSent;

  RunningRestore(
      Restores restores,
      RestoredIndexes indexes,
      RestoredDelivery delivery,
      MonotonicClock monotonic,
      RestoreOrder order,
      Outbound out) {
    this.restores = restores;
    this.indexes = indexes;
    this.delivery = delivery;
    this.monotonic = monotonic;
    this.order = order;
    this.request = order.request();
    this.out = out;
  }

  OpenStream start(Jobs jobs, CallContext context) {
    long startMillis = monotonic.millis();
    Job<RestorePlan> job = jobs.start(JobKind.JOB_KIND_RESTORE, subject(), this::run);
    context.permit().note("job_id", job.id());
    var _ = job.outcome().thenAccept(end -> answer(job, end, monotonic.millis() - startMillis));
    return new OpenStream() {
      @Override
      public void ready() {
        // A caller who is slow misses reports of progress.
      }

      @Override
      public void ended() {
        isCallerGone = true;
        if (!request.getOutliveCall() || !isIdSent) {
          job.cancel();
        }
      }
    };
  }

  private String subject() {
    return (request.getDryRun() ? "dry run: " : "")
        + (request.getTimelinesCount() > 0 ? "timelines of " : "")
        + (request.getStore().isEmpty() ? "all stores" : "store " + request.getStore())
        + (request.getNewName().equals(request.getStore()) ? "" : " as " + request.getNewName())
        + " from "
        + request.getTarget();
  }

  private RestorePlan run(Job<RestorePlan> job) throws InterruptedException {
    try {
      job.report(Progress.of("planning"));
      RestorePlan plan = restores.run(order, job, report -> report(job, report));
      if (request.getDryRun()) {
        job.report(Progress.of("planned; nothing was restored"));
        return plan;
      }
      job.warn(plan.getWarningsList());
      RestorePlan repaired = delivery.await(plan, out, job);
      RestorePlan indexed = indexes.await(repaired, out, report -> report(job, report));
      job.warn(indexed.getWarningsList());
      job.report(Progress.of("restored as of " + Instant.ofEpochMilli(plan.getTimeMs())));
      return indexed;
    } catch (InterruptedException e) {
      throw e;
    } catch (Exception | Error e) {
      Failure failure = e instanceof IOException io ? failed(io) : CallErrors.toFailure(e);
      job.explainFailure(
          request.getTimelinesCount() == 0
              ? failure.message()
              : failure.reason().name().substring("ERROR_REASON_".length())
                  + "; the message may name a timeline, so only the caller was sent it");
      throw failure.toException();
    }
  }

  private static Failure failed(IOException e) {
    LOG.debug("a restore has failed", e);
    Failure failure =
        e instanceof RestoreException refusal
            ? Failure.of(refusal.reason(), String.valueOf(e.getMessage()))
                .withStore(refusal.store())
            : Failure.of(ERROR_REASON_BACKUP_FAILED, "nothing was restored: " + e.getMessage());
    // The message may name a timeline, which a log must not keep.
    LOG.info("a restore has ended with {}", failure.reason());
    return failure;
  }

  private void report(Job<?> job, RestoreResponse report) {
    boolean isIndexing = report.getStage() == RestoreStage.RESTORE_STAGE_INDEXING;
    job.report(Progress.of(isIndexing ? "building indexes" : "copying", report.getFraction(), 1));
    if (report.hasPlan()) {
      job.warn(report.getPlan().getWarningsList());
    }
    if (!isCallerGone && (report.hasPlan() || out.isReady())) {
      isIdSent = true;
      out.send(Reply.of(report.toBuilder().setJobId(job.id()).build()));
    }
  }

  private void answer(Job<?> job, Outcome<RestorePlan> outcome, long millis) {
    if (isCallerGone) {
      return;
    }
    if (outcome instanceof Outcome.Succeeded<RestorePlan>(RestorePlan plan)
        && !request.getDryRun()) {
      out.send(
          Reply.of(
              RestoreResponse.newBuilder()
                  .setJobId(job.id())
                  .setStage(RestoreStage.RESTORE_STAGE_DONE)
                  .setPlan(plan)
                  .setFraction(1)
                  .setBytesDone(RestoredIndexes.bytesOf(plan))
                  .setDurationMs(millis)
                  .build()));
    }
    out.close(
        switch (outcome) {
          case Outcome.Succeeded<RestorePlan> _ -> null;
          case Outcome.Failed<RestorePlan>(Throwable cause) -> CallErrors.toFailure(cause);
          case Outcome.Cancelled<RestorePlan> _ ->
              Failure.of(
                      ERROR_REASON_BACKUP_FAILED,
                      "nothing was restored: job " + job.id() + " was cancelled")
                  .withField("job_id")
                  .withValue(job.id());
          case Outcome.Stopped<RestorePlan> _ ->
              Failure.of(
                  ERROR_REASON_OUTCOME_UNKNOWN,
                  "the node stopped during the restore. Either all stores are restored or none is;"
                      + " `tideline store list` shows which");
        });
  }
}
