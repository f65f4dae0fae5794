package io.tideline.server.service.messenger.person;

import com.google.protobuf.UnsafeByteOperations;
import io.tideline.proto.internal.v1.OwnIds;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.ListConversationsRequest;
import io.tideline.proto.v1.ListUserConversationsRequest;
import io.tideline.proto.v1.OwnWrite;
import io.tideline.proto.v1.Projection;
import io.tideline.proto.v1.ReadFeedRequest;
import io.tideline.proto.v1.TotalUnreadRequest;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.conversation.ConversationCalls;
import io.tideline.server.service.conversation.Feeds;
import io.tideline.server.service.conversation.MembershipWalks;
import io.tideline.server.service.conversation.UserIndexes;
import io.tideline.server.service.conversation.UserRows;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.routing.DeliveryStores;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.user.UserGate;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.UserValidator;
import java.util.ArrayList;
import java.util.List;

/** UserService.ListUserConversations, TotalUnread and ReadFeed. Holds no state. */
public record UserLists(
    Stores stores,
    UserGate gate,
    ConversationCalls conversations,
    MembershipWalks walks,
    UserIndexes indexes,
    Feeds feeds) {

  public Reply list(ListUserConversationsRequest request, CallContext context) throws Exception {
    UserValidator.validate(request);
    DeliveryStores all = stores.requireDelivery(request.getStore(), context);
    ListConversationsRequest.Builder list =
        listOf(all, request.getUser(), context)
            .setMeta(Projection.getDefaultInstance())
            .putAllCounts(request.getCountsMap())
            .setPageToken(request.getPageToken());
    if (request.hasMessageFilter()) {
      list.setMessageFilter(request.getMessageFilter());
    }
    list.getMembershipsBuilder().setProjection(Projection.getDefaultInstance());
    if (request.hasMembershipFilter()) {
      list.getMembershipsBuilder().setFilter(request.getMembershipFilter());
    }
    if (request.hasLimit()) {
      list.setLimit(request.getLimit());
    }
    List<OwnIds> own = encode(request.getOwnWritesList(), all);
    if (!request.getAsDelivered() && !request.getFromInbox()) {
      return conversations.listMemberships(list.build(), all.memberships(), context);
    }
    context.readWith(all.asDelivered());
    return conversations.listDelivered(
        list.build(), all, indexes, request.getFromInbox(), own, context);
  }

  public Reply totalUnread(TotalUnreadRequest request, CallContext context) throws Exception {
    UserValidator.validate(request);
    DeliveryStores all = stores.requireDelivery(request.getStore(), context);
    ListConversationsRequest.Builder list =
        listOf(all, request.getUser(), context).putAllCounts(request.getCountsMap());
    if (request.hasMessageFilter()) {
      list.setMessageFilter(request.getMessageFilter());
    }
    if (request.hasMembershipFilter()) {
      list.getMembershipsBuilder().setFilter(request.getMembershipFilter());
    }
    if (request.getAsDelivered()) {
      context.readWith(all.asDelivered());
    }
    return Reply.of(
        walks.totalUnread(
            all,
            list.build(),
            request.getAsDelivered() ? indexes : null,
            encode(request.getOwnWritesList(), all),
            context));
  }

  public Reply feed(ReadFeedRequest request, CallContext context) throws Exception {
    UserValidator.validate(request);
    DeliveryStores all = stores.requireDelivery(request.getStore(), context);
    IdentifierValue user = gate.self(all.conversations(), request.getUser(), context);
    context.readWith(all.asDelivered());
    return feeds.read(
        request.toBuilder().setUser(user).build(),
        all,
        encode(request.getOwnWritesList(), all),
        context);
  }

  private static List<OwnIds> encode(List<OwnWrite> writes, DeliveryStores all) {
    List<OwnIds> encoded = new ArrayList<>(writes.size());
    for (OwnWrite write : writes) {
      FieldPath path = UserValidator.OWN_WRITES.index(encoded.size()).field("timeline");
      byte[] conversation =
          Identifiers.encode(
              path, write.hasTimeline(), write.getTimeline(), all.conversations().schema());
      encoded.add(
          OwnIds.newBuilder()
              .setConversation(UnsafeByteOperations.unsafeWrap(conversation))
              .setSent(write.getSentSequenceId())
              .setRead(write.getReadSequenceId())
              .build());
    }
    return encoded;
  }

  private ListConversationsRequest.Builder listOf(
      DeliveryStores all, IdentifierValue named, CallContext context) {
    IdentifierValue user = gate.self(all.conversations(), named, context);
    var _ = all.user(FieldPath.of("user"), user);
    return UserRows.listOf(all.conversations(), user);
  }
}
