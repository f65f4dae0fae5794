package io.tideline.server.service.messenger.member;

import com.google.protobuf.ByteString;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.proto.internal.v1.MemberList;
import io.tideline.proto.internal.v1.NamedMember;
import io.tideline.proto.internal.v1.ReadRosterRequest;
import io.tideline.server.command.Command;
import io.tideline.server.replica.Partition;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.Outcomes;
import io.tideline.server.service.routing.Stores;
import java.util.List;

/**
 * Writes the membership records of removed users while delivery waits for its inbox store. Those
 * records admit them to reads. They have versions, so delivery may write them again.
 */
final class Leavers {
  private final Stores stores;
  private final Rosters rosters;

  Leavers(Stores stores, Rosters rosters) {
    this.stores = stores;
    this.rosters = rosters;
  }

  /** After the step that has removed them. */
  void publish(
      Conversation conversation,
      List<ByteString> users,
      StoreDescriptor memberships,
      CallContext context)
      throws Exception {
    try {
      for (ByteString user : users) {
        publish(conversation, user, memberships, context);
      }
    } catch (FailureException failed) {
      throw Outcomes.unknown(
              "the users have left, but may still read: " + failed.failure().message())
          .toException();
    }
  }

  private void publish(
      Conversation conversation, ByteString user, StoreDescriptor memberships, CallContext context)
      throws Exception {
    ByteString key = ByteString.copyFrom(conversation.key());
    ReadRosterRequest read =
        ReadRosterRequest.newBuilder()
            .setStore(conversation.store().name())
            .setConversation(key)
            .setFromUser(user)
            .setLimit(1)
            .build();
    List<NamedMember> found = rosters.read(read, context).getMembersList();
    if (found.isEmpty() || !found.getFirst().getUser().equals(user)) {
      return;
    }
    DeliveryWrite write =
        DeliveryWrite.newBuilder()
            .setDeliveryId(conversation.store().options().getDeliveryId())
            .setConversation(key)
            .setPublish(MemberList.newBuilder().addAllMembers(found))
            .build();
    Partition partition = stores.route(memberships, user.concat(key).toByteArray());
    var _ = context.awaitApplied(partition.writeAll(List.of(new Command.Deliver(write))));
  }
}
