package io.tideline.server.service.admin;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_JOB_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN;

import com.google.common.base.Utf8;
import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.tideline.proto.v1.AdminServiceGrpc;
import io.tideline.proto.v1.CancelJobRequest;
import io.tideline.proto.v1.CancelJobResponse;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.JobInfo;
import io.tideline.proto.v1.JobKind;
import io.tideline.proto.v1.JobState;
import io.tideline.proto.v1.ListJobsRequest;
import io.tideline.proto.v1.ListJobsResponse;
import io.tideline.proto.v1.Need;
import io.tideline.server.cluster.Broadcast;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.job.Job;
import io.tideline.server.job.JobId;
import io.tideline.server.job.Jobs;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BinaryOperator;

/**
 * AdminService.ListJobs and CancelJob. The node that is called asks the one that a job's id names,
 * or else all. Those answer for themselves alone.
 */
public final class JobCalls {

  private static final FieldPath JOB_ID = FieldPath.of("job_id");

  private static final int ID_BYTES_MAX = 128;
  private static final int LIMIT_DEFAULT = 100;
  private static final int LIMIT_MAX = 1_000;
  private static final long PEER_MILLIS_MAX = 5_000;

  /** Most jobs clean up sooner, so that the reply can say CANCELLED. */
  private static final long CANCEL_WAIT_MILLIS = 1_000;

  private static final Comparator<JobInfo> ENDED_LAST =
      Comparator.comparing(job -> Job.isFinal(job.getState()));

  private static final Comparator<JobInfo> LISTED =
      ENDED_LAST
          .thenComparing(JobInfo::getStartTimeMs, Comparator.reverseOrder())
          .thenComparing(JobInfo::getJobId);

  /** All nodes tell of an erasure; some are behind, and only some work on it. */
  private static final BinaryOperator<JobInfo> BETTER_INFORMED =
      BinaryOperator.maxBy(ENDED_LAST.thenComparing(job -> !job.getProgress().isEmpty()));

  private final Jobs jobs;
  private final Members members;
  private final PeerCalls calls;

  public JobCalls(Jobs jobs, Members members, PeerCalls calls) {
    this.jobs = jobs;
    this.members = members;
    this.calls = calls;
  }

  public Reply list(ListJobsRequest request, CallContext context) throws InterruptedException {
    checkLength(request.getJobId());
    Check.known(
        FieldPath.of("kind"),
        request.getKind(),
        request.getKindValue(),
        JobKind.JOB_KIND_ERASURE_VALUE);
    Check.range(
        FieldPath.of("limit"), request.getLimit(), 0, LIMIT_MAX, "0 stands for " + LIMIT_DEFAULT);
    return Reply.of(gather(request, context));
  }

  private ListJobsResponse gather(ListJobsRequest request, CallContext context)
      throws InterruptedException {
    String id = request.getJobId();
    Broadcast.Outcomes<ListJobsResponse> others =
        ask(othersThatKnow(id, context), AdminServiceGrpc.getListJobsMethod(), request, context)
            .parse(ListJobsResponse::parseFrom);
    Map<String, JobInfo> found = new HashMap<>();
    jobs.list().stream()
        .filter(job -> matches(job, request))
        .forEach(job -> found.put(job.getJobId(), job));
    boolean hasMore = false;
    for (ListJobsResponse told : others.answers().values()) {
      told.getJobsList().forEach(job -> found.merge(job.getJobId(), job, BETTER_INFORMED));
      hasMore |= told.getHasMore();
    }
    if (!id.isEmpty() && found.isEmpty()) {
      if (JobId.parse(id).isEmpty() || others.failures().isEmpty()) {
        throw notFound(id);
      }
      refuseIfForgotten(id, others.failures().getFirst());
    }
    int limit = request.getLimit() == 0 ? LIMIT_DEFAULT : request.getLimit();
    return ListJobsResponse.newBuilder()
        .addAllJobs(
            found.values().stream()
                .sorted(LISTED)
                .limit(limit)
                .map(job -> shown(job, context))
                .toList())
        .setHasMore(hasMore || found.size() > limit)
        .addAllSilentNodeIds(others.failedIds())
        .addAllTooOldNodeIds(others.tooOldIds())
        .build();
  }

  private static boolean matches(JobInfo job, ListJobsRequest request) {
    return request.getJobId().isEmpty()
        ? request.getKind() == JobKind.JOB_KIND_UNSPECIFIED || request.getKind() == job.getKind()
        : request.getJobId().equals(job.getJobId());
  }

