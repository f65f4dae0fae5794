package io.tideline.server.service.messenger.person;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PERMISSION_DENIED;

import io.tideline.lsm.ReadView;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.ReadHistoryRequest;
import io.tideline.proto.v1.UserServiceGrpc;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.messenger.member.Conversation;
import io.tideline.server.service.read.MemberReader;
import io.tideline.server.service.read.PageReader;
import io.tideline.server.service.read.TimelineFacts;
import io.tideline.server.service.routing.PartitionReads;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.user.UserGate;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.UserValidator;
import java.io.IOException;

/**
 * UserService.ReadHistory. One view of one replica gives the member and the page. A node without a
 * replica passes the whole call on, with the user named.
 */
public record UserHistory(Stores stores, UserGate gate, PartitionReads partitions) {
  private static final FieldPath USER = FieldPath.of("user");

  public Reply read(ReadHistoryRequest request, CallContext context) throws Exception {
    UserValidator.validate(request);
    StoreDescriptor store = stores.requireConversations(request.getStore(), context);
    if (request.getAsVisitor()) {
      requireVisits(context);
    }
    IdentifierValue self = gate.self(store, request.getUser(), context);
    byte[] user = Identifiers.encodeField(USER, self, stores.userField(store));
    byte[] key =
        Identifiers.encode(
            FieldPath.of("timeline"), request.hasTimeline(), request.getTimeline(), store.schema());
    Conversation conversation = new Conversation(store, request.getTimeline(), key);
    ReadHistoryRequest named =
        self.equals(request.getUser()) ? request : request.toBuilder().setUser(self).build();
    return partitions.encoded(
        store,
        key,
        UserServiceGrpc.getReadHistoryMethod(),
        named,
        context,
        (view, _) -> page(request, conversation, user, view, context));
  }

  private static Reply page(
      ReadHistoryRequest request,
      Conversation conversation,
      byte[] user,
      ReadView view,
      CallContext context)
      throws Exception {
    byte[] key = conversation.key();
    try (Pace pace = new Pace(context)) {
      MemberReader reader =
          request.getAsVisitor()
              ? MemberReader.visit(view, key, user)
              : MemberReader.open(view, key, user);
      conversation.requireReadable(reader);
      HistoryPage page = new HistoryPage(request, reader, pace, context);
      return switch (request.getStartCase()) {
        case START_NOT_SET -> page.before(request.getBeforeSequenceId());
        case FROM_SEQUENCE_ID -> page.from(request.getFromSequenceId());
        case AROUND_SEQUENCE_ID -> page.around(request.getAroundSequenceId());
        case AROUND_TIME_MS ->
            page.around(
                firstIdSince(
                    request.getAroundTimeMs(),
                    reader,
                    TimelineFacts.read(view, key, conversation.store())));
      };
    }
  }

  /** Only the application knows which conversations are public. */
  private void requireVisits(CallContext context) {
    if (context.isOfAUser()) {
      throw Failure.of(
              ERROR_REASON_PERMISSION_DENIED,
              "as_visitor is only for accounts; let the application's server read the page")
          .withField("as_visitor")
          .toException();
    }
  }

  /** The answer is the same for the times of all messages that are hidden from the user. */
  private static long firstIdSince(long timeMillis, MemberReader reader, TimelineFacts facts)
      throws IOException {
    long first = PageReader.firstAtOrAfter(facts.view(), facts.timeline(), facts, timeMillis);
    return reader.sight().ceiling(first, facts.lastSequenceId());
  }
}
