package io.tideline.server.service.person;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_NOT_A_MEMBER;

import com.google.protobuf.ByteString;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ReadRosterRequest;
import io.tideline.proto.internal.v1.ReadRosterResponse;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.ReadHistoryRequest;
import io.tideline.proto.v1.ReadHistoryResponse;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.proto.v1.ScanDirection;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.member.Rosters;
import io.tideline.server.service.read.TimelineReads;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.user.SightedPages;
import io.tideline.server.service.user.UserGate;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.UserValidator;
import java.time.InstantSource;

/** UserService.ReadHistory. Holds no state. */
public final class UserHistory {
  private static final FieldPath USER = FieldPath.of("user");

  private final Stores stores;
  private final UserGate gate;
  private final Rosters rosters;
  private final TimelineReads reads;
  private final InstantSource clock;

  public UserHistory(
      Stores stores, UserGate gate, Rosters rosters, TimelineReads reads, InstantSource clock) {
    this.stores = stores;
    this.gate = gate;
    this.rosters = rosters;
    this.reads = reads;
    this.clock = clock;
  }

  public Reply read(ReadHistoryRequest request, CallContext context) throws Exception {
    UserValidator.validate(request);
    StoreDescriptor store = stores.requireConversations(request.getStore(), context);
    byte[] user =
        Identifiers.encodeField(
            USER, gate.self(store, request.getUser(), context), stores.userField(store));
    byte[] conversation =
        Identifiers.encode(
            FieldPath.of("timeline"), request.hasTimeline(), request.getTimeline(), store.schema());
    ReadRosterRequest own =
        ReadRosterRequest.newBuilder()
            .setStore(store.name())
            .setConversation(ByteString.copyFrom(conversation))
            .setFromUser(ByteString.copyFrom(user))
            .setLimit(1)
            .build();
    ReadRosterResponse roster = rosters.read(own, context);
    while (true) {
      Sight sight = sightOf(roster, own.getFromUser(), request);
      ReadHistoryResponse page = page(request, store, sight, roster.getState().getTtlMs(), context);
      // The user may have left meanwhile, and the page may have what was written after that.
      roster = rosters.read(own, context);
      if (sightOf(roster, own.getFromUser(), request).equals(sight)) {
        return Reply.of(page, context);
      }
      context.forgetAttempt();
    }
  }

  private static Sight sightOf(
      ReadRosterResponse roster, ByteString user, ReadHistoryRequest request) {
    if (roster.getMembersCount() == 0
        || !roster.getMembers(0).getUser().equals(user)
        || Sight.isForgotten(roster.getMembers(0).getState())) {
      throw Failure.of(
              ERROR_REASON_NOT_A_MEMBER,
              "the user has never been a member of the conversation, or has forgotten it; join them"
                  + " first")
          .withStore(request.getStore())
          .withTimeline(request.getTimeline())
          .withField(USER.toString())
          .toException();
    }
    return Sight.of(roster.getMembers(0).getState());
  }

  /** A scan stays within one period of membership, so a page may take several. */
  private ReadHistoryResponse page(
      ReadHistoryRequest request,
      StoreDescriptor store,
      Sight sight,
      long ttlMillis,
      CallContext context)
      throws Exception {
    SightedPages pages = new SightedPages(reads, store, ReadOptions.getDefaultInstance(), context);
    ScanRequest.Builder ask =
        ScanRequest.newBuilder()
            .setTimeline(request.getTimeline())
            .setDirection(ScanDirection.SCAN_DIRECTION_BACKWARD)
            .setMessagesOnly(true);
    long expiredMillis = ttlMillis == 0 ? Long.MIN_VALUE : clock.millis() - ttlMillis;
    int limit = request.hasLimit() ? request.getLimit() : Limits.PAGE_ENTRIES_DEFAULT;
    int bytesLeft = Limits.PAGE_BYTES_DEFAULT;
    long before = request.getBeforeSequenceId();
    ReadHistoryResponse.Builder page = ReadHistoryResponse.newBuilder();
    do {
      if (before != 0) {
        ask.setToSequenceId(before);
      }
      ScanResponse scanned =
          pages.scan(
              ask.setLimit(limit - page.getEntriesCount()).setLimitBytes(bytesLeft).build(), sight);
      for (Entry entry : scanned.getEntriesList()) {
        if (entry.getAppendTimeMs() <= expiredMillis) {
          return page.build();
        }
        bytesLeft -= entry.getSerializedSize();
        if (bytesLeft < 0 && page.getEntriesCount() > 0) {
          return page.setNextBeforeSequenceId(entry.getSequenceId() + 1).build();
        }
        page.addEntries(entry);
      }
      before =
          scanned.getCoverage().getHasMore() ? scanned.getCoverage().getNextSequenceId() + 1 : 0;
    } while (before != 0 && page.getEntriesCount() < limit && bytesLeft > 0);
    return page.setNextBeforeSequenceId(before).build();
  }
}
