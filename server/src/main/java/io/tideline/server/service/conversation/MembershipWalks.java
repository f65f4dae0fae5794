package io.tideline.server.service.conversation;

import com.google.protobuf.ByteString;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.proto.internal.v1.OwnIds;
import io.tideline.proto.internal.v1.ReadUserIndexRequest;
import io.tideline.proto.internal.v1.TimelineSummary;
import io.tideline.proto.v1.Conversation;
import io.tideline.proto.v1.ListConversationsRequest;
import io.tideline.proto.v1.Projection;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.proto.v1.TotalUnreadResponse;
import io.tideline.proto.v1.UserMemberships;
import io.tideline.server.messenger.Sight;
import io.tideline.server.replica.Freshness;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.routing.DeliveryStores;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.Stores;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Goes through all memberships of a user, in bounded memory. Holds no state. */
public final class MembershipWalks {
  /** More than a summary without content has. */
  private static final int COUNTS_BYTES_MAX = 1 << 10;

  private static final ReadOptions AS_THE_CALL = ReadOptions.getDefaultInstance();

  private interface Visitor {
    void visit(List<Candidate> candidates, CallContext context) throws Exception;
  }

  private final Stores stores;
  private final Forwarding forwarding;
  private final Summaries summaries;

  public MembershipWalks(Stores stores, Forwarding forwarding, Summaries summaries) {
    this.stores = stores;
    this.forwarding = forwarding;
    this.summaries = summaries;
  }

  /**
   * Tells the encoded identifier of each conversation, and what the user may see of it.
   *
   * @param mayLag whether the replica on this node answers without a barrier
   */
  public WalkedLog forEach(
      DeliveryStores all,
      UserMemberships asked,
      boolean mayLag,
      BiConsumer<byte[], Sight> each,
      CallContext context)
      throws Exception {
    try (CallContext.Part part = context.part()) {
      if (mayLag) {
        part.context().readWith(_ -> Freshness.AS_APPLIED);
      }
      ByteString token =
          walk(
              selection(all, asked),
              (candidates, _) -> candidates.forEach(one -> each.accept(one.key(), one.sight())),
              part.context());
      return new WalkedLog(stores, forwarding, all.memberships(), token, context);
    }
  }

  /** Whether a walk for an encoded user would read a replica on this node, after a barrier. */
  public boolean needsBarrierHere(DeliveryStores all, byte[] user, CallContext context) {
    PartitionDescriptor partition = all.memberships().partitionOf(user);
    return partition.replicas().size() > 1
        && forwarding.hasReplica(partition)
        && !context.mayUseLeases();
  }

  /**
   * Adds up the unread counts of a valid list, over the conversations that were not left.
   *
   * @param indexes null unless the counts may lack what is not delivered
   */
  public TotalUnreadResponse totalUnread(
      DeliveryStores all,
      ListConversationsRequest list,
      @Nullable UserIndexes indexes,
      List<OwnIds> own,
      CallContext context)
      throws Exception {
    Query query =
        Query.of(
            list.toBuilder()
                .clearMeta()
                .setProjection(Projection.newBuilder().setIdsOnly(true))
                .build(),
            all.conversations());
    TotalUnreadResponse.Builder total =
        TotalUnreadResponse.newBuilder().setIsFiltered(query.isFiltered());
    MembershipSelection every = selection(all, list.getMemberships());
    walk(
        indexes == null
            ? every
            : new IndexedSelection(
                indexes,
                all,
                every,
                ReadUserIndexRequest.newBuilder()
                    .setUnread(true)
                    .addAllOwn(own)
                    .setLimit(Limits.PAGE_ENTRIES_MAX)),
        (candidates, part) -> count(query, candidates, total, part),
        context);
    return total.build();
  }

  private MembershipSelection selection(DeliveryStores all, UserMemberships asked) {
    return new MembershipSelection(
        stores, forwarding, all.conversations(), all.memberships(), asked);
  }

  private void count(
      Query query,
      List<Candidate> candidates,
      TotalUnreadResponse.Builder total,
      CallContext context)
      throws Exception {
    List<Candidate> present = candidates.stream().filter(one -> one.sight().isMember()).toList();
    if (present.isEmpty()) {
      return;
    }
    Summaries.Batch batch =
        new Summaries.Batch(present, OptionalLong.empty(), _ -> COUNTS_BYTES_MAX);
    for (TimelineSummary summary : summaries.read(query, batch, AS_THE_CALL, context).summaries()) {
      if (summary.hasError()) {
        throw ErrorMapper.fromItemError(summary.getError()).toException();
      }
      Conversation counts = Conversation.parseFrom(summary.getContent());
      total
          .setMessages(total.getMessages() + counts.getUnreadCount())
          .setConversations(total.getConversations() + Integer.signum(counts.getUnreadCount()))
          .setCapped(total.getCapped() || counts.getUnreadCapped());
      counts
          .getCountsMap()
          .forEach(
              (name, count) -> total.putCounts(name, total.getCountsOrDefault(name, 0) + count));
    }
  }

  /** Returns the session token of what it has read; empty if that differs between its parts. */
  private ByteString walk(Selection selection, Visitor visitor, CallContext context)
      throws Exception {
    ByteString token = ByteString.EMPTY;
    ByteString seen = ByteString.EMPTY;
    int examined = 0;
    do {
      context.refuseIfOver();
      try (CallContext.Part work = context.part()) {
        Selection.Part part = selection.part(token, AS_THE_CALL, work.context());
        examined += part.examined();
        requireUsable(part, examined);
        visitor.visit(part.candidates(), work.context());
        seen =
            token.isEmpty() || seen.equals(part.sessionToken())
                ? part.sessionToken()
                : ByteString.EMPTY;
        token = part.nextToken();
      }
    } while (!token.isEmpty());
    return seen;
  }

  /** Refuses a malformed record, and a user with too many. */
  static void requireUsable(Selection.Part part, int examined) {
    Check.countAtMost(
        FieldPath.of("memberships"),
        examined,
        Limits.CONVERSATIONS_SELECTED_MAX,
        "ask about the user's conversations one by one");
    if (!part.malformed().isEmpty()) {
      throw ConversationCalls.MALFORMED
          .withTimeline(part.malformed().getFirst().timeline())
          .toException();
    }
  }
}
