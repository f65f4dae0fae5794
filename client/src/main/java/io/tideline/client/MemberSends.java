package io.tideline.client;

import io.tideline.proto.v1.AwaitDeliveryRequest;
import io.tideline.proto.v1.DeliveryServiceGrpc;
import java.util.concurrent.CompletableFuture;

/** Appends whose sender must be a member, and the wait for their delivery. */
record MemberSends(ClientCore core, CallSettings settings) {

  AppendResult send(AppendItem item, String sender) {
    AppendItem sent = core.prepare(item);
    return Caller.await(
        sendAsync(sent, sender),
        true,
        interrupted -> {
          throw interrupted.withAppendItem(sent);
        });
  }

  CompletableFuture<AppendResult> sendAsync(AppendItem item, String sender) {
    AppendItem sent = core.prepare(item);
    return core.caller()
        .call(
            WireBatches.APPEND,
            () -> request(sent, sender),
            BatchCall.kind(sent),
            sent.timeline().store(),
            sent.timeline(),
            settings,
            response -> {
              settings.saw(response.getSessionToken());
              return WireEntries.fromWire(response);
            },
            failure -> explain(failure.failure()).withAppendItem(sent).toException());
  }

  private byte[] request(AppendItem item, String sender) {
    return WireBatches.single(item, core.caller().clock().epochMillis(), WireNames.toWire(sender));
  }

  /** An older node discards a member's message, and misses the plain one. */
  private static Failure explain(Failure failure) {
    return failure.code() == ErrorCode.REQUIRED && failure.field().equals("message")
        ? OlderNodes.refusal("a send")
            .withVerdict(false, failure.isOutcomeUnknown())
            .withAttempts(failure.attempts())
        : failure;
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
