package io.tideline.client;

import io.tideline.proto.v1.SendSignalRequest;
import io.tideline.proto.v1.SendSignalResponse;
import io.tideline.proto.v1.SignalServiceGrpc;
import java.util.concurrent.CompletableFuture;

/** Changes one signal. Its calls go to the conversation's leader, so they keep their order. */
record SignalSender(StoreCalls calls, TimelineKey conversation, String user, String name) {
  /** Completes with the offset of the next piece; 0 if this one did not fit. */
  CompletableFuture<Integer> send(int offset, String text, long ttlMillis) {
    return call(
        SendSignalRequest.newBuilder()
            .setOffset(offset)
            .setText(text)
            .setTtlMs((int) Math.min(ttlMillis, Integer.MAX_VALUE)));
  }

  CompletableFuture<Integer> clear() {
    return call(SendSignalRequest.newBuilder().setClear(true));
  }

  private CompletableFuture<Integer> call(SendSignalRequest.Builder request) {
    request
        .setStore(conversation.store())
        .setTimeline(WireValues.toWire(conversation.identifier()))
        .setUser(WireNames.toWire(user))
        .setName(Utf8.requireWellFormed(name));
    return Futures.map(
        calls
            .caller()
            .call(
                SignalServiceGrpc.getSendSignalMethod(),
                request.build(),
                WriteKind.READ,
                conversation.store(),
                conversation,
                calls.settings()),
        SendSignalResponse::getNextOffset);
  }
}
