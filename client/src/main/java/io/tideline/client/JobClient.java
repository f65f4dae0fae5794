package io.tideline.client;

import io.grpc.Status;
import io.tideline.proto.v1.AdminServiceGrpc;
import io.tideline.proto.v1.CancelJobRequest;
import io.tideline.proto.v1.ListJobsRequest;
import io.tideline.proto.v1.ListJobsResponse;

/**
 * Follows and cancels backups, restores, compactions and erasures, through any node. Get it from
 * {@link TidelineClient#jobs()}. Looking needs the right MONITOR, and cancelling needs OPERATE.
 *
 * <p>A node remembers the last 50 jobs of each kind. A restart ends its jobs and forgets them,
 * except for erasures.
 *
 * <p>Thread-safe. Every method blocks and throws {@link TidelineException}.
 */
public final class JobClient {

  private final Caller caller;
  private final CallSettings settings;

  JobClient(Caller caller, CallSettings settings) {
    this.caller = caller;
    this.settings = settings;
  }

  /**
   * The jobs of all nodes.
   *
   * @param limit 1 to 1,000
   */
  public JobList list(int limit) {
    return ask(ListJobsRequest.newBuilder().setLimit(limit));
  }

  /** As {@link #list(int)}, of one kind. */
  public JobList list(Job.Kind kind, int limit) {
    if (kind == Job.Kind.UNKNOWN) {
      throw new IllegalArgumentException("kind is UNKNOWN; name another, or list all jobs");
    }
    return ask(ListJobsRequest.newBuilder().setKind(kind.wire).setLimit(limit));
  }

  /** One job. Errors: JOB_NOT_FOUND; UNAVAILABLE if its node does not answer. */
  public Job get(String jobId) {
    if (jobId.isEmpty()) {
      throw new IllegalArgumentException("jobId is empty; name a job");
    }
    JobList found = ask(ListJobsRequest.newBuilder().setJobId(jobId));
    if (found.jobs().isEmpty()) {
      String message =
          "the state of job %s is not known, because %s does not answer"
              .formatted(jobId, String.join(", ", found.silentNodeIds()));
      throw new TidelineException(
          Failure.local(ErrorCode.UNAVAILABLE, Status.Code.UNAVAILABLE, message), null);
    }
    return found.jobs().get(0);
  }

  /**
   * Cancels a job, and returns it as CANCELLED, or as CANCELLING while it cleans up. May be
   * repeated. Errors: JOB_NOT_FOUND; CONDITION_FAILED if it cannot be cancelled.
   */
  public Job cancel(String jobId) {
    CancelJobRequest request = CancelJobRequest.newBuilder().setJobId(jobId).build();
    return new Job(
        Caller.await(
                caller.call(
                    AdminServiceGrpc.getCancelJobMethod(),
                    request,
                    WriteKind.REPEATABLE,
                    "",
                    settings),
                true)
            .getJob());
  }

  private JobList ask(ListJobsRequest.Builder request) {
    ListJobsResponse reply =
        Caller.await(
            caller.call(
                AdminServiceGrpc.getListJobsMethod(),
                request.build(),
                WriteKind.READ,
                "",
                settings),
            false);
    return new JobList(
        reply.getJobsList().stream().map(Job::new).toList(),
        reply.getHasMore(),
        reply.getSilentNodeIdsList());
  }
}
