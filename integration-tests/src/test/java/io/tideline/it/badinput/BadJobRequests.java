package io.tideline.it.badinput;

import static io.tideline.it.badinput.BadRequest.invalid;
import static io.tideline.it.badinput.BadRequest.missing;
import static io.tideline.it.badinput.BadRequest.refused;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_JOB_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_LARGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_UNKNOWN_ENUM_VALUE;

import io.grpc.Status;
import io.tideline.it.harness.Wire;
import io.tideline.proto.v1.AdminServiceGrpc;
import io.tideline.proto.v1.CancelJobRequest;
import io.tideline.proto.v1.ListJobsRequest;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Wrong requests to list and cancel jobs. */
final class BadJobRequests {

  private BadJobRequests() {}

  static Stream<BadRequest> all() {
    return Stream.of(
        missing("cancellation of no job", cancel(""), "job_id"),
        invalid(
            "job id of 129 bytes",
            cancel("j".repeat(129)),
            ERROR_REASON_TOO_LARGE,
            "job_id",
            "129 bytes",
            "128 bytes"),
        refused(
            "cancellation of a job of a stranger",
            cancel("backup-stranger-000000-1"),
            Status.Code.NOT_FOUND,
            ERROR_REASON_JOB_NOT_FOUND),
        refused(
            "job whose number is beyond 64 bits",
            list(ListJobsRequest.newBuilder().setJobId("backup-node-1-000000-" + "9".repeat(20))),
            Status.Code.NOT_FOUND,
            ERROR_REASON_JOB_NOT_FOUND),
        invalid(
            "list of 1,001 jobs",
            list(ListJobsRequest.newBuilder().setLimit(1_001)),
            ERROR_REASON_OUT_OF_RANGE,
            "limit",
            "1001",
            "0..1000"),
        invalid(
            "jobs of an unknown kind",
            list(ListJobsRequest.newBuilder().setKindValue(99)),
            ERROR_REASON_UNKNOWN_ENUM_VALUE,
            "kind",
            "99",
            "0..4"));
  }

  private static Consumer<Wire> list(ListJobsRequest.Builder request) {
    return wire -> AdminServiceGrpc.newBlockingStub(wire.channel()).listJobs(request.build());
  }

  private static Consumer<Wire> cancel(String id) {
    CancelJobRequest request = CancelJobRequest.newBuilder().setJobId(id).build();
    return wire -> AdminServiceGrpc.newBlockingStub(wire.channel()).cancelJob(request);
  }
}
