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
          throw new TidelineException(explain(interrupted.failure(), sent, ttlMillis), interrupted);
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
            failure -> explain(failure.failure(), sent, ttlMillis).toException());
  }

  private byte[] request(AppendItem item, String sender, long ttlMillis) {
    return WireBatches.single(
        item, core.caller().clock().epochMillis(), WireNames.toWire(sender), ttlMillis);
  }

  /** An item has no TTL, so appending it again would keep a disappearing message for ever. */
  private static Failure explain(Failure failure, AppendItem sent, long ttlMillis) {
    Failure explained = ofOlderNode(failure, ttlMillis);
    return ttlMillis == 0 ? explained.withAppendItem(sent) : explained;
  }

  /** An older node discards a member's message, and misses the plain one. */
  private static Failure ofOlderNode(Failure failure, long ttlMillis) {
    if (failure.code() != ErrorCode.REQUIRED || !failure.field().equals("message")) {
      return failure;
    }
    Failure refusal =
        ttlMillis == 0
            ? OlderNodes.refusal("a send")
            : OlderNodes.refusal("a send with a TTL", "0.6");
    return refusal.withVerdict(false, failure.isOutcomeUnknown()).withAttempts(failure.attempts());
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
