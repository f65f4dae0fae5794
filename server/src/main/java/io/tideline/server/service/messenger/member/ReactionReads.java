package io.tideline.server.service.messenger.member;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ENTRY_NOT_FOUND;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import com.google.protobuf.ByteString;
import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.RowCursor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.NodeRosterServiceGrpc;
import io.tideline.proto.internal.v1.ReadReactionsRequest;
import io.tideline.proto.internal.v1.ReadReactionsResponse;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.ListReactionsRequest;
import io.tideline.proto.v1.ListReactionsResponse;
import io.tideline.proto.v1.Reaction;
import io.tideline.proto.v1.ReactionCount;
import io.tideline.server.command.delivery.ReactionRecords;
import io.tideline.server.fields.ReactionCounts;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.read.MemberReader;
import io.tideline.server.service.read.StoredEntry;
import io.tideline.server.service.routing.PageTokens;
import io.tideline.server.service.routing.PartitionReads;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.UserValidator;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/** Reads the reactions to a conversation's messages, linearizably and from any node. */
public record ReactionReads(Stores stores, PartitionReads partitions, OwnRemovals.Caller caller) {

  /** What a parsed reaction takes beside its bytes. */
  private static final int OBJECT_BYTES = 160;

  /** UserService.ListReactions. */
  public Reply list(ListReactionsRequest request, CallContext context) throws Exception {
    boolean hasUser = request.hasUser() || context.isOfAUser();
    UserValidator.validate(request, hasUser);
    // A store that is being copied has reactions before it has delivery.
    StoreDescriptor store =
        hasUser
            ? stores.requireConversations(request.getStore(), context)
            : stores.require(request.getStore(), context);

    ByteString user = ByteString.EMPTY;
    if (hasUser) {
      IdentifierValue self = caller.self(store, request.getUser(), context);
      user =
          ByteString.copyFrom(
              Identifiers.encodeField(FieldPath.of("user"), self, stores.userField(store)));
    }

    ByteString key = ByteString.copyFrom(Conversation.of(store, request.getTimeline()).key());
    PageTokens tokens =
        new PageTokens(
            store.storeId(),
            key.concat(
                ByteString.copyFrom(
                    ReactionRecords.first(request.getSequenceId(), request.getKind()))),
            "these reactions");
    ReadReactionsResponse page =
        read(
            ReadReactionsRequest.newBuilder()
                .setStore(store.name())
                .setConversation(key)
                .setUser(user)
                .setSequenceId(request.getSequenceId())
                .setKind(request.getKind())
                .setLimit(request.hasLimit() ? request.getLimit() : Limits.PAGE_ENTRIES_DEFAULT)
                .setStart(tokens.start(request.getPageToken()))
                .build(),
            context);

    return Reply.of(
        ListReactionsResponse.newBuilder()
            .addAllReactions(page.getReactionsList())
            .setNextPageToken(tokens.of(page.getNextStart()))
            .build(),
        context);
  }

  /**
   * The kinds with which a user has reacted to these entries, by id. An erasure asks, so the user
   * need be no member. It reads only what the counts do not tell.
   */
  public SetMultimap<Long, String> kindsOf(
      String store,
      ByteString conversation,
      IdentifierValue user,
      List<Entry> entries,
      CallContext context)
      throws Exception {
    SetMultimap<Long, String> own = HashMultimap.create();
    ReadReactionsRequest.Builder request = ReadReactionsRequest.newBuilder();
    for (Entry entry : entries) {
      for (ReactionCount count : entry.getReactionsList()) {
        if (ReactionCounts.needsLookUp(count, user)) {
          request.addAskedBuilder().setSequenceId(entry.getSequenceId()).setKind(count.getKind());
        } else if (ReactionCounts.names(count, user)) {
          own.put(entry.getSequenceId(), count.getKind());
        }
      }
    }

    if (request.getAskedCount() > 0) {
      request
          .setStore(store)
          .setConversation(conversation)
          .setUser(ByteString.copyFrom(IdentifierCodec.encode(List.of(user))));
      read(request.build(), context)
          .getReactionsList()
          .forEach(one -> own.put(one.getSequenceId(), one.getKind()));
    }

    return own;
  }

  /** NodeRosterService.ReadReactions. */
  public Reply readForNode(ReadReactionsRequest request, CallContext context) throws Exception {
    return Reply.of(read(request, context), context);
  }

  private ReadReactionsResponse read(ReadReactionsRequest request, CallContext context)
      throws Exception {
    StoreDescriptor store = stores.require(request.getStore(), context);
    byte[] conversation = request.getConversation().toByteArray();
    return partitions.parsed(
        store,
        conversation,
        NodeRosterServiceGrpc.getReadReactionsMethod(),
        request,
        context,
        (view, _) -> read(request, store, conversation, view, context));
  }

