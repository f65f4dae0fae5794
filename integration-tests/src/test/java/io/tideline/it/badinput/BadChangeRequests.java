package io.tideline.it.badinput;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FEATURE_NOT_ACTIVE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_NAME;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_TOKEN;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tideline.it.harness.Wire;
import io.tideline.proto.v1.ChangeServiceGrpc;
import io.tideline.proto.v1.ConsumerServiceGrpc;
import io.tideline.proto.v1.LeaseSharesRequest;
import io.tideline.proto.v1.ReadChangesRequest;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Wrong requests about changes, as far as they need no store with a change stream. */
final class BadChangeRequests {
  private BadChangeRequests() {}

  static Stream<BadRequest> all() {
    return Stream.of(
        BadRequest.invalid(
            "a page of 1,001 changes",
            read(ReadChangesRequest.newBuilder().setLimit(1_001)),
            ERROR_REASON_OUT_OF_RANGE,
            "limit",
            "1001",
            "1..1000"),
        BadRequest.invalid(
            "a negative wait for changes",
            read(ReadChangesRequest.newBuilder().setWaitMs(-1)),
            ERROR_REASON_OUT_OF_RANGE,
            "wait_ms",
            "-1",
            "0..30000"),
        BadRequest.invalid(
            "a position that is none",
            read(ReadChangesRequest.newBuilder().setPosition(ByteString.copyFromUtf8("abc"))),
            ERROR_REASON_INVALID_TOKEN,
            "position",
            "3 bytes",
            "a position that this stream has given"),
        BadRequest.invalid(
            "a consumer with a capital",
            lease("Push"),
            ERROR_REASON_INVALID_NAME,
            "consumer",
            "Push",
            "[a-z][a-z0-9_-]{0,62}"),
        BadRequest.refused(
            "a consumer of a store without a change stream",
            lease("push"),
            Status.Code.FAILED_PRECONDITION,
            ERROR_REASON_FEATURE_NOT_ACTIVE));
  }

  private static Consumer<Wire> read(ReadChangesRequest.Builder request) {
    return wire ->
        ChangeServiceGrpc.newBlockingStub(wire.channel())
            .readChanges(request.setStore(Samples.DENSE).build());
  }

  private static Consumer<Wire> lease(String consumer) {
    LeaseSharesRequest request =
        LeaseSharesRequest.newBuilder()
            .setStore(Samples.DENSE)
            .setConsumer(consumer)
            .setWorker("w")
            .build();
    return wire -> ConsumerServiceGrpc.newBlockingStub(wire.channel()).leaseShares(request);
  }
}
