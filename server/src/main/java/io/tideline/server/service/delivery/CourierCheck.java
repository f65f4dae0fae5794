package io.tideline.server.service.delivery;

import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_HISTORY;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_LARGE_GROUP;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_WAITING;
import static io.tideline.proto.v1.DeliveryStatus.DELIVERY_STATUS_FAILED;
import static io.tideline.proto.v1.DeliveryStatus.DELIVERY_STATUS_PASSED;

import com.google.protobuf.ByteString;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ConversationFacts;
import io.tideline.proto.internal.v1.DueWork;
import io.tideline.proto.internal.v1.InspectRequest;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.v1.CheckDeliveryRequest;
import io.tideline.proto.v1.DeliveryFinding;
import io.tideline.proto.v1.DeliveryStep;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.server.command.delivery.MemberIds;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.messenger.Sight;

/**
 * Where the cluster delivers, the conversation knows why an inbox lacks a message for now, or by
 * design. It is asked before the inbox is read, so a message on its way is never called missing.
 */
record CourierCheck(Original original, ConversationFacts facts) {

  static CourierCheck read(
      CheckDeliveryRequest request, StoreDescriptor store, Original original, Lookups lookups)
      throws Exception {
    byte[] conversation = IdentifierCodec.encode(request.getTimeline().getFieldsList());
    byte[] user = IdentifierCodec.encode(request.getUser().getFieldsList());
    InspectRequest.Builder question =
        InspectRequest.newBuilder().setPartitionId(store.partitionOf(conversation).partitionId());
    question
        .addProbesBuilder()
        .setConversation(ByteString.copyFrom(conversation))
        .setUser(ByteString.copyFrom(user));
    return new CourierCheck(original, lookups.inspect(question.build()).getFacts(0));
  }

  /** The membership's step, unless the conversation knows better than the record. */
  DeliveryStep membership(DeliveryStep recorded) {
    MemberState member = facts.getMember();
    if (Sight.isForgotten(member)
        || (Sight.granted(member).has(original.id()) && !Sight.of(member).has(original.id()))) {
      return Steps.of(
              DeliveryFinding.DELIVERY_FINDING_HIDDEN,
              "The user has hidden the message, or forgotten the conversation.")
          .build();
    }
    return recorded.getStatus() == DELIVERY_STATUS_FAILED
            && facts.hasDue()
            && !isChange()
            && Sight.of(facts.getMember()).has(original.id())
        ? Steps.of(
                DELIVERY_FINDING_WAITING,
                "The user is a member, but their record is not written yet.")
            .build()
        : recorded;
  }

  /** The inbox's step, or the reason why the search has found nothing. */
  DeliveryStep inbox(DeliveryStep searched) {
    long id = original.id();
    MemberState member = facts.getMember();
    if (original.entry() == null || !Sight.of(member).has(id) || id <= member.getAdoptedThrough()) {
      return searched;
    }
    if (!MemberIds.receives(member, id)) {
      return Steps.of(
              DELIVERY_FINDING_HISTORY,
              "The user joined later, with history. That can be read, but is not delivered.")
          .build();
    }
    if (facts.getState().hasLargeAfter() && id > facts.getState().getLargeAfter()) {
      return Steps.of(
              DELIVERY_FINDING_LARGE_GROUP,
              "This is a large group: devices read it directly, and inboxes get no copies.")
          .build();
    }
    if (searched.getStatus() == DELIVERY_STATUS_PASSED) {
      return searched;
    }
    DueWork due = facts.getDue();
    if (facts.hasDue() && (id > due.getDeliveredThrough() || due.getRecheckVersion() != 0)) {
      return Steps.of(DELIVERY_FINDING_WAITING, "The cluster has yet to deliver the message.")
          .build();
    }
    return isChange()
        ? Steps.skipped("Changes are delivered together, under the id of the last one.")
        : searched;
  }

  private boolean isChange() {
    Entry entry = original.entry();
    return entry != null && entry.getKind() == EntryKind.ENTRY_KIND_CHANGE;
  }
}
