package io.tideline.server.service.messenger.member;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_NAME;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.NamedMember;
import io.tideline.proto.internal.v1.ReadRosterRequest;
import io.tideline.proto.internal.v1.ReadRosterResponse;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.QueryMembersRequest;
import io.tideline.proto.v1.QueryMembersResponse;
import io.tideline.proto.v1.RosterMember;
import io.tideline.server.command.delivery.InboxRows;
import io.tideline.server.command.delivery.MemberIds;
import io.tideline.server.command.delivery.MembershipRecords;
import io.tideline.server.command.delivery.SharedFields;
import io.tideline.server.fields.FilterEvaluator;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.read.FieldSelection;
import io.tideline.server.service.records.MetaBatches;
import io.tideline.server.service.routing.PageTokens;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.MemberValidator;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;

/**
 * MemberService.QueryMembers. Members and cursors come from one view of the conversation. Then the
 * own fields of those who qualify are read from their membership records. They never mix with the
 * shared ones, because a member may set them.
 */
public record MemberQueries(Stores stores, Rosters rosters, MetaBatches metas) {

  private record Candidate(ByteString user, RosterMember.Builder row, boolean hasRead) {}

  public Reply query(QueryMembersRequest request, CallContext context) throws Exception {
    MemberValidator.validate(request);
    Conversation conversation =
        Conversation.of(
            stores.requireConversations(request.getStore(), context), request.getTimeline());
    ByteString key = ByteString.copyFrom(conversation.key());
    PageTokens tokens = PageTokens.ofMembers(conversation.store().storeId(), key);
    ReadRosterResponse roster =
        rosters.read(
            ReadRosterRequest.newBuilder()
                .setStore(request.getStore())
                .setConversation(key)
                .setFromUser(tokens.start(request.getPageToken()))
                .setLimit(request.getLimit())
                .setWithCursors(true)
                .setSenderOf(request.getWithoutSender() ? request.getAtSequenceId() : 0)
                .build(),
            context);
    Check.range(
        FieldPath.of("at_sequence_id"),
        request.getAtSequenceId(),
        0,
        roster.getLastSequenceId(),
        "name an entry of the conversation, or 0 for the present members");
    List<Candidate> candidates = candidates(request, roster);
    if (request.hasFilter()) {
      requireOnlyOwnFields(request.getFilter(), candidates);
    }
    List<Message> fields =
        request.getCountOnly() && !request.hasFilter()
            ? Collections.nCopies(candidates.size(), Message.getDefaultInstance())
            : fields(conversation, candidates, context);
    QueryMembersResponse.Builder reply =
        QueryMembersResponse.newBuilder().setTestedShared(request.hasSharedFilter());
    try (Pace pace = new Pace(context)) {
      for (int i = 0; i < fields.size(); i++) {
        RosterMember.Builder row = candidates.get(i).row();
        Message own = fields.get(i);
        if ((request.hasFilter() && !FilterEvaluator.matches(request.getFilter(), own, pace))
            || (request.hasSharedFilter()
                && !FilterEvaluator.matches(request.getSharedFilter(), row.getShared(), pace))) {
          continue;
        }
        if (request.getCountOnly()) {
          reply.setMemberCount(reply.getMemberCount() + 1);
          reply.setReadCount(reply.getReadCount() + (candidates.get(i).hasRead() ? 1 : 0));
        } else {
          reply.addMembers(row.setFields(own));
        }
      }
    }
    ByteString next =
        fields.size() < candidates.size()
            ? candidates.get(fields.size()).user()
            : roster.getNextUser();
    return Reply.of(reply.setNextPageToken(tokens.of(next)).build(), context);
  }

  /** Else a filter on a role would find only those who have given it to themselves. */
  private static void requireOnlyOwnFields(Filter filter, List<Candidate> candidates) {
    Set<String> tested = FieldSelection.namesIn(filter);
    for (Candidate candidate : candidates) {
      for (String name : candidate.row().getShared().getFieldsMap().keySet()) {
        if (tested.contains(name)) {
          throw Check.refuse(
              ERROR_REASON_INVALID_NAME,
              FieldPath.of("filter"),
              name,
              "the members' own fields",
              "names the shared field \"%s\", but tests own fields; use shared_filter (whereShared)"
                  .formatted(name));
        }
      }
    }
  }

  private static List<Candidate> candidates(
      QueryMembersRequest request, ReadRosterResponse roster) {
    long at = request.getAtSequenceId();
    long message = at == 0 ? roster.getLastMessageId() : at;
    List<Candidate> candidates = new ArrayList<>();
    for (int i = 0; i < roster.getMembersCount(); i++) {
      NamedMember member = roster.getMembers(i);
      boolean isPresent = MemberIds.isPresent(member.getState());
      boolean hasReceived = MemberIds.receives(member.getState(), message);
      long cursor = roster.getCursors(i);
      IdentifierValue user = IdentifierCodec.decode(member.getUser().toByteArray()).getFirst();
      boolean isBanned = member.getState().getBanned();
      boolean wasMember = at == 0 ? isPresent : hasReceived;
      if ((request.getBanned() ? isBanned : wasMember)
          && !InboxRows.valueOf(user).equals(roster.getSender())
          && (!request.getUnreadOnly() || (hasReceived && cursor < message))) {
        candidates.add(
            new Candidate(
                member.getUser(),
                RosterMember.newBuilder()
                    .setUser(user)
                    .setCursorSequenceId(cursor)
                    .setShared(
                        isPresent
                            ? SharedFields.of(member.getState())
                            : Message.getDefaultInstance())
                    .setBanned(isBanned)
                    .setPresent(isPresent),
                hasReceived && cursor >= message));
      }
    }
    return candidates;
  }

  /** Of as many leading candidates as fit a reply, and of at least one. */
  private List<Message> fields(
      Conversation conversation, List<Candidate> candidates, CallContext context) throws Exception {
    if (candidates.isEmpty()) {
      return List.of();
    }
    return Lists.transform(
        metas.leading(
            stores.requireMembershipStore(conversation.store()),
            Lists.transform(candidates, one -> conversation.recordOf(one.user())),
            context),
        meta -> MembershipRecords.applicationFields(meta.getFields()));
  }
}
