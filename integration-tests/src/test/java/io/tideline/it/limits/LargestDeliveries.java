package io.tideline.it.limits;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.tideline.it.harness.Wire;
import io.tideline.proto.v1.AdoptMembersRequest;
import io.tideline.proto.v1.AwaitDeliveryRequest;
import io.tideline.proto.v1.ChangeConversationRequest;
import io.tideline.proto.v1.ChangeMembersRequest;
import io.tideline.proto.v1.ChangeServiceGrpc;
import io.tideline.proto.v1.ChangeStart;
import io.tideline.proto.v1.CreateStoreRequest;
import io.tideline.proto.v1.DeliveryServiceGrpc;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.IdentifierType;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.InboxServiceGrpc;
import io.tideline.proto.v1.ListMembersRequest;
import io.tideline.proto.v1.ListReactionsRequest;
import io.tideline.proto.v1.ListUserConversationsRequest;
import io.tideline.proto.v1.MemberServiceGrpc;
import io.tideline.proto.v1.QueryMembersRequest;
import io.tideline.proto.v1.ReadChangesRequest;
import io.tideline.proto.v1.ReadFeedRequest;
import io.tideline.proto.v1.ReadHistoryRequest;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.SyncInboxRequest;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.TotalUnreadRequest;
import io.tideline.proto.v1.UpdateMemberRequest;
import io.tideline.proto.v1.UserServiceGrpc;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** As {@link LargestRequests}, of the calls of a messenger whose request or reply can be large. */
@NullMarked
final class LargestDeliveries {
  private static final String STORE = "chat";
  private static final int PAGE = 1_000;
  private static final int CONVERSATIONS = 12;
  private static final String LARGE_TEXT = "x".repeat(900_000);
  private static final IdentifierValue USER = Wire.identifierValue("ana");
  private static final TimelineId GROUP = Wire.id("g".repeat(3_500));

  private LargestDeliveries() {}

  /** Gives one user conversations with large messages. */
  static void prepare(Wire wire) {
    wire.createStore("inboxes", StoreOptions.getDefaultInstance());
    wire.stores()
        .createStore(
            CreateStoreRequest.newBuilder()
                .setName("memberships")
                .addIdentifierSchema(Wire.field("user", IdentifierType.IDENTIFIER_TYPE_STRING))
                .addIdentifierSchema(
                    Wire.field("conversation", IdentifierType.IDENTIFIER_TYPE_STRING))
                .build());
    StoreOptions.Builder options = StoreOptions.newBuilder();
    options.getDeliveryBuilder().setInboxStore("inboxes").setMembershipStore("memberships");
    options.getChangesBuilder().setRetentionMs(3_600_000);
    wire.createStore(STORE, options.build());
    for (int i = 0; i < CONVERSATIONS; i++) {
      MemberServiceGrpc.newBlockingStub(wire.channel())
          .changeMembers(change(Wire.id("c" + i)).addJoin(USER).build());
      wire.append(STORE, Wire.id("c0"), Wire.text(LARGE_TEXT));
    }
  }

  private static ChangeMembersRequest.Builder change(TimelineId conversation) {
    return ChangeMembersRequest.newBuilder()
        .setStore(STORE)
        .setTimeline(conversation)
        .setMessage(Wire.text(LARGE_TEXT));
  }

  /** It changes half of the members, meta and a large message, and sends another. */
  private static ChangeConversationRequest step(
      List<IdentifierValue> members, FieldOperation large) {
    ChangeConversationRequest.Builder step =
        ChangeConversationRequest.newBuilder()
            .setStore(STORE)
            .setTimeline(GROUP)
            .putMeta("note", large)
            .setMessage(Wire.text(LARGE_TEXT));
    step.getUpdateBuilder()
        .setSequenceId(1)
        .getReactionBuilder()
        .setKind("like")
        .setUser(members.getFirst());

    FieldOperation.Builder role = FieldOperation.newBuilder();
    role.getSetBuilder().setStringValue("r".repeat(500));
    members
        .subList(0, PAGE / 2)
        .forEach(
            user -> step.addMembersBuilder().setUser(user).putOperations("role", role.build()));
    return step.build();
  }

  /** In the order in which they are to be called. */
  static Map<MethodDescriptor<?, ?>, Message> requests() {
    ChangeMembersRequest.Builder join = change(GROUP);
    for (int i = 0; i < PAGE; i++) {
      join.addJoin(Wire.identifierValue("n".repeat(500) + i));
    }
    Message sync =
        SyncInboxRequest.newBuilder().setStore(STORE).setUser(USER).setLimit(PAGE).build();
    Map<MethodDescriptor<?, ?>, Message> all = new LinkedHashMap<>();
    all.put(MemberServiceGrpc.getChangeMembersMethod(), join.build());
    all.put(
        DeliveryServiceGrpc.getAwaitDeliveryMethod(),
        AwaitDeliveryRequest.newBuilder().setStore(STORE).setTimeline(GROUP).build());
    all.put(
        MemberServiceGrpc.getListMembersMethod(),
        ListMembersRequest.newBuilder().setStore(STORE).setTimeline(GROUP).build());
    FieldOperation.Builder note = FieldOperation.newBuilder();
    note.getSetBuilder().setStringValue(LARGE_TEXT);
    all.put(
        MemberServiceGrpc.getUpdateMemberMethod(),
        UpdateMemberRequest.newBuilder()
            .setStore(STORE)
            .setTimeline(GROUP)
            .setUser(join.getJoin(0))
            .putOperations("note", note.build())
            .build());
    all.put(
        MemberServiceGrpc.getQueryMembersMethod(),
        QueryMembersRequest.newBuilder().setStore(STORE).setTimeline(GROUP).build());
    all.put(
        MemberServiceGrpc.getChangeConversationMethod(), step(join.getJoinList(), note.build()));
    all.put(
        UserServiceGrpc.getListReactionsMethod(),
        ListReactionsRequest.newBuilder()
            .setStore(STORE)
            .setTimeline(GROUP)
            .setLimit(PAGE)
            .build());
    all.put(
        UserServiceGrpc.getReadFeedMethod(),
        ReadFeedRequest.newBuilder().setStore(STORE).setUser(USER).setLimit(PAGE).build());
    all.put(
        MemberServiceGrpc.getAdoptMembersMethod(),
        AdoptMembersRequest.newBuilder().setStore(STORE).build());
    all.put(InboxServiceGrpc.getSyncInboxMethod(), sync);
    all.put(InboxServiceGrpc.getTailInboxMethod(), sync);
    all.put(
        UserServiceGrpc.getReadHistoryMethod(),
        ReadHistoryRequest.newBuilder()
            .setStore(STORE)
            .setUser(USER)
            .setTimeline(Wire.id("c0"))
            .setLimit(PAGE)
            .build());
    all.put(
        UserServiceGrpc.getListUserConversationsMethod(),
        ListUserConversationsRequest.newBuilder()
            .setStore(STORE)
            .setUser(USER)
            .setLimit(PAGE)
            .build());
    all.put(
        UserServiceGrpc.getTotalUnreadMethod(),
        TotalUnreadRequest.newBuilder().setStore(STORE).setUser(USER).build());
    all.put(
        ChangeServiceGrpc.getReadChangesMethod(),
        ReadChangesRequest.newBuilder()
            .setStore(STORE)
            .setStart(ChangeStart.CHANGE_START_SNAPSHOT)
            .setLimit(PAGE)
            .build());
    return all;
  }
}
