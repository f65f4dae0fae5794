package io.tideline.client;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.ChangeConversationRequest;
import io.tideline.proto.v1.ChangeMembersRequest;
import io.tideline.proto.v1.ChangeMembersResponse;
import io.tideline.proto.v1.ListMembersRequest;
import io.tideline.proto.v1.ListMembersResponse;
import io.tideline.proto.v1.MemberServiceGrpc;
import io.tideline.proto.v1.QueryMembersRequest;
import io.tideline.proto.v1.QueryMembersResponse;
import io.tideline.proto.v1.SetConversationTtlRequest;
import io.tideline.proto.v1.SetMessageTimerRequest;
import io.tideline.proto.v1.UpdateMemberRequest;
import io.tideline.proto.v1.UpdateMemberResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A messenger's calls about the members and settings of a conversation. */
record MemberCalls(StoreCalls calls, MessageKeys requestIds) {

  /** Leaves room for the suffix of a further call. */
  static final int REQUEST_ID_BYTES_MAX = 120;

  /** What the server takes in one call. */
  static final int USERS_MAX = 1_000;

  MemberChangeResult change(TimelineKey conversation, MemberChange change) {
    ChangeMembersResponse last = ChangeMembersResponse.getDefaultInstance();
    int changedCount = 0;
    for (ChangeMembersRequest request :
        requests(conversation, change, change.requestId.orElseGet(requestIds::next))) {
      try {
        last = calls.write(MemberServiceGrpc.getChangeMembersMethod(), request, conversation);
      } catch (TidelineException e) {
        throw changedCount == 0
            ? e
            : new TidelineException(e.failure().withVerdict(e.isRetryable(), true), e);
      }
      calls.settings().saw(last.getSessionToken());
      changedCount += last.getChangedCount();
    }
    return new MemberChangeResult(last, changedCount);
  }

  CompletableFuture<ConversationChangeResult> change(
      TimelineKey conversation, ConversationChange change) {
    ChangeConversationRequest.Builder request =
        change.wire.toBuilder()
            .setStore(conversation.store())
            .setTimeline(WireValues.toWire(conversation.identifier()));
    if (request.getRequestId().isEmpty()) {
      request.setRequestId(requestIds.next());
    }
    return Futures.map(
        calls
            .caller()
            .call(
                MemberServiceGrpc.getChangeConversationMethod(),
                request.build(),
                WriteKind.REPEATABLE,
                conversation.store(),
                conversation,
                calls.settings()),
        reply -> {
          calls.settings().saw(reply.getSessionToken());
          return new ConversationChangeResult(reply);
        });
  }

  /** Those who leave come first, or a group could become large by replacing its members. */
  static List<ChangeMembersRequest> requests(
      TimelineKey conversation, MemberChange change, String requestId) {
    List<ChangeMembersRequest> requests = new ArrayList<>();
    int leaving = change.leaving.size();
    int count = leaving + change.joining.size();
    for (int start = 0; start < count; start += USERS_MAX) {
      int end = Math.min(count, start + USERS_MAX);
      ChangeMembersRequest.Builder request =
          ChangeMembersRequest.newBuilder()
              .setStore(conversation.store())
              .setTimeline(WireValues.toWire(conversation.identifier()))
              .setWithHistory(change.withHistory)
              .setRequestId(start == 0 ? requestId : requestId + "/" + requests.size());
      for (int i = start; i < end; i++) {
        if (i < leaving) {
          request.addRemove(WireNames.toWire(change.leaving.get(i)));
        } else {
          request.addJoin(WireNames.toWire(change.joining.get(i - leaving)));
        }
      }
      change.message.ifPresent(message -> request.setMessage(WireValues.toWire(message)));
      requests.add(request.build());
    }
    return requests;
  }

  PageIterator.ListingPage<String> page(TimelineKey conversation, ByteString pageToken) {
    ListMembersResponse page = list(conversation, pageToken, USERS_MAX);
    return new PageIterator.ListingPage<>(
        page.getUsersList().stream().map(WireNames::fromWire).toList(), page.getNextPageToken());
  }

