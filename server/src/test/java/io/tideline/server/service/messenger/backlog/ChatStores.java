package io.tideline.server.service.messenger.backlog;

import io.tideline.proto.v1.ChangeMembersRequest;
import io.tideline.proto.v1.CreateStoreRequest;
import io.tideline.proto.v1.DeliveryOptions;
import io.tideline.proto.v1.IdentifierType;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.MemberServiceGrpc;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.node.TestNode;
import java.util.List;

/** The store "chat", which delivers to "inboxes" and "memberships". */
public final class ChatStores {
  private ChatStores() {}

  public static void create(TestNode node) {
    node.createStore("inboxes", SequenceMode.SEQUENCE_MODE_DENSE);
    CreateStoreRequest.Builder memberships = CreateStoreRequest.newBuilder().setName("memberships");
    for (String field : List.of("user", "conversation")) {
      memberships
          .addIdentifierSchemaBuilder()
          .setName(field)
          .setType(IdentifierType.IDENTIFIER_TYPE_STRING);
    }
    node.stores().createStore(memberships.build());
    node.createStore(
        "chat",
        StoreOptions.newBuilder()
            .setDelivery(
                DeliveryOptions.newBuilder()
                    .setInboxStore("inboxes")
                    .setMembershipStore("memberships"))
            .build());
  }

  /** Joins the conversation "team". */
  public static void join(TestNode node, String user) {
    MemberServiceGrpc.newBlockingStub(node.channel())
        .changeMembers(
            ChangeMembersRequest.newBuilder()
                .setStore("chat")
                .setTimeline(TestNode.timeline("team"))
                .addJoin(IdentifierValue.newBuilder().setStringValue(user))
                .build());
  }
}
