package io.tideline.server.service.messenger.person;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_NOT_A_MEMBER;

import com.google.protobuf.ByteString;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ReadRosterRequest;
import io.tideline.proto.internal.v1.ReadRosterResponse;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.ReadHistoryRequest;
import io.tideline.proto.v1.ReadHistoryResponse;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.messenger.member.ReactionReads;
import io.tideline.server.service.messenger.member.Rosters;
import io.tideline.server.service.read.TimelineReads;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.user.SightedPages;
import io.tideline.server.service.user.UserGate;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.UserValidator;
import io.tideline.server.service.write.TimelineWrites;
import java.time.InstantSource;
import java.util.List;

/** UserService.ReadHistory. Holds no state. */
public final class UserHistory {
  private static final FieldPath USER = FieldPath.of("user");

  private final Stores stores;
  private final UserGate gate;
  private final Rosters rosters;
  private final ReactionReads reactions;
  private final TimelineReads reads;
  private final InstantSource clock;

  public UserHistory(
      Stores stores,
      UserGate gate,
      Rosters rosters,
      ReactionReads reactions,
      TimelineReads reads,
      InstantSource clock) {
    this.stores = stores;
    this.gate = gate;
    this.rosters = rosters;
    this.reactions = reactions;
    this.reads = reads;
    this.clock = clock;
  }

  public Reply read(ReadHistoryRequest request, CallContext context) throws Exception {
    UserValidator.validate(request);
    StoreDescriptor store = stores.requireConversations(request.getStore(), context);
    IdentifierValue self = gate.self(store, request.getUser(), context);
    byte[] user = Identifiers.encodeField(USER, self, stores.userField(store));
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
      long ttlMillis = roster.getState().getTtlMs();
      ReadHistoryResponse page =
          new HistoryPage(
                  request,
                  new SightedPages(reads, store, ReadOptions.getDefaultInstance(), context),
                  sight,
                  ttlMillis == 0 ? Long.MIN_VALUE : clock.millis() - ttlMillis)
              .read();
      // The user may have left meanwhile, and the page may have what was written after that.
      roster = rosters.read(own, context);
      if (sightOf(roster, own.getFromUser(), request).equals(sight)) {
        List<Entry> entries =
            reactions.withOwn(
                store.name(), own.getConversation(), self, page.getEntriesList(), context);
        return Reply.of(page.toBuilder().clearEntries().addAllEntries(entries).build(), context);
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
    if (roster.getState().hasRestoring()) {
      throw TimelineWrites.restoring()
          .withStore(request.getStore())
          .withTimeline(request.getTimeline())
          .toException();
    }
    return Sight.of(roster.getMembers(0).getState());
  }
}
