package io.tideline.server.service.conversation;

import com.google.common.collect.Lists;
import com.google.common.hash.HashCode;
import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.Hint;
import io.tideline.proto.internal.v1.InboxMark;
import io.tideline.proto.internal.v1.IndexEntry;
import io.tideline.proto.internal.v1.NodeInboxServiceGrpc;
import io.tideline.proto.internal.v1.ReadUserIndexRequest;
import io.tideline.proto.internal.v1.UserIndexPage;
import io.tideline.proto.v1.Meta;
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
import io.tideline.server.service.routing.PartitionReads;
import io.tideline.server.service.routing.Stores;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;

/**
 * Reads the {@link UserIndex} and the membership records of a user, linearizably and from any node.
 * Holds no state.
 */
public record UserIndexes(
    Stores stores,
    PartitionReads partitions,
    RepairStatus repairs,
    MetaBatches metas,
    HeldHints hints) {
  static final int LIMIT_MAX = 10_000;

  /** NodeInboxService.ReadUserIndex. */
  public Reply readForNode(ReadUserIndexRequest request, CallContext context) throws Exception {
    StoreDescriptor inboxes = stores.require(request.getStore(), context);
    Check.range(FieldPath.of("limit"), request.getLimit(), 1, LIMIT_MAX, "ask for less at once");
    byte[] user = request.getUser().toByteArray();
    Check.required(
        IdentifierCodec.isOf(user, inboxes.schema()),
        FieldPath.of("user"),
        "give an encoded identifier of the store");
    return Reply.of(read(inboxes, user, request, context), context);
  }

  /** The answer may name conversations of a store that once had these inboxes. */
  public UserIndexPage read(
      DeliveryStores all, byte[] user, ReadUserIndexRequest.Builder asked, CallContext context)
      throws Exception {
    return read(
        all.inboxes(),
        user,
        asked
            .setStore(all.inboxes().name())
            .setUser(ByteString.copyFrom(user))
            .setHintStamp(HeldHints.stampOf(all.conversations(), all.inboxes()))
            .build(),
        context);
  }

  private UserIndexPage read(
      StoreDescriptor inboxes, byte[] user, ReadUserIndexRequest request, CallContext context)
      throws Exception {
    return partitions.parsed(
        inboxes,
        user,
        NodeInboxServiceGrpc.getReadUserIndexMethod(),
        request,
        context,
        (view, _) ->
            readIn(view, user, request, hints.of(request.getHintStamp(), user, view), context));
  }

  /**
   * Reads a view of the inbox's partition.
   *
   * @param held the hints that count in it
   */
  public static UserIndexPage readIn(
      ReadView view,
      byte[] user,
      ReadUserIndexRequest request,
      List<Hint> held,
      CallContext context)
      throws IOException {
    UserIndex index = new UserIndex(user);
    UserIndexPage.Builder found =
        switch (request.getKindCase()) {
          case NEWEST ->
              outdated(request, held, index, view, (_, lacking) -> lacking.lastRow() != null)
                  .mergeFrom(index.newest(view, request.getLimit()).build());
          case UNREAD ->
              outdated(request, held, index, view, (entry, _) -> UserIndex.mayHaveUnread(entry))
                  .mergeFrom(index.unread(view, request.getLimit()).build());
          case CHANGES_AFTER, KIND_NOT_SET ->
              index
                  .changes(
                      view,
                      Math.max(0, request.getChangesAfter()),
                      request.getLimit(),
                      request.getOnlyAfterRemoval())
                  .addAllHints(held);
        };
    UserIndexPage answer = found.setInboxErasure(ErasureMarks.erasedThrough(view, user)).build();
    context.reserve(answer.getSerializedSize());
    return answer;
  }

  /**
   * The conversations that delivery may yet bring into the answer.
   *
   * @param matters gets an entry as it will be after that delivery
   */
  private static UserIndexPage.Builder outdated(
      ReadUserIndexRequest request,
      List<Hint> held,
      UserIndex index,
      ReadView view,
      BiPredicate<IndexEntry, Undelivered> matters)
      throws IOException {
    UserIndexPage.Builder page = UserIndexPage.newBuilder();
    for (Map.Entry<ByteString, Undelivered> one :
        Undelivered.of(request.getUser(), held, request.getOwnList()).entrySet()) {
      HashCode hash = TaggedKeys.hash(request.getDeliveryId(), one.getKey().toByteArray());
      InboxMark later = one.getValue().advance(index.mark(view, hash)).orElse(null);
      if (later == null || matters.test(later.getIndex(), one.getValue())) {
        page.addConversations(one.getKey()).addNumbers(Position.FIRST.timeMillis());
      }
    }
    return page;
  }

  /** Whether indexes and membership records lack nothing but what is still being delivered. */
  public boolean areComplete(StoreDescriptor conversations, CallContext context) throws Exception {
    return MemberStatus.decidesIn(conversations.options())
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
