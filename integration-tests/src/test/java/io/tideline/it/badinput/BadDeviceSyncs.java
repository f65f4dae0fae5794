package io.tideline.it.badinput;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_STORE_NOT_FOUND;

import io.grpc.Status;
import io.tideline.it.harness.Wire;
import io.tideline.proto.v1.InboxServiceGrpc;
import io.tideline.proto.v1.SyncInboxRequest;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Wrong requests of devices, as far as they need no store with delivery. */
final class BadDeviceSyncs {
  private BadDeviceSyncs() {}

  static Stream<BadRequest> all() {
    return Stream.of(
        BadRequest.invalid(
            "a device's page of 1,001 events",
            sync(request().setLimit(1_001)),
            ERROR_REASON_OUT_OF_RANGE,
            "limit",
            "1001",
            "1..1000"),
        BadRequest.invalid(
            "a device's tail in pages of no events",
            tail(request().setLimit(0)),
            ERROR_REASON_OUT_OF_RANGE,
            "limit",
            "0",
            "1..1000"),
        BadRequest.refused(
            "a device's sync of an unknown store",
            sync(request().setStore("nowhere")),
            Status.Code.NOT_FOUND,
            ERROR_REASON_STORE_NOT_FOUND));
  }

  private static SyncInboxRequest.Builder request() {
    return SyncInboxRequest.newBuilder()
        .setStore(Samples.DENSE)
        .setUser(Samples.TIMELINE.getFields(0));
  }

  private static Consumer<Wire> sync(SyncInboxRequest.Builder request) {
    return wire -> InboxServiceGrpc.newBlockingStub(wire.channel()).syncInbox(request.build());
  }

  private static Consumer<Wire> tail(SyncInboxRequest.Builder request) {
    return wire ->
        InboxServiceGrpc.newBlockingStub(wire.channel()).tailInbox(request.build()).next();
  }
}
