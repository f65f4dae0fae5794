package io.tideline.server.service.messenger.member;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ConversationState;
import io.tideline.proto.internal.v1.ListRostersRequest;
import io.tideline.proto.internal.v1.ListRostersResponse;
import io.tideline.proto.internal.v1.NodeRosterServiceGrpc;
import io.tideline.proto.v1.ConversationTtl;
import io.tideline.proto.v1.ErasedBans;
import io.tideline.proto.v1.ListConversationTtlsRequest;
import io.tideline.proto.v1.ListConversationTtlsResponse;
import io.tideline.server.command.delivery.Bans;
import io.tideline.server.command.delivery.ConversationRecords;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.TaggedKeys;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.routing.PageTokens;
import io.tideline.server.service.routing.PartitionReads;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.Identifiers;
import java.io.IOException;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Finds conversations by their state, and so also those without an entry. Holds no state. */
public final class RosterListing {
  /** Timelines that one page looks at. With the longest identifiers they are 1 MiB. */
  private static final int TIMELINES_MAX = 256;

  /** A page ends once its bans of erased users have this size. */
  private static final int BAN_BYTES = 256 << 10;

  private final Stores stores;
  private final PartitionReads partitions;

  public RosterListing(Stores stores, PartitionReads partitions) {
    this.stores = stores;
    this.partitions = partitions;
  }

  /** NodeRosterService.ListRosters. */
  public Reply listForNode(ListRostersRequest request, CallContext context) throws Exception {
    return Reply.of(list(request, context), context);
  }

  /** MemberService.ListConversationTtls. */
  public Reply listTtls(ListConversationTtlsRequest request, CallContext context) throws Exception {
    StoreDescriptor store = stores.require(request.getStore(), context);
    ByteString prefix =
        ByteString.copyFrom(
            Identifiers.encodePrefix(
                FieldPath.of("prefix"), request.getPrefixList(), store.schema()));
    PageTokens tokens = new PageTokens(store.storeId(), prefix, "these conversations' TTLs");
    ListRostersResponse page =
        list(
            ListRostersRequest.newBuilder()
                .setStore(store.name())
                .setPrefix(prefix)
                .setStart(tokens.start(request.getPageToken()))
                .setWithErasedBans(request.getWithTimers())
                .build(),
            context);
    ListConversationTtlsResponse.Builder reply =
        ListConversationTtlsResponse.newBuilder().setNextPageToken(tokens.of(page.getNextStart()));
    for (int i = 0; i < page.getConversationsCount(); i++) {
      long timerMillis = page.getTimersMs(i);
      boolean isClosed = page.getEnded(i);
      boolean hasReactions = page.getHasReactions(i);
      boolean hasBans = i < page.getErasedBansCount() && !Bans.isEmpty(page.getErasedBans(i));
      if (page.getTtlsMs(i) != 0
          || hasBans
          || (request.getWithTimers() && (timerMillis != 0 || isClosed || hasReactions))) {
        ConversationTtl.Builder listed = reply.addTtlsBuilder();
        if (hasBans) {
          listed.setErasedBans(page.getErasedBans(i));
        }
        listed
            .setTimeline(Identifiers.decode(page.getConversations(i).toByteArray()))
            .setTtlMs(page.getTtlsMs(i))
            .setTimerMs(timerMillis)
            .setClosed(isClosed)
            .setMayHaveReactions(hasReactions);
      }
    }
    return Reply.of(reply.build(), context);
  }

  /** A page may be empty, and not be the last. */
  public ListRostersResponse list(ListRostersRequest request, CallContext context)
      throws Exception {
    StoreDescriptor store = stores.require(request.getStore(), context);
    byte[] start =
        (request.getStart().isEmpty() ? request.getPrefix() : request.getStart()).toByteArray();

    return partitions.parsed(
        store,
        start,
        NodeRosterServiceGrpc.getListRostersMethod(),
        request,
        context,
        (view, _) -> page(request, store.partitionOf(start), start, view, context));
  }

  private static ListRostersResponse page(
      ListRostersRequest request,
      PartitionDescriptor partition,
      byte[] start,
      ReadView view,
      CallContext context)
      throws Exception {
    try (Pace pace = new Pace(context)) {
      ListRostersResponse.Builder page = ListRostersResponse.newBuilder();
      byte[] next = firstAt(view, start.length == 0 ? TaggedKeys.consumersEnd() : start, request);
      long banBytes = 0;
      for (int seen = 0; next != null && seen < TIMELINES_MAX && banBytes < BAN_BYTES; seen++) {
        pace.work(Pace.TIMELINE_BYTES);
        Optional<ConversationState> state = stateIfWanted(view, next, request.getUser());
        if (state.isPresent()) {
          page.addConversations(ByteString.copyFrom(next))
              .addTtlsMs(state.get().getTtlMs())
              .addTimersMs(state.get().getTimerMs())
              .addEnded(state.get().hasEnded())
              .addHasReactions(state.get().hasReactions());
          if (request.getWithErasedBans()) {
            ErasedBans bans =
                state.get().getHasBans()
                    ? Bans.erased(view, next)
                    : ErasedBans.getDefaultInstance();
            page.addErasedBans(bans);
            banBytes += bans.getSerializedSize();
          }
        }
        next = firstAt(view, Objects.requireNonNull(IdentifierCodec.prefixEnd(next)), request);
      }
      ByteString rest = ByteString.copyFrom(next == null ? partition.end() : next);
      return page.setNextStart(rest.startsWith(request.getPrefix()) ? rest : ByteString.EMPTY)
          .build();
    }
  }

  private static Optional<ConversationState> stateIfWanted(
      ReadView view, byte[] timeline, ByteString user) throws IOException {
    return user.isEmpty()
            || ConversationRecords.member(view, timeline, user.toByteArray()).isPresent()
        ? ConversationRecords.state(view, timeline)
        : Optional.empty();
  }

  /** The next timeline with the prefix and a tagged record; null if the partition has none. */
  private static byte @Nullable [] firstAt(ReadView view, byte[] start, ListRostersRequest request)
      throws IOException {
    try (RecordCursor records = view.records(RecordTables.TAGGED, start, null)) {
      return records.next() && ByteString.copyFrom(records.key()).startsWith(request.getPrefix())
          ? TaggedKeys.timeline(records.key())
          : null;
    }
  }
}
