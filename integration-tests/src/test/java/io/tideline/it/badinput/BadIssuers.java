package io.tideline.it.badinput;

import static io.tideline.it.badinput.BadRequest.invalid;
import static io.tideline.it.badinput.BadRequest.missing;
import static io.tideline.it.badinput.BadRequest.refused;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ISSUER_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;

import io.grpc.Status;
import io.tideline.it.harness.Wire;
import io.tideline.proto.v1.AccessServiceGrpc;
import io.tideline.proto.v1.AccessServiceGrpc.AccessServiceBlockingStub;
import io.tideline.proto.v1.AlterIssuerRequest;
import io.tideline.proto.v1.CreateIssuerRequest;
import io.tideline.proto.v1.DropIssuerRequest;
import io.tideline.proto.v1.IssuerKey;
import io.tideline.proto.v1.ListIssuersRequest;
import io.tideline.proto.v1.RevokeUserRequest;
import java.util.stream.Stream;

/** Wrong calls about issuers, one for each method; UserTokensTest has each field. */
final class BadIssuers {

  private BadIssuers() {}

  static Stream<BadRequest> all() {
    return Stream.of(
        invalid(
            "issuer whose tokens last less than a second",
            wire ->
                access(wire)
                    .createIssuer(
                        CreateIssuerRequest.newBuilder().setName("app").setTtlMaxMs(900).build()),
            ERROR_REASON_OUT_OF_RANGE,
            "ttl_max_ms",
            "900",
            "1000..2592000000"),
        invalid(
            "key that is no key",
            wire ->
                access(wire)
                    .alterIssuer(
                        AlterIssuerRequest.newBuilder()
                            .setName("app")
                            .addAddKeys(
                                IssuerKey.newBuilder().setKeyId("1").setPublicKeyPem("secret"))
                            .build()),
            ERROR_REASON_OUT_OF_RANGE,
            "add_keys[0].public_key_pem",
            "",
            ""),
        missing(
            "revocation of nobody",
            wire ->
                access(wire).revokeUser(RevokeUserRequest.newBuilder().setIssuer("app").build()),
            "user"),
        missing(
            "drop of no issuer",
            wire -> access(wire).dropIssuer(DropIssuerRequest.getDefaultInstance()),
            "name"),
        refused(
            "list of an unknown issuer",
            wire ->
                access(wire).listIssuers(ListIssuersRequest.newBuilder().setName("app").build()),
            Status.Code.NOT_FOUND,
            ERROR_REASON_ISSUER_NOT_FOUND));
  }

  private static AccessServiceBlockingStub access(Wire wire) {
    return AccessServiceGrpc.newBlockingStub(wire.channel());
  }
}
