package io.tideline.it.badinput;

import io.grpc.Status;
import io.tideline.it.harness.Wire;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.RecoverStoreRequest;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The operations of the contract that nodes do not have yet. */
final class UnbuiltOperations {

  private UnbuiltOperations() {}

  static Stream<BadRequest> all() {
    return Stream.of(
        unbuilt(
            "RecoverStore",
            w -> w.stores().recoverStore(RecoverStoreRequest.getDefaultInstance())));
  }

  private static BadRequest unbuilt(String name, Consumer<Wire> send) {
    return BadRequest.refused(
        name, send, Status.Code.UNIMPLEMENTED, ErrorReason.ERROR_REASON_NOT_IMPLEMENTED);
  }
}
