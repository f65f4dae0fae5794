package io.tideline.server.service.user;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.tideline.lsm.MemoryOnly;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.ListMembersRequest;
import io.tideline.proto.v1.ListMembersResponse;
import io.tideline.proto.v1.QueryMembersRequest;
import io.tideline.proto.v1.QueryMembersResponse;
import io.tideline.proto.v1.RosterMember;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Handler;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.routing.PageTokens;
import io.tideline.server.service.validate.MemberValidator;
import java.util.ArrayList;
import java.util.List;

/**
 * Lists a conversation's members for a present member.
 *
 * <p>An account's page token names the next record of the roster, who may be a former or banned
 * member. So pages are read on until one more member is found, and that member is the token.
 */
public record UserMembers(
    UserGate gate, Handler<ListMembersRequest> lists, Handler<QueryMembersRequest> queries) {
  /** MemberService.ListMembers. */
  public Reply list(ListMembersRequest request, CallContext context) throws Exception {
    MemoryOnly.beforeWaiting(); // Else a call that is begun twice would be charged twice.
    Actor actor = Actor.of(gate, request, request.getStore(), context);
    MemberValidator.validate(request);
    int limit = request.hasLimit() ? request.getLimit() : Limits.PAGE_ENTRIES_MAX;
    return asMember(
        actor,
        request.getTimeline(),
        _ -> {
          ListMembersRequest.Builder next = request.toBuilder().clearLimit();
          List<IdentifierValue> users = new ArrayList<>();
          ListMembersResponse page;
          do {
            page = page(lists, next.build(), ListMembersResponse.getDefaultInstance(), actor);
            users.addAll(page.getUsersList());
            next.setPageToken(page.getNextPageToken());
          } while (users.size() <= limit && !next.getPageToken().isEmpty());
          return Reply.of(
              page.toBuilder()
                  .clearUsers()
                  .addAllUsers(Iterables.limit(users, limit))
                  .setNextPageToken(token(actor, request.getTimeline(), users, limit))
                  .build(),
              context);
        });
  }

  /** MemberService.QueryMembers. */
  public Reply query(QueryMembersRequest request, CallContext context) throws Exception {
    Actor actor = Actor.of(gate, request, request.getStore(), context);
    MemberValidator.validate(request);
    if ((request.getUnreadOnly() || request.getCountOnly()) && !actor.rule().getReadCursors()) {
      throw actor
          .permit()
          .deny(
              request.getStore(),
              "read_cursors",
              "unread_only and count_only tell who has read, which the issuer's policy does not show");
    }
    if (request.getAtSequenceId() != 0) {
      actor.requireSeen(request.getTimeline(), "at_sequence_id", request.getAtSequenceId());
    }
    return asMember(actor, request.getTimeline(), _ -> Reply.of(roster(request, actor), context));
  }

  private QueryMembersResponse roster(QueryMembersRequest request, Actor actor) throws Exception {
    int limit = request.hasLimit() ? request.getLimit() : Limits.PAGE_ENTRIES_MAX;
    QueryMembersRequest.Builder next = request.toBuilder().clearLimit();
    QueryMembersResponse.Builder reply = QueryMembersResponse.newBuilder();
    List<RosterMember> members = new ArrayList<>();
    do {
      QueryMembersResponse page =
          page(queries, next.build(), QueryMembersResponse.getDefaultInstance(), actor);
      members.addAll(page.getMembersList());
      reply.setMemberCount(reply.getMemberCount() + page.getMemberCount());
      reply.setReadCount(reply.getReadCount() + page.getReadCount());
      next.setPageToken(page.getNextPageToken());
    } while (members.size() <= limit && !next.getPageToken().isEmpty());
    boolean showsCursors = actor.rule().getReadCursors();
    for (RosterMember member : Iterables.limit(members, limit)) {
      reply
          .addMembersBuilder()
          .setUser(member.getUser())
          .setPresent(member.getPresent())
          .setShared(member.getShared())
          .setCursorSequenceId(showsCursors ? member.getCursorSequenceId() : 0);
    }
    List<IdentifierValue> users = Lists.transform(members, RosterMember::getUser);
    return reply.setNextPageToken(token(actor, request.getTimeline(), users, limit)).build();
  }

  private Reply asMember(Actor actor, TimelineId conversation, UserGate.Read read)
      throws Exception {
    String store = actor.store().name();
    return gate.read(
        store,
        List.of(conversation),
        _ -> FieldPath.of("timeline"),
        actor.context(),
        sights -> {
          var _ = UserGate.requireMember(sights.getFirst(), store, actor.context());
          return read.with(sights);
        });
  }

  /** Each page of the roster counts as a call. */
  private static <Q, R extends com.google.protobuf.Message> R page(
      Handler<Q> handler, Q request, R prototype, Actor actor) throws Exception {
    actor.permit().chargeCall();
    try (CallContext.Part part = actor.context().part()) {
      return UserReplies.parse(handler.handle(request, part.context()), prototype, actor.context());
    }
  }

  /** Of the page that begins with the user after the limit; empty if there is none. */
  private static ByteString token(
      Actor actor, TimelineId conversation, List<IdentifierValue> users, int limit) {
    return users.size() <= limit
        ? ByteString.EMPTY
        : PageTokens.ofMembers(
                actor.store().storeId(),
                ByteString.copyFrom(IdentifierCodec.encode(conversation.getFieldsList())))
            .of(ByteString.copyFrom(IdentifierCodec.encode(List.of(users.get(limit)))));
  }
}
