package io.tideline.client;

import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.tideline.proto.v1.ListConversationsRequest;
import io.tideline.proto.v1.TimelineServiceGrpc;
import java.util.concurrent.CompletableFuture;

/** Fetches the pages of {@link TidelineClient#conversations}. */
record ConversationPages(Caller caller, CallSettings settings, ConversationListSpec spec)
    implements PageIterator.Source<Conversation> {

  private static final MethodDescriptor<ListConversationsRequest, ByteString> LIST =
      EntryPages.unparsed(TimelineServiceGrpc.getListConversationsMethod());

  @Override
  public PageIterator.ListingPage<Conversation> page(ByteString pageToken) {
    return listing(Caller.await(pageToken.isEmpty() ? first() : fetch(pageToken), false));
  }

  static PageIterator.ListingPage<Conversation> listing(ConversationPage page) {
    return new PageIterator.ListingPage<>(
        page.conversations(), ByteString.copyFrom(page.nextPageToken()));
  }

  /** The page at which the spec begins. */
  CompletableFuture<ConversationPage> first() {
    return fetch(spec.request().getPageToken());
  }

  private CompletableFuture<ConversationPage> fetch(ByteString pageToken) {
    return new RepeatedPage(caller, settings, rest -> fetchOnce(pageToken, rest)).fetch();
  }

  private CompletableFuture<ConversationPage> fetchOnce(ByteString pageToken, CallSettings rest) {
    return Futures.map(
        caller.call(
            LIST,
            spec.request().toBuilder()
                .setPageToken(pageToken)
                .setRead(settings.readOptions())
                .build(),
            WriteKind.READ,
            spec.request().getStore(),
            rest),
        reply -> WireConversations.read(spec.request().getStore(), reply, settings::saw));
  }
}
