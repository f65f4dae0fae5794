package io.tideline.server.service.messenger.member;

import com.google.protobuf.UnsafeByteOperations;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ConversationOutcome;
import io.tideline.proto.internal.v1.ConversationWrite;
import io.tideline.proto.internal.v1.MembersChange;
import io.tideline.proto.v1.ChangeMembersRequest;
import io.tideline.proto.v1.ChangeMembersResponse;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.messenger.backlog.DeliveryWaits;
import io.tideline.server.service.read.StoredEntry;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.MemberValidator;
import io.tideline.server.service.validate.MessageValidator;

/** MemberService.ChangeMembers. */
public final class MemberCalls {
  private final Stores stores;
  private final Leavers leavers;
  private final DeliveryWaits waits;
  private final MessageValidator messages;

  public MemberCalls(
      Stores stores, Rosters rosters, DeliveryWaits waits, MessageValidator messages) {
    this.stores = stores;
    this.leavers = new Leavers(stores, rosters);
    this.waits = waits;
    this.messages = messages;
  }

  public Reply change(ChangeMembersRequest request, CallContext context) throws Exception {
    MemberValidator.validate(request, messages);
    StoreDescriptor store = stores.requireConversations(request.getStore(), context);
    boolean leavesWithoutInboxes = request.getJoinCount() == 0 && !stores.hasInboxStore(store);
    StoreDescriptor memberships =
        leavesWithoutInboxes
            ? stores.requireMembershipStore(store)
            : stores.requireDelivery(request.getStore(), context).memberships();
    IdentifierField user = memberships.schema().getFirst();
    Conversation conversation =
        Conversation.of(stores.requireWritable(request.getStore(), context), request.getTimeline());
    MembersChange.Builder change =
        MembersChange.newBuilder()
            .addAllJoin(conversation.users(FieldPath.of("join"), request.getJoinList(), user))
            .addAllRemove(conversation.users(FieldPath.of("remove"), request.getRemoveList(), user))
            .setWithHistory(request.getWithHistory())
            .setRequestId(request.getRequestIdBytes());

    if (request.hasMessage()) {
      change.setEntry(UnsafeByteOperations.unsafeWrap(StoredEntry.ofMessage(request.getMessage())));
    }
    Conversation.Written written =
        conversation.write(stores, ConversationWrite.newBuilder().setChange(change), context);
    ConversationOutcome outcome = written.outcome();
    if (leavesWithoutInboxes) {
      leavers.publish(conversation, change.getRemoveList(), memberships, context);
    } else {
      waits.published(store, conversation.key(), outcome.getMembersVersion(), context);
    }
    return Reply.of(
        ChangeMembersResponse.newBuilder()
            .setSequenceId(outcome.getSequenceId())
            .setChangedCount(outcome.getChangedCount())
            .setMemberCount(outcome.getMemberCount())
            .setSessionToken(written.sessionToken())
            .build());
  }
}