  private static ReadReactionsResponse read(
      ReadReactionsRequest request,
      StoreDescriptor store,
      byte[] conversation,
      ReadView view,
      CallContext context)
      throws Exception {
    try (Pace pace = new Pace(context)) {
      if (request.getAskedCount() > 0) {
        return lookUp(view, conversation, request, pace);
      }

      return request.getSequenceId() == 0 || isShown(view, store, request, context)
          ? page(view, conversation, request, pace, context)
          : ReadReactionsResponse.getDefaultInstance();
    }
  }

  private static ReadReactionsResponse lookUp(
      ReadView view, byte[] conversation, ReadReactionsRequest request, Pace pace)
      throws IOException, InterruptedException {
    IdentifierValue user = IdentifierCodec.decode(request.getUser().toByteArray()).getFirst();
    ReadReactionsResponse.Builder found = ReadReactionsResponse.newBuilder();
    for (Reaction asked : request.getAskedList()) {
      pace.work(Pace.TIMELINE_BYTES);
      if (ReactionRecords.exists(
          view, conversation, asked.getSequenceId(), asked.getKind(), user)) {
        found.addReactions(asked);
      }
    }

    return found.build();
  }

  /**
   * False if the message's reactions are withheld from the user. Refuses one that is not theirs.
   */
  private static boolean isShown(
      ReadView view, StoreDescriptor store, ReadReactionsRequest request, CallContext context)
      throws IOException {
    byte[] key = request.getConversation().toByteArray();
    Conversation conversation = new Conversation(store, Identifiers.decode(key), key);
    byte[] user = request.getUser().toByteArray();
    MemberReader reader =
        MemberReader.open(view, key, user, user.length == 0 ? Sight.WHOLE : Sight.NONE);
    conversation.requireReadable(reader);

    long id = request.getSequenceId();
    try (RowCursor row = view.scan(key, id, id + 1, Direction.FORWARD)) {
      if (!reader.sight().has(id)
          || !row.next()
          || row.kind() == StoredEntry.KIND_CHANGE
          || reader.hasEnded(row)) {
        throw conversation.refuse(
            Failure.of(
                    ERROR_REASON_ENTRY_NOT_FOUND,
                    "sequence_id is "
                        + id
                        + ", which is no message, is gone, or is not the user's to see")
                .withField("sequence_id")
                .withValue(Long.toString(id)));
      }

      context.reserve(2L * row.valueSize());
      return !reader.withholdsReactions(id, row.value());
    }
  }

  private static ReadReactionsResponse page(
      ReadView view,
      byte[] conversation,
      ReadReactionsRequest request,
      Pace pace,
      CallContext context)
      throws IOException, InterruptedException {
    long asked = request.getSequenceId();
    String kind = request.getKind();
    byte[] first =
        kind.isEmpty() ? ReactionRecords.first(asked) : ReactionRecords.first(asked, kind);
    byte[] end =
        kind.isEmpty()
            ? ReactionRecords.first(asked == 0 ? Long.MAX_VALUE : asked + 1)
            : ReactionRecords.end(asked, kind);
    // A token is not secret, so it must not lead to another message.
    byte[] from =
        Collections.max(List.of(first, request.getStart().toByteArray()), Arrays::compareUnsigned);

    ReadReactionsResponse.Builder page = ReadReactionsResponse.newBuilder();
    if (Arrays.compareUnsigned(from, end) >= 0) {
      return page.build();
    }

    long bytes = 0;
    long countedId = 0;
    try (RecordCursor records = ReactionRecords.scan(view, conversation, from, end)) {
      while (records.next()) {
        byte[] place = ReactionRecords.place(conversation, records.key());
        long id = ReactionRecords.idOf(place);
        pace.work(id == countedId ? place.length : Pace.TIMELINE_BYTES);
        if (id != countedId && !ReactionRecords.areCounted(view, conversation, id)) {
          return page.setNextStart(
                  asked == 0
                      ? ByteString.copyFrom(ReactionRecords.first(id + 1))
                      : ByteString.EMPTY)
              .build();
        }

        countedId = id;
        bytes += place.length;
        if (page.getReactionsCount() == request.getLimit() || bytes > Limits.PAGE_BYTES_DEFAULT) {
          return page.setNextStart(ByteString.copyFrom(place)).build();
        }

        context.reserve(OBJECT_BYTES + 2L * place.length);
        page.addReactions(ReactionRecords.decode(place, records.value()));
      }
    }

    return page.build();
  }
}
