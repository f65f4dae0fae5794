package io.tideline.server.service.conversation;

import com.google.common.collect.Lists;
import com.google.common.hash.HashCode;
import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.manager.ClusterVersion;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.NodeInboxServiceGrpc;
import io.tideline.proto.internal.v1.ReadUserIndexRequest;
import io.tideline.proto.internal.v1.UserIndexPage;
import io.tideline.proto.v1.Meta;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.server.command.ErasureMarks;
import io.tideline.server.command.delivery.MemberStatus;
import io.tideline.server.command.delivery.UserIndex;
import io.tideline.server.command.format.TaggedKeys;
import io.tideline.server.courier.hint.HeldHints;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.records.MetaBatches;
import io.tideline.server.service.repair.RepairStatus;
import io.tideline.server.service.routing.DeliveryStores;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.Reads;
import io.tideline.server.service.routing.Stores;
import java.util.List;

/**
 * Reads the {@link UserIndex} and the membership records of a user, linearizably and from any node.
 * Holds no state.
 */
public record UserIndexes(
    Stores stores,
    Forwarding forwarding,
    RepairStatus repairs,
    MetaBatches metas,
    HeldHints hints) {
  static final int LIMIT_MAX = 10_000;

  /** NodeInboxService.ReadUserIndex. */
  public Reply readForNode(ReadUserIndexRequest request, CallContext context) throws Exception {
    StoreDescriptor inboxes = stores.require(request.getStore(), context);
    Check.range(FieldPath.of("limit"), request.getLimit(), 1, LIMIT_MAX, "ask for less at once");
    Check.required(
        IdentifierCodec.isOf(request.getUser().toByteArray(), inboxes.schema()),
        FieldPath.of("user"),
        "give an encoded identifier of the store");
    return Reply.of(read(inboxes, request, context), context);
  }

  /** The answer may name conversations of a store that once had these inboxes. */
  public UserIndexPage read(
      DeliveryStores all, byte[] user, ReadUserIndexRequest.Builder asked, CallContext context)
      throws Exception {
    return read(
        all.inboxes(),
        asked
            .setStore(all.inboxes().name())
            .setUser(ByteString.copyFrom(user))
            .setHintStamp(HeldHints.stampOf(all.conversations(), all.inboxes()))
            .build(),
        context);
  }

  private UserIndexPage read(
      StoreDescriptor inboxes, ReadUserIndexRequest request, CallContext context) throws Exception {
    byte[] user = request.getUser().toByteArray();
    PartitionDescriptor partition = inboxes.partitionOf(user);
    if (!context.isForwarded() && !forwarding.hasReplica(partition)) {
      return forwarding.read(
          partition,
          NodeInboxServiceGrpc.getReadUserIndexMethod(),
          request,
          UserIndexPage.parser(),
          context);
    }
    Undelivered undelivered = new Undelivered(request.getOwnList());
    try (ReadView view =
        new Reads(ReadOptions.getDefaultInstance(), context).view(stores.route(inboxes, user))) {
      UserIndex index = new UserIndex(user);
      UserIndexPage.Builder found =
          switch (request.getKindCase()) {
            case NEWEST -> index.newest(view, request.getLimit());
            case UNREAD -> index.unread(view, request.getLimit());
            case CHANGES_AFTER, KIND_NOT_SET ->
                index
                    .changes(view, Math.max(0, request.getChangesAfter()), request.getLimit())
                    .addAllHints(hints.of(request.getHintStamp(), user, view));
          };
      UserIndexPage.Builder outdated = UserIndexPage.newBuilder();
      for (ByteString name : undelivered.conversations()) {
        HashCode hash = TaggedKeys.hash(request.getDeliveryId(), name.toByteArray());
        if (undelivered.outdates(name, index.mark(view, hash))) {
          outdated.addConversations(name).addNumbers(Position.FIRST.timeMillis());
        }
      }
      UserIndexPage answer =
          outdated
              .mergeFrom(found.build())
              .setInboxErasure(ErasureMarks.erasedThrough(view, user))
              .build();
      context.reserve(answer.getSerializedSize());
      return answer;
    }
  }

  /** Whether indexes and membership records lack nothing but what is still being delivered. */
  public boolean areComplete(StoreDescriptor conversations, CallContext context) throws Exception {
    return conversations.facts().getClusterVersion() >= ClusterVersion.V0_6.number()
        && MemberStatus.decidesIn(conversations.options())
        && repairs.isRepaired(conversations, context);
  }

  /** As {@link MetaBatches#leading}, of the user's membership records. */
  public List<Meta> memberships(
      DeliveryStores all, byte[] user, List<ByteString> conversations, CallContext context)
      throws Exception {
    return conversations.isEmpty()
        ? List.of()
        : metas.leading(
            all.memberships(),
            Lists.transform(conversations, name -> Bytes.concat(user, name.toByteArray())),
            context);
  }
}
