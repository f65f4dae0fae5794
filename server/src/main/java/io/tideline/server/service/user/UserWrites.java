package io.tideline.server.service.user;

import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.ChangeConversationRequest;
import io.tideline.proto.v1.ChangeConversationResponse;
import io.tideline.proto.v1.MemberMessage;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.MessageChange;
import io.tideline.proto.v1.UpdateMemberRequest;
import io.tideline.proto.v1.UserAction;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Handler;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import java.util.List;
import java.util.Set;

/**
 * What end users write in their own name. Each request is checked against their policy, and then
 * served as an account's request in that user's name. So bans and the store's rules are checked in
 * the log, as for any write.
 */
public record UserWrites(UserGate gate) {
  private static final List<String> MESSAGE_FIELDS = List.of("text");
  private static final List<String> MEMBER_FIELDS = List.of("muted");
  private static final int MEMBER_FIELD_BYTES_MAX = 1 << 10;
  private static final FieldPath UPDATE = FieldPath.of("update");

  /** TimelineService.Append. */
  public Reply append(AppendRequest request, Handler<AppendRequest> handler, CallContext context)
      throws Exception {
    MemberMessage sent = request.getMemberMessage();
    Actor actor = Actor.of(gate, request, request.getStore(), context, sent.getSender());
    FieldPath path = FieldPath.of("member_message");
    Check.required(request.hasMemberMessage(), path, "an end user sends as a member");
    requireWritable(actor, path.field("message").field("fields"), namesOf(sent.getMessage()));
    AppendRequest own =
        request.toBuilder()
            .clearRoute()
            .setMessageKey(actor.ownKey("message_key", request.getMessageKey()))
            .setMemberMessage(sent.toBuilder().setSender(actor.user()))
            .build();
    actor.requireKnown(request.getTimeline());
    actor.permit().takeWrite(request.getStore());
    return handler.handle(own, context);
  }

  /**
   * MemberService.ChangeConversation.
   *
   * @param handler asks for no right
   */
  public Reply change(
      ChangeConversationRequest request,
      Handler<ChangeConversationRequest> handler,
      CallContext context)
      throws Exception {
    MessageChange update = request.getUpdate();
    Actor actor =
        Actor.of(
            gate,
            request,
            request.getStore(),
            context,
            request.getGuard().getUser(),
            update.getReaction().getUser());
    ChangeConversationRequest.Builder own =
        request.toBuilder().setRequestId(actor.ownKey("request_id", request.getRequestId()));
    own.getGuardBuilder().setUser(actor.user());
    if (request.hasMessage()) {
      actor.require(UserAction.USER_ACTION_SEND);
      requireWritable(
          actor, FieldPath.of("message").field("fields"), namesOf(request.getMessage()));
    }
    if (!request.hasUpdate()) {
      actor.requireKnown(request.getTimeline());
    } else {
      own.setUpdate(narrowed(update, actor));
      actor.requireSeen(request.getTimeline(), "update.sequence_id", update.getSequenceId());
    }
    // A former member may still take a reaction back, which a step by them could not.
    if (update.getReaction().getRemove() && !request.hasMessage()) {
      own.clearGuard();
    }
    actor.permit().takeWrite(request.getStore());
    ChangeConversationResponse done =
        UserReplies.parse(
            handler.handle(own.build(), context),
            ChangeConversationResponse.getDefaultInstance(),
            context);
    return Reply.of(done.toBuilder().clearMemberCount().build());
  }

  private static MessageChange narrowed(MessageChange update, Actor actor) {
    MessageChange.Builder own = update.toBuilder().setOnlyOwn(!update.hasReaction());
    if (update.hasReaction()) {
      actor.require(UserAction.USER_ACTION_REACT);
      List<String> kinds = actor.rule().getReactionKindsList();
      if (!kinds.isEmpty() && !update.getReaction().getRemove()) {
        actor.requireListed(
            UPDATE.field("reaction").field("kind"),
            List.of(update.getReaction().getKind()),
            "reaction_kinds",
            kinds);
      }
      own.getReactionBuilder().setUser(actor.user());
    }
    if (update.getRecall()) {
      actor.require(UserAction.USER_ACTION_RECALL);
    }
    if (update.getOperationsCount() > 0) {
      actor.require(UserAction.USER_ACTION_EDIT);
      requireWritable(actor, UPDATE.field("operations"), update.getOperationsMap().keySet());
      own.setKeepEarlier(actor.rule().getKeepEarlier());
    }
    return own.build();
  }

  private static Set<String> namesOf(Message message) {
    return message.getFieldsMap().keySet();
  }

  private static void requireWritable(Actor actor, FieldPath path, Set<String> names) {
    String sender = actor.store().options().getDelivery().getSenderField();
    for (String name : names) {
      if (name.equals(sender) || name.startsWith(sender + ".")) {
        throw UserFields.refusal(path.key(name), actor.store().name(), actor.permit());
      }
    }
    List<String> listed = actor.rule().getMessageFieldsList();
    actor.requireListed(path, names, "message_fields", listed.isEmpty() ? MESSAGE_FIELDS : listed);
  }

  /** MemberService.UpdateMember. */
  public Reply updateMember(
      UpdateMemberRequest request, Handler<UpdateMemberRequest> handler, CallContext context)
      throws Exception {
    Actor actor = Actor.of(gate, request, request.getStore(), context, request.getUser());
    FieldPath path = FieldPath.of("operations");
    List<String> listed = actor.rule().getMemberFieldsList();
    actor.requireListed(
        path,
        request.getOperationsMap().keySet(),
        "member_fields",
        listed.isEmpty() ? MEMBER_FIELDS : listed);
    request
        .getOperationsMap()
        .forEach(
            (name, operation) ->
                Check.bytes(
                    path.key(name),
                    operation.getSet().getSerializedSize(),
                    MEMBER_FIELD_BYTES_MAX,
                    "set a smaller value"));
    UpdateMemberRequest own =
        request.toBuilder()
            .setUser(actor.user())
            .setRequestId(actor.ownKey("request_id", request.getRequestId()))
            .build();
    actor.permit().takeWrite(request.getStore());
    return handler.handle(own, context);
  }
}
