package io.tideline.server.service.messenger.member;

import com.google.common.math.LongMath;
import com.google.protobuf.ByteString;
import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.RowCursor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.internal.v1.NamedMember;
import io.tideline.proto.internal.v1.NodeRosterServiceGrpc;
import io.tideline.proto.internal.v1.ReadRosterRequest;
import io.tideline.proto.internal.v1.ReadRosterResponse;
import io.tideline.proto.v1.ListMembersRequest;
import io.tideline.proto.v1.ListMembersResponse;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.IdFloor;
import io.tideline.server.command.MessageRows;
import io.tideline.server.command.delivery.ConversationRecords;
import io.tideline.server.command.delivery.ExpiryRecords;
import io.tideline.server.command.delivery.MemberIds;
import io.tideline.server.command.delivery.MemberNotices;
import io.tideline.server.command.delivery.UnexpiredView;
import io.tideline.server.command.format.CursorRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.TaggedKeys;
import io.tideline.server.command.format.WireEntry;
import io.tideline.server.command.format.WireFields;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.read.FieldSelection;
import io.tideline.server.service.routing.PageTokens;
import io.tideline.server.service.routing.PartitionReads;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.MemberValidator;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Reads the members of conversations, linearizably and from any node. */
public final class Rosters {

  /** What a parsed record or period takes beside its bytes. */
  private static final int OBJECT_BYTES = 128;

  private final Stores stores;
  private final PartitionReads partitions;

  public Rosters(Stores stores, PartitionReads partitions) {
    this.stores = stores;
    this.partitions = partitions;
  }

  /** MemberService.ListMembers. Former members take room in a page, so it may even be empty. */
  public Reply list(ListMembersRequest request, CallContext context) throws Exception {
    MemberValidator.validate(request);
    Conversation conversation =
        Conversation.of(
            stores.requireConversations(request.getStore(), context), request.getTimeline());
    ByteString key = ByteString.copyFrom(conversation.key());
    PageTokens tokens = PageTokens.ofMembers(conversation.store().storeId(), key);
    ReadRosterResponse page =
        read(
            ReadRosterRequest.newBuilder()
                .setStore(request.getStore())
                .setConversation(key)
                .setFromUser(tokens.start(request.getPageToken()))
                .build(),
            context);
    int limit = request.hasLimit() ? request.getLimit() : Limits.PAGE_ENTRIES_MAX;
    ListMembersResponse.Builder reply =
        ListMembersResponse.newBuilder()
            .setMemberCount(page.getState().getMemberCount())
            .setLarge(page.getState().hasLargeAfter())
            .setTtlMs(page.getState().getTtlMs())
            .setTimerMs(page.getState().getTimerMs())
            .setClosed(page.getState().hasEnded());
    ByteString next = page.getNextUser();
    for (NamedMember member : page.getMembersList()) {
      if (!MemberIds.isPresent(member.getState())) {
        continue;
      }
      if (reply.getUsersCount() == limit) {
        next = member.getUser();
        break;
      }
      reply.addAllUsers(IdentifierCodec.decode(member.getUser().toByteArray()));
    }
    reply.setNextPageToken(tokens.of(next));
    return Reply.of(reply.build(), context);
  }

  /** NodeRosterService.ReadRoster. */
  public Reply readForNode(ReadRosterRequest request, CallContext context) throws Exception {
    return Reply.of(read(request, context), context);
  }

  /** A page of at most 1,000 records and 1 MiB. A limit of 0 takes the most. */
  public ReadRosterResponse read(ReadRosterRequest request, CallContext context) throws Exception {
    StoreDescriptor store = stores.require(request.getStore(), context);
    byte[] conversation = request.getConversation().toByteArray();
    return partitions.parsed(
        store,
        conversation,
        NodeRosterServiceGrpc.getReadRosterMethod(),
        request,
        context,
        (view, _) -> read(request, store, conversation, view, context));
  }

  private static ReadRosterResponse read(
      ReadRosterRequest request,
      StoreDescriptor store,
      byte[] conversation,
      ReadView view,
      CallContext context)
      throws Exception {
    ReadRosterResponse.Builder page = page(view, conversation, request, context);
    ConversationRecords.state(view, conversation).ifPresent(page::setState);
    if (IdFloor.detached(view) instanceof UnexpiredView unexpired
        && unexpired.hasEnded(conversation)) {
      page.setOverdueSinceMs(ExpiryRecords.next(view, conversation))
          .setReadTimeMs(unexpired.nowMillis());
    }
    if (request.getWithCursors()) {
      addCursors(view, conversation, page, context);
    }
    if (request.getSenderOf() != 0) {
      senderOf(view, store, conversation, request.getSenderOf(), context)
          .ifPresent(page::setSender);
    }
    return page.build();
  }

  private static Optional<Value> senderOf(
      ReadView view, StoreDescriptor store, byte[] conversation, long id, CallContext context)
      throws IOException {
    try (RowCursor row =
        view.scan(conversation, id, LongMath.saturatedAdd(id, 1), Direction.FORWARD)) {
      if (!row.next()) {
        return Optional.empty();
      }
      context.reserve(row.valueSize());
      String field = store.options().getDelivery().getSenderField();
      WireFields message = WireEntry.messageOf(row.value());
      return Optional.ofNullable(FieldSelection.of(List.of(field)).parse(message).get(field));
    }
  }

  private static void addCursors(
      ReadView view, byte[] conversation, ReadRosterResponse.Builder page, CallContext context)
      throws IOException, InterruptedException {
    page.setLastSequenceId(view.head(conversation).map(head -> head.lastSequenceId()).orElse(0L));
    long epoch = view.head(conversation).map(head -> head.epoch()).orElse(0L);
    try (Pace pace = new Pace(context);
        RowCursor newest =
            MessageRows.scan(view, conversation, 1, Long.MAX_VALUE, Direction.BACKWARD)
                .pacedBy(pace::passRow)) {
      page.setLastMessageId(newest.next() ? newest.sequenceId() : 0);
      for (NamedMember member : page.getMembersList()) {
        pace.work(Pace.TIMELINE_BYTES);
        CursorRecord cursor =
            MemberNotices.cursor(view, conversation, member.getUser().toByteArray(), epoch);
        page.addCursors(cursor == null ? 0 : cursor.sequenceId());
      }
    }
  }

  private static ReadRosterResponse.Builder page(
      ReadView view, byte[] conversation, ReadRosterRequest request, CallContext context)
      throws IOException {
    int limit =
        request.getLimit() > 0
            ? Math.min(request.getLimit(), Limits.PAGE_ENTRIES_MAX)
            : Limits.PAGE_ENTRIES_MAX;
    ReadRosterResponse.Builder page = ReadRosterResponse.newBuilder();
    byte[] first = TaggedKeys.member(conversation, request.getFromUser().toByteArray());
    long bytes = 0;
    try (RecordCursor records =
        view.records(RecordTables.TAGGED, first, TaggedKeys.membersEnd(conversation))) {
      while (records.next()) {
        ByteString user = ByteString.copyFrom(TaggedKeys.user(conversation, records.key()));
        MemberState state = MemberState.parseFrom(records.value());
        bytes += (long) user.size() + state.getSerializedSize();
        if (page.getMembersCount() == limit || bytes > Limits.PAGE_BYTES_DEFAULT) {
          return page.setNextUser(user);
        }
        context.reserve(user.size() + OBJECT_BYTES * (1L + state.getPeriodsCount()));
        page.addMembers(NamedMember.newBuilder().setUser(user).setState(state));
      }
    }
    return page;
  }
}
