package io.tideline.client;

import io.tideline.proto.v1.AwaitDeliveryRequest;
import io.tideline.proto.v1.DeliveryServiceGrpc;
import java.util.concurrent.CompletableFuture;

/** Appends whose sender must be a member, and the wait for their delivery. */
record MemberSends(ClientCore core, CallSettings settings) {

  AppendResult send(AppendItem item, String sender, long ttlMillis) {
    AppendItem sent = core.prepare(item);
    return Caller.await(
        sendAsync(sent, sender, ttlMillis),
        true,
        interrupted -> {
          throw new TidelineException(
              withItem(interrupted.failure(), sent, ttlMillis), interrupted);
        });
  }

  CompletableFuture<AppendResult> sendAsync(AppendItem item, String sender, long ttlMillis) {
    AppendItem sent = core.prepare(item);
    return core.caller()
        .call(
            WireBatches.APPEND,
            () -> request(sent, sender, ttlMillis),
            BatchCall.kind(sent),
            sent.timeline().store(),
            sent.timeline(),
            settings,
            response -> {
              settings.saw(response.getSessionToken());
              core.ownWrites().sent(sent.timeline(), sender, response.getSequenceId());
              return WireEntries.fromWire(response);
            },
            failure -> withItem(failure.failure(), sent, ttlMillis).toException());
  }

  private byte[] request(AppendItem item, String sender, long ttlMillis) {
    return WireBatches.single(
        item, core.caller().clock().epochMillis(), WireNames.toWire(sender), ttlMillis);
  }

  /** An item has no TTL, so appending it again would keep a disappearing message for ever. */
  private static Failure withItem(Failure failure, AppendItem sent, long ttlMillis) {
    return ttlMillis == 0 ? failure.withAppendItem(sent) : failure;
  }

  void awaitDelivery(TimelineKey conversation, long sequenceId) {
    AwaitDeliveryRequest request =
        AwaitDeliveryRequest.newBuilder()
            .setStore(conversation.store())
            .setTimeline(WireValues.toWire(conversation.identifier()))
            .setSequenceId(sequenceId)
            .build();
    Caller.await(
        core.caller()
            .call(
                DeliveryServiceGrpc.getAwaitDeliveryMethod(),
                request,
                WriteKind.READ,
                conversation.store(),
                conversation,
                settings),
        false);
  }
}
