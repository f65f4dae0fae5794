package io.tideline.server.service.person;

import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.ListConversationsRequest;
import io.tideline.proto.v1.ListUserConversationsRequest;
import io.tideline.proto.v1.Projection;
import io.tideline.proto.v1.TotalUnreadRequest;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.conversation.ConversationCalls;
import io.tideline.server.service.conversation.MembershipWalks;
import io.tideline.server.service.conversation.UserIndexes;
import io.tideline.server.service.conversation.UserRows;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.routing.DeliveryStores;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.user.UserGate;
import io.tideline.server.service.validate.UserValidator;

/** UserService.ListUserConversations and TotalUnread. Holds no state. */
public final class UserLists {
  private final Stores stores;
  private final UserGate gate;
  private final ConversationCalls conversations;
  private final MembershipWalks walks;
  private final UserIndexes indexes;

  public UserLists(
      Stores stores,
      UserGate gate,
      ConversationCalls conversations,
      MembershipWalks walks,
      UserIndexes indexes) {
    this.indexes = indexes;
    this.stores = stores;
    this.gate = gate;
    this.conversations = conversations;
    this.walks = walks;
  }

  public Reply list(ListUserConversationsRequest request, CallContext context) throws Exception {
    UserValidator.validate(request);
    DeliveryStores all = stores.requireDelivery(request.getStore(), context);
    ListConversationsRequest.Builder list =
        listOf(all, request.getUser(), context)
            .setMeta(Projection.getDefaultInstance())
            .setPageToken(request.getPageToken());
    list.getMembershipsBuilder().setProjection(Projection.getDefaultInstance());
    if (request.hasMembershipFilter()) {
      list.getMembershipsBuilder().setFilter(request.getMembershipFilter());
    }
    if (request.hasLimit()) {
      list.setLimit(request.getLimit());
    }
    return request.getAsDelivered()
        ? conversations.listDelivered(list.build(), all, indexes, context)
        : conversations.listMemberships(list.build(), all.memberships(), context);
  }

  public Reply totalUnread(TotalUnreadRequest request, CallContext context) throws Exception {
    UserValidator.validate(request);
    DeliveryStores all = stores.requireDelivery(request.getStore(), context);
    ListConversationsRequest.Builder list = listOf(all, request.getUser(), context);
    if (request.hasMembershipFilter()) {
      list.getMembershipsBuilder().setFilter(request.getMembershipFilter());
    }
    return Reply.of(
        walks.totalUnread(all, list.build(), request.getAsDelivered() ? indexes : null, context));
  }

  private ListConversationsRequest.Builder listOf(
      DeliveryStores all, IdentifierValue named, CallContext context) {
    IdentifierValue user = gate.self(all.conversations(), named, context);
    var _ = all.user(FieldPath.of("user"), user);
    return UserRows.listOf(all.conversations(), user);
  }
}
