package io.tideline.client;

import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.tideline.proto.v1.EraseUserRequest;
import io.tideline.proto.v1.ForgetConversationRequest;
import io.tideline.proto.v1.HideMessagesRequest;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.InboxServiceGrpc;
import io.tideline.proto.v1.ListUserConversationsRequest;
import io.tideline.proto.v1.OwnWrite;
import io.tideline.proto.v1.ReadFeedRequest;
import io.tideline.proto.v1.ReadHistoryRequest;
import io.tideline.proto.v1.SyncInboxRequest;
import io.tideline.proto.v1.TotalUnreadRequest;
import io.tideline.proto.v1.UserServiceGrpc;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A messenger's calls about one user. */
record UserCalls(ClientCore core, StoreCalls calls, IdentifierValue user) {

  private static final MethodDescriptor<SyncInboxRequest, ByteString> SYNC =
      EntryPages.unparsed(InboxServiceGrpc.getSyncInboxMethod());
  private static final MethodDescriptor<ListUserConversationsRequest, ByteString> LIST =
      EntryPages.unparsed(UserServiceGrpc.getListUserConversationsMethod());

  UserCalls through(StoreCalls routed) {
    return new UserCalls(core, routed, user);
  }

  CompletableFuture<DevicePage> sync(DevicePosition position, DeviceOptions options) {
    SyncInboxRequest request = request(position, options);
    return core.caller()
        .read(
            SYNC,
            request,
            calls.store(),
            calls.settings(),
            reply -> WireDevicePages.read(request, reply));
  }

  DeviceTail tail(DevicePosition position, DeviceOptions options) {
    // A stream opens in the background, where NOW would skip what is sent meanwhile.
    DevicePage first = position.isNow ? Caller.await(sync(position, options), false) : null;
    SyncInboxRequest request = request(first == null ? position : first.position(), options);
    return new DeviceTail(core, calls.settings(), request).begin(first);
  }

  private SyncInboxRequest request(DevicePosition position, DeviceOptions options) {
    return options
        .toWire()
        .setStore(calls.store())
        .setUser(user)
        .setPosition(position.bytes)
        .setFromNow(position.isNow)
        .setPositionPatches(true)
        .build();
  }

  HistoryPage history(Identifier conversation, HistorySpec spec) {
    ReadHistoryRequest request =
        spec.toWire()
            .setStore(calls.store())
            .setUser(user)
            .setTimeline(WireValues.toWire(conversation))
            .build();
    return new HistoryPage(calls.read(UserServiceGrpc.getReadHistoryMethod(), request));
  }

  FeedPage feed(FeedSpec spec) {
    ReadFeedRequest request =
        spec.toWire().setStore(calls.store()).setUser(user).addAllOwnWrites(ownWrites()).build();
    return new FeedPage(calls.read(UserServiceGrpc.getReadFeedMethod(), request));
  }

  Iterable<Conversation> conversations(ListOptions options) {
    return () ->
        new PageIterator<>(
            pageToken -> ConversationPages.listing(conversationPage(options, pageToken)));
  }

  private ConversationPage conversationPage(ListOptions options, ByteString pageToken) {
    ListUserConversationsRequest.Builder request =
        ListUserConversationsRequest.newBuilder()
            .setStore(calls.store())
            .setUser(user)
            .setAsDelivered(options.isFromInbox)
            .setFromInbox(options.isFromInbox)
            .setPageToken(pageToken);
    if (options.isFromInbox) {
      request.addAllOwnWrites(ownWrites());
    }
    if (options.filter != null) {
      request.setMembershipFilter(WireValues.toWire(options.filter));
    }
    request.putAllCounts(options.wireCounts());
    if (options.messages != null) {
      request.setMessageFilter(WireValues.toWire(options.messages));
    }
    RepeatedPage repeated =
        new RepeatedPage(
            core.caller(), calls.settings(), settings -> list(request.build(), settings));
    return Caller.await(repeated.fetch(), false);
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

  UnreadTotal unread(ListOptions options) {
    TotalUnreadRequest.Builder request =
        TotalUnreadRequest.newBuilder()
            .setStore(calls.store())
            .setUser(user)
            .setAsDelivered(options.isFromInbox);
    if (options.isFromInbox) {
      request.addAllOwnWrites(ownWrites());
    }
    if (options.filter != null) {
      request.setMembershipFilter(WireValues.toWire(options.filter));
    }
    request.putAllCounts(options.wireCounts());
    if (options.messages != null) {
      request.setMessageFilter(WireValues.toWire(options.messages));
    }
    return new UnreadTotal(calls.read(UserServiceGrpc.getTotalUnreadMethod(), request.build()));
  }

  private List<OwnWrite> ownWrites() {
    return core.ownWrites().of(calls.store(), user.getStringValue());
  }

  void hide(TimelineKey conversation, Collection<Long> sequenceIds, long throughSequenceId) {
    HideMessagesRequest request =
        HideMessagesRequest.newBuilder()
            .setStore(calls.store())
            .setUser(user)
            .setTimeline(WireValues.toWire(conversation.identifier()))
            .addAllSequenceIds(sequenceIds)
            .setThroughSequenceId(throughSequenceId)
            .build();
    var reply = calls.write(UserServiceGrpc.getHideMessagesMethod(), request, conversation);
    calls.settings().saw(reply.getSessionToken());
  }

  void forget(TimelineKey conversation) {
    ForgetConversationRequest request =
        ForgetConversationRequest.newBuilder()
            .setStore(calls.store())
            .setUser(user)
            .setTimeline(WireValues.toWire(conversation.identifier()))
            .build();
    var reply = calls.write(UserServiceGrpc.getForgetConversationMethod(), request, conversation);
    calls.settings().saw(reply.getSessionToken());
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