  public Reply cancel(CancelJobRequest request, CallContext context) throws InterruptedException {
    String id = request.getJobId();
    Check.required(!id.isEmpty(), JOB_ID, "name a job");
    checkLength(id);
    List<Member> others = othersThatKnow(id, context);
    JobInfo job =
        JobId.parse(id).isPresent() && !others.isEmpty()
            ? cancelOn(others.getFirst(), request, context)
            : cancelHere(id, context);
    boolean isCancelled =
        job.getState() == JobState.JOB_STATE_CANCELLING
            || job.getState() == JobState.JOB_STATE_CANCELLED;
    if (!isCancelled && !context.isForwarded()) {
      throw refusal(
          ERROR_REASON_CONDITION_FAILED,
          id,
          "job " + id + " cannot be cancelled: " + job.getWhyNotCancellable());
    }
    return Reply.of(CancelJobResponse.newBuilder().setJob(shown(job, context)).build());
  }

  private JobInfo cancelHere(String id, CallContext context) throws InterruptedException {
    Job<?> job = jobs.running(id).orElse(null);
    if (job == null) {
      return gather(ListJobsRequest.newBuilder().setJobId(id).build(), context).getJobs(0);
    }
    job.cancel();
    if (job.state() == JobState.JOB_STATE_CANCELLING) {
      var _ = job.awaitEnd(Math.min(CANCEL_WAIT_MILLIS, context.millisLeft() / 2));
    }
    return job.describe();
  }

  private JobInfo cancelOn(Member node, CancelJobRequest request, CallContext context)
      throws InterruptedException {
    String id = request.getJobId();
    Broadcast.Outcomes<CancelJobResponse> told =
        ask(List.of(node), AdminServiceGrpc.getCancelJobMethod(), request, context)
            .parse(CancelJobResponse::parseFrom);
    return switch (told.all().getFirst()) {
      case Broadcast.Answered<CancelJobResponse> answered -> answered.answer().getJob();
      case Broadcast.Failed<CancelJobResponse> failed -> {
        refuseIfForgotten(id, failed);
        throw refusal(
            ERROR_REASON_OUTCOME_UNKNOWN,
            id,
            "job %s may go on; %s: %s".formatted(id, node.nodeId(), failed.why()));
      }
    };
  }

  private List<Member> othersThatKnow(String id, CallContext context) {
    Optional<String> owner = JobId.parse(id).map(JobId::nodeId);
    return context.isForwarded()
        ? List.of()
        : members.others().stream()
            .filter(node -> owner.isEmpty() || owner.get().equals(node.nodeId()))
            .toList();
  }

  private <Q extends MessageLite> Broadcast.Outcomes<byte[]> ask(
      List<Member> nodes, MethodDescriptor<Q, ?> method, Q request, CallContext context)
      throws InterruptedException {
    long millis = Math.clamp(context.millisLeft() / 2, 1, PEER_MILLIS_MAX);
    return Broadcast.call(nodes, calls, method, request, millis).await();
  }

  /** Warnings may name accounts and issuers, which only the right secure lists. */
  private static JobInfo shown(JobInfo job, CallContext context) {
    if (job.getWarningsCount() == 0
        || context.isForwarded()
        || context.permit().allows(Need.NEED_SECURE, "")) {
      return job;
    }
    return job.toBuilder()
        .clearWarnings()
        .addWarnings("it has warnings, which only the permission secure shows")
        .build();
  }

  private static void checkLength(String id) {
    Check.bytes(JOB_ID, Utf8.encodedLength(id), ID_BYTES_MAX, "use an id that ListJobs has told");
  }

  private static void refuseIfForgotten(String id, Broadcast.Failed<?> owner) {
    if (owner.status().getCode() == Status.Code.NOT_FOUND) {
      throw refusal(ERROR_REASON_JOB_NOT_FOUND, id, owner.why());
    }
  }

  private FailureException notFound(String id) {
    JobId parsed = JobId.parse(id).orElse(null);
    if (parsed == null) {
      return notFound(id, "the id is wrong, or of an erasure that was completed long ago");
    }
    String node = parsed.nodeId();
    if (!node.equals(members.self().nodeId())) {
      return notFound(id, node + " is not a member of this cluster");
    }
    return notFound(
        id,
        jobs.isSinceStart(parsed)
            ? "%s remembers only the last %d of each kind".formatted(node, Jobs.ENDED_MAX)
            : node
                + " has restarted since, which ends its jobs and forgets them. "
                + advice(parsed));
  }

  private static FailureException notFound(String id, String why) {
    return refusal(ERROR_REASON_JOB_NOT_FOUND, id, "job " + id + " is not known: " + why);
  }

  private static String advice(JobId forgotten) {
    return switch (forgotten.kind()) {
      case "restore" ->
          "Either all stores are restored or none is; `tideline store list` shows which";
      case "backup" -> "`tideline backup list` shows whether the backup was made";
      default -> "Start it again";
    };
  }

  private static FailureException refusal(ErrorReason reason, String id, String message) {
    return Failure.of(reason, message).withField(JOB_ID.toString()).withValue(id).toException();
  }
}
