package io.tideline.it.badinput;

import static io.tideline.it.badinput.BadRequest.invalid;
import static io.tideline.it.badinput.BadRequest.missing;
import static io.tideline.it.badinput.BadRequest.refused;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FEATURE_NOT_ACTIVE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_NAME;

import io.grpc.Status;
import io.tideline.it.harness.Wire;
import io.tideline.proto.v1.AccessServiceGrpc;
import io.tideline.proto.v1.AccessServiceGrpc.AccessServiceBlockingStub;
import io.tideline.proto.v1.CreateAccessKeyRequest;
import io.tideline.proto.v1.RevokeAccessKeyRequest;
import java.util.stream.Stream;

/** Wrong calls about access keys. */
final class BadAccessKeys {

  private BadAccessKeys() {}

  static Stream<BadRequest> all() {
    return Stream.of(
        missing(
            "access key of no account",
            wire -> access(wire).createAccessKey(CreateAccessKeyRequest.getDefaultInstance()),
            "account"),
        refused(
            "access key on an open node",
            wire ->
                access(wire)
                    .createAccessKey(CreateAccessKeyRequest.newBuilder().setAccount("app").build()),
            Status.Code.FAILED_PRECONDITION,
            ERROR_REASON_FEATURE_NOT_ACTIVE),
        invalid(
            "revocation of an access key by the id of a token",
            wire ->
                access(wire)
                    .revokeAccessKey(
                        RevokeAccessKeyRequest.newBuilder().setAccessKeyId("3f9a0c71be42").build()),
            ERROR_REASON_INVALID_NAME,
            "access_key_id",
            "12 characters",
            "tlk[0-9a-f]{16}"));
  }

  private static AccessServiceBlockingStub access(Wire wire) {
    return AccessServiceGrpc.newBlockingStub(wire.channel());
  }
}
