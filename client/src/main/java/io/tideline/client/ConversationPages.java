package io.tideline.client;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.ListConversationsResponse;
import io.tideline.proto.v1.TimelineServiceGrpc;
import java.util.concurrent.CompletableFuture;

/** Fetches the pages of {@link TidelineClient#conversations}. */
record ConversationPages(Caller caller, CallSettings settings, ConversationListSpec spec)
    implements PageIterator.Source<Conversation> {

  @Override
  public PageIterator.ListingPage<Conversation> page(ByteString pageToken) {
    ConversationPage page = Caller.await(pageToken.isEmpty() ? first() : fetch(pageToken), false);
    return new PageIterator.ListingPage<>(
        page.conversations(), ByteString.copyFrom(page.nextPageToken()));
  }

  /** The page at which the spec begins. */
  CompletableFuture<ConversationPage> first() {
    return fetch(spec.request().getPageToken());
  }

  private CompletableFuture<ConversationPage> fetch(ByteString pageToken) {
    return Futures.map(
        caller.call(
            TimelineServiceGrpc.getListConversationsMethod(),
            spec.request().toBuilder()
                .setPageToken(pageToken)
                .setRead(settings.readOptions())
                .build(),
            WriteKind.READ,
            spec.request().getStore(),
            settings),
        response -> read(spec.request().getStore(), settings, response));
  }

  static ConversationPage read(
      String store, CallSettings settings, ListConversationsResponse response) {
    settings.saw(response.getSessionToken());
    return new ConversationPage(
        response.getConversationsList().stream().map(wire -> fromWire(store, wire)).toList(),
        response.getNextPageToken());
  }

  private static Conversation fromWire(String store, io.tideline.proto.v1.Conversation wire) {
    return new Conversation(
        new TimelineKey(store, WireValues.fromWire(wire.getTimeline())),
        wire.hasLastMessage() ? WireEntries.fromWire(wire.getLastMessage()) : null,
        wire.getUnreadCount(),
        wire.getUnreadCapped(),
        wire.getCursorSequenceId(),
        WireValues.fromWire(wire.getMeta()),
        WireValues.fromWire(wire.getMembership()),
        WireEntries.fromWire(wire.getCoverage()),
        wire.hasError() ? MultiRead.failure(wire.getError(), store) : null);
  }
}
