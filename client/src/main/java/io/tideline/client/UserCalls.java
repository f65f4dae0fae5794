package io.tideline.client;

import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.tideline.proto.v1.EraseUserRequest;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.InboxServiceGrpc;
import io.tideline.proto.v1.ListUserConversationsRequest;
import io.tideline.proto.v1.ReadHistoryRequest;
import io.tideline.proto.v1.SyncInboxRequest;
import io.tideline.proto.v1.TotalUnreadRequest;
import io.tideline.proto.v1.UserServiceGrpc;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A messenger's calls about one user. */
record UserCalls(ClientCore core, StoreCalls calls, IdentifierValue user) {

  private static final MethodDescriptor<SyncInboxRequest, ByteString> SYNC =
      EntryPages.unparsed(InboxServiceGrpc.getSyncInboxMethod());
  private static final MethodDescriptor<ListUserConversationsRequest, ByteString> LIST =
      EntryPages.unparsed(UserServiceGrpc.getListUserConversationsMethod());

  UserCalls through(StoreCalls routed) {
    return new UserCalls(core, routed, user);
  }

  CompletableFuture<DevicePage> sync(DevicePosition position, int limit) {
    return core.caller()
        .read(
            SYNC, request(position, limit), calls.store(), calls.settings(), WireDevicePages::read);
  }

  DeviceTail tail(DevicePosition position, int limit) {
    // A stream opens in the background, where NOW would skip what is sent meanwhile.
    DevicePage first = position.isNow ? Caller.await(sync(position, limit), false) : null;
    SyncInboxRequest request = request(first == null ? position : first.position(), limit);
    return new DeviceTail(core, calls.settings(), request).begin(first);
  }

  private SyncInboxRequest request(DevicePosition position, int limit) {
    return SyncInboxRequest.newBuilder()
        .setStore(calls.store())
        .setUser(user)
        .setPosition(position.bytes)
        .setFromNow(position.isNow)
        .setLimit(limit)
        .build();
  }

  HistoryPage history(Identifier conversation, long beforeSequenceId, int limit) {
    ReadHistoryRequest request =
        ReadHistoryRequest.newBuilder()
            .setStore(calls.store())
            .setUser(user)
            .setTimeline(WireValues.toWire(conversation))
            .setBeforeSequenceId(beforeSequenceId)
            .setLimit(limit)
            .build();
    return new HistoryPage(calls.read(UserServiceGrpc.getReadHistoryMethod(), request));
  }

  Iterable<Conversation> conversations(@Nullable Filter filter) {
    return () -> new PageIterator<>(pageToken -> conversationPage(filter, pageToken));
  }

  private PageIterator.ListingPage<Conversation> conversationPage(
      @Nullable Filter filter, ByteString pageToken) {
    ListUserConversationsRequest.Builder request =
        ListUserConversationsRequest.newBuilder()
            .setStore(calls.store())
            .setUser(user)
            .setPageToken(pageToken);
    if (filter != null) {
      request.setMembershipFilter(WireValues.toWire(filter));
    }
    RepeatedPage page =
        new RepeatedPage(
            core.caller(), calls.settings(), settings -> list(request.build(), settings));
    return ConversationPages.listing(Caller.await(page.fetch(), false));
  }

  private CompletableFuture<ConversationPage> list(
      ListUserConversationsRequest request, CallSettings settings) {
    return core.caller()
        .read(
            LIST,
            request,
            calls.store(),
            settings,
            reply -> WireConversations.read(calls.store(), reply, settings::saw));
  }

  UnreadTotal unread(@Nullable Filter filter) {
    TotalUnreadRequest.Builder request =
        TotalUnreadRequest.newBuilder().setStore(calls.store()).setUser(user);
    if (filter != null) {
      request.setMembershipFilter(WireValues.toWire(filter));
    }
    return new UnreadTotal(calls.read(UserServiceGrpc.getTotalUnreadMethod(), request.build()));
  }

  ErasureReport erase(boolean withMessages, Consumer<String> progress) {
    EraseUserRequest request =
        EraseUserRequest.newBuilder()
            .setStore(calls.store())
            .setUser(user)
            .setWithMessages(withMessages)
            .setRequestId(core.requestIds().next())
            .build();
    return StoreClient.awaitErasure(
        () -> calls.write(UserServiceGrpc.getEraseUserMethod(), request, null).getErasure(),
        progress);
  }
}
