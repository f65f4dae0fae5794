package io.tideline.server.service.user;

import io.tideline.proto.v1.ListConversationsRequest;
import io.tideline.proto.v1.ReadConsistency;
import io.tideline.proto.v1.TimelinePrefix;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.conversation.ConversationCalls;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.validate.ConversationValidator;

/** ListConversations for end users. See {@link UserGate}. */
public final class UserConversations {
  private static final FieldPath TIMELINES = FieldPath.of("named").field("timelines");

  private final UserGate gate;
  private final ConversationCalls conversations;

  public UserConversations(UserGate gate, ConversationCalls conversations) {
    this.gate = gate;
    this.conversations = conversations;
  }

  public Reply list(ListConversationsRequest request, CallContext context) throws Exception {
    ConversationValidator.validate(request);
    String store = request.getStore();
    if (!request.getReader().isEmpty()) {
      UserCursors.requireHis(FieldPath.of("reader"), request.getReader(), store, context);
    }
    return switch (request.getSelectionCase()) {
      case NAMED ->
          gate.read(
              store,
              request.getNamed().getTimelinesList(),
              TIMELINES::index,
              context,
              sights ->
                  conversations.list(request, sights::get, gate.member(store, context), context));
      case PREFIX ->
          gate.list(
              store,
              request.getPrefix().getFieldsList(),
              context,
              (prefix, sight) ->
                  conversations.list(
                      request.toBuilder()
                          .setPrefix(TimelinePrefix.newBuilder().addAllFields(prefix))
                          .build(),
                      _ -> sight,
                      gate.member(store, context),
                      context));
      case MEMBERSHIPS -> ofMemberships(request, context);
      case SELECTION_NOT_SET ->
          throw new IllegalArgumentException("a request without a selection was not refused");
    };
  }

  /** The records that select the timelines are also those that allow them. */
  private Reply ofMemberships(ListConversationsRequest request, CallContext context)
      throws Exception {
    return gate.listMemberships(
        request.getStore(),
        request.getMemberships(),
        context,
        (prefix, _) -> {
          ListConversationsRequest.Builder own = request.toBuilder();
          own.getMembershipsBuilder().clearPrefix().addAllPrefix(prefix);
          if (request.getRead().getConsistency() == ReadConsistency.READ_CONSISTENCY_SESSION) {
            // An old record could allow what the user may no longer read.
            own.getReadBuilder().setConsistency(ReadConsistency.READ_CONSISTENCY_LINEARIZABLE);
          }
          return conversations.list(own.build(), context);
        });
  }
}