  void update(TimelineKey conversation, String user, MetaUpdate update) {
    if (update.condition().isPresent()
        || update.expectedRevision().isPresent()
        || update.createIfAbsent()) {
      throw new IllegalArgumentException(
          "an update of a member takes no onlyIf, expectedRevision or createIfAbsent; leave them out");
    }
    update.fields().requireDistinctFields();
    UpdateMemberRequest request =
        UpdateMemberRequest.newBuilder()
            .setStore(conversation.store())
            .setTimeline(WireValues.toWire(conversation.identifier()))
            .setUser(WireNames.toWire(user))
            .putAllOperations(WireOperations.toWire(update.fields()))
            .setRequestId(update.fields().requestIdOr(requestIds))
            .build();
    UpdateMemberResponse reply =
        calls.write(MemberServiceGrpc.getUpdateMemberMethod(), request, conversation);
    calls.settings().saw(reply.getSessionToken());
  }

  PageIterator.ListingPage<RosterMember> rosterPage(
      TimelineKey conversation, RosterSpec spec, ByteString pageToken) {
    QueryMembersResponse page = query(conversation, spec.toWire().setPageToken(pageToken));
    if (spec.toWire().hasSharedFilter() && !page.getTestedShared()) {
      throw Failure.needsUpgrade("whereShared").toException();
    }
    return new PageIterator.ListingPage<>(
        page.getMembersList().stream().map(RosterMember::new).toList(), page.getNextPageToken());
  }

  ReadBy readBy(TimelineKey conversation, long sequenceId) {
    QueryMembersRequest.Builder request =
        RosterSpec.at(sequenceId).withoutSender().toWire().setCountOnly(true);
    long read = 0;
    long recipients = 0;
    do {
      QueryMembersResponse page = query(conversation, request);
      read += page.getReadCount();
      recipients += page.getMemberCount();
      request.setPageToken(page.getNextPageToken());
    } while (!request.getPageToken().isEmpty());
    return new ReadBy(read, recipients);
  }

  private QueryMembersResponse query(
      TimelineKey conversation, QueryMembersRequest.Builder request) {
    return calls.read(
        MemberServiceGrpc.getQueryMembersMethod(),
        request
            .setStore(conversation.store())
            .setTimeline(WireValues.toWire(conversation.identifier()))
            .build());
  }

  ConversationInfo describe(TimelineKey conversation) {
    return new ConversationInfo(list(conversation, ByteString.EMPTY, 1));
  }

  private ListMembersResponse list(TimelineKey conversation, ByteString pageToken, int limit) {
    return calls.read(
        MemberServiceGrpc.getListMembersMethod(),
        ListMembersRequest.newBuilder()
            .setStore(conversation.store())
            .setTimeline(WireValues.toWire(conversation.identifier()))
            .setPageToken(pageToken)
            .setLimit(limit)
            .build());
  }

  void setTimer(TimelineKey conversation, Duration timer) {
    calls.write(
        MemberServiceGrpc.getSetMessageTimerMethod(),
        SetMessageTimerRequest.newBuilder()
            .setStore(conversation.store())
            .setTimeline(WireValues.toWire(conversation.identifier()))
            .setTimerMs(Limits.notNegative("timer", timer).toMillis())
            .build(),
        conversation);
  }

  void setTtl(TimelineKey conversation, Duration ttl, boolean removeOlder) {
    calls.write(
        MemberServiceGrpc.getSetConversationTtlMethod(),
        SetConversationTtlRequest.newBuilder()
            .setStore(conversation.store())
            .setTimeline(WireValues.toWire(conversation.identifier()))
            .setTtlMs(Limits.notNegative("ttl", ttl).toMillis())
            .setRemoveOlder(removeOlder)
            .build(),
        conversation);
  }
}
