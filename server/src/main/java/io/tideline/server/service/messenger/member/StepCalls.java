package io.tideline.server.service.messenger.member;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ConversationOutcome;
import io.tideline.proto.internal.v1.ConversationStep;
import io.tideline.proto.internal.v1.ConversationWrite;
import io.tideline.proto.internal.v1.StepGuard;
import io.tideline.proto.internal.v1.StepOutcome;
import io.tideline.proto.internal.v1.StepOutcome.Fault;
import io.tideline.proto.v1.ChangeConversationRequest;
import io.tideline.proto.v1.ChangeConversationResponse;
import io.tideline.proto.v1.Ending;
import io.tideline.proto.v1.Guard;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.MessageChange;
import io.tideline.proto.v1.Need;
import io.tideline.proto.v1.ReactionChange;
import io.tideline.proto.v1.SharedChange;
import io.tideline.server.command.delivery.InboxRows;
import io.tideline.server.command.format.Revision;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.pacing.ApplyWork;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.Write;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.messenger.backlog.DeliveryWaits;
import io.tideline.server.service.read.StoredEntry;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.Feeds;
import io.tideline.server.service.validate.MessageValidator;
import io.tideline.server.service.validate.StepValidator;
import io.tideline.server.service.write.OperationWrites;
import io.tideline.server.service.write.UpdateLocks;

/** MemberService.ChangeConversation. The partition checks the guard, so nothing is read here. */
public record StepCalls(
    Stores stores, DeliveryWaits waits, MessageValidator messages, UpdateLocks locks) {

  public Write<Reply> plan(ChangeConversationRequest sent, CallContext context) throws Exception {
    ChangeConversationRequest request = validated(sent);
    if (StepValidator.isMoreThanASend(request)) {
      context.permit().requireAlso(Need.NEED_EDIT, request.getStore());
    }
    if (request.getGuard().hasMetaFilter()) {
      context.permit().requireAlso(Need.NEED_READ, request.getStore());
    }
    return planAllowed(request, context);
  }

  /** Takes a step that an end user's policy has allowed. */
  public Reply takeAllowed(ChangeConversationRequest sent, CallContext context) throws Exception {
    return planAllowed(validated(sent), context).run();
  }

  private ChangeConversationRequest validated(ChangeConversationRequest sent) {
    ChangeConversationRequest request =
        sent.getEnding() == Ending.ENDING_NONE ? sent.toBuilder().clearEnding().build() : sent;
    StepValidator.validate(request, messages.of(request.getStore()));
    return request;
  }

  private Write<Reply> planAllowed(ChangeConversationRequest request, CallContext context)
      throws Exception {
    var _ = stores.requireConversations(request.getStore(), context);
    if (changesMembers(request)) {
      var _ = stores.requireDelivery(request.getStore(), context);
    }
    Conversation conversation =
        Conversation.of(stores.requireWritable(request.getStore(), context), request.getTimeline());
    ConversationStep.Builder step = step(request, conversation);
    if (request.hasMessage() && request.getGuard().hasUser()) {
      Feeds.requireMayPost(
          conversation.store(), conversation.key(), step.getGuard().getUser().toByteArray());
    }
    context.reserve(2L * request.getSerializedSize());
    return plan(request, conversation, step, context);
  }

  private static boolean changesMembers(ChangeConversationRequest request) {
    return StepValidator.namesUsers(request) || request.getEnding() != Ending.ENDING_UNSPECIFIED;
  }

  private Write<Reply> plan(
      ChangeConversationRequest request,
      Conversation conversation,
      ConversationStep.Builder step,
      CallContext context)
      throws Exception {
    UpdateLocks.Plan<Conversation.Written> write =
        unlock -> {
          ConversationStep whole = step.build();
          UpdateLocks.beforeProposing(ApplyWork.of(whole), unlock);
          return conversation.plan(
              stores,
              ConversationWrite.newBuilder().setStep(whole),
              outcome ->
                  !changesMembers(request) && outcome.getStep().getFault() != Fault.NEEDS_ROOM,
              context);
        };

    // The lock ends with the partition's answer, before any wait for the courier.
    Write<Conversation.Written> planned =
        request.hasUpdate() || request.getMetaCount() > 0
            ? locks.shared(
                conversation.partition().partitionId(), conversation.key(), context, write)
            : write.plan(() -> {});
    return planned.map(written -> finish(request, conversation, step, written, context));
  }

  private Reply finish(
      ChangeConversationRequest request,
      Conversation conversation,
      ConversationStep.Builder step,
      Conversation.Written written,
      CallContext context)
      throws Exception {
    ConversationOutcome outcome = written.outcome();
    StepOutcome done = outcome.getStep();
    if (done.getFault() == Fault.NEEDS_ROOM) {
      // Twice as much, because the value may grow meanwhile. Its limit ends the rounds.
      step.setRoomBytes(Math.toIntExact(2 * done.getNumber()));
      return plan(request, conversation, step, context).run();
    }
    if (done.getFault() != Fault.NONE) {
      throw conversation.refuse(
          StepRefusals.of(done, request, conversation.store())
              .withSessionToken(written.sessionToken()));
    }
    if (changesMembers(request)) {
      waits.published(
          conversation.store(), conversation.key(), outcome.getMembersVersion(), context);
    }
    ChangeConversationResponse.Builder reply =
        ChangeConversationResponse.newBuilder()
            .setSequenceId(outcome.getSequenceId())
            .setAppendTimeMs(done.getAppendTimeMs())
            .setChangedCount(outcome.getChangedCount())
            .setMemberCount(outcome.getMemberCount())
            .setDuplicate(done.getDuplicate())
            .setReactionChanged(done.getReactionChanged())
            .setSessionToken(written.sessionToken());
    if (OperationWrites.maySeeValues(request.getStore(), context)) {
      reply
          .setUpdateSums(done.getUpdateSums())
          .setMetaSums(done.getMetaSums())
          .setReactionCount(done.getReactionCount());
    }
    return Reply.of(reply.build());
  }

  private ConversationStep.Builder step(
      ChangeConversationRequest request, Conversation conversation) {
    IdentifierField user = stores.userField(conversation.store());
    ConversationStep.Builder step =
        ConversationStep.newBuilder()
            .setRequestId(request.getRequestIdBytes())
            .setGuard(guard(request.getGuard(), conversation, user))
            .addAllJoin(conversation.users(FieldPath.of("join"), request.getJoinList(), user))
            .addAllRemove(conversation.users(FieldPath.of("remove"), request.getRemoveList(), user))
            .addAllBan(conversation.users(FieldPath.of("ban"), request.getBanList(), user))
            .addAllUnban(conversation.users(FieldPath.of("unban"), request.getUnbanList(), user))
            .setWithHistory(request.getWithHistory())
            .putAllMeta(OperationWrites.stored(request.getMetaMap()))
            .setEnding(request.getEnding())
            .setBytesMax(messages.of(request.getStore()).bytesMax());
    for (int i = 0; i < request.getMembersCount(); i++) {
      SharedChange change = request.getMembers(i);
      FieldPath path = FieldPath.of("members").index(i).field("user");
      step.addMembersBuilder()
          .setUser(conversation.user(path, change.getUser(), user))
          .putAllOperations(OperationWrites.stored(change.getOperationsMap()));
    }
    if (request.hasUpdate()) {
      MessageChange update = request.getUpdate();
      step.setUpdate(
          update.toBuilder()
              .setOnlyOwn(update.getOnlyOwn() || update.hasOrMember())
              .putAllOperations(OperationWrites.stored(update.getOperationsMap())));
    }
    if (request.getUpdate().hasReaction()) {
      ReactionChange.Builder reaction = step.getUpdateBuilder().getReactionBuilder();
      FieldPath path = FieldPath.of("update").field("reaction").field("user");
      ByteString who =
          conversation.user(
              path, reaction.hasUser() ? reaction.getUser() : request.getGuard().getUser(), user);
      reaction.setUser(IdentifierCodec.decode(who.toByteArray()).getFirst());
    }
    if (request.hasUpdate() || request.getMetaCount() > 0 || request.getGuard().hasMetaFilter()) {
      step.setRoomBytes(OperationWrites.FIRST_ROOM_BYTES + step.build().getSerializedSize());
    }
    return request.hasMessage() ? step.setEntry(entry(request, conversation.store())) : step;
  }

  private static StepGuard.Builder guard(
      Guard given, Conversation conversation, IdentifierField user) {
    StepGuard.Builder guard =
        StepGuard.newBuilder().setIsNew(given.getIsNew()).setIgnoreRules(given.getIgnoreRules());
    if (given.hasTargetFilter()) {
      guard.setTargetFilter(given.getTargetFilter());
    }
    if (given.hasUser()) {
      guard.setUser(conversation.user(FieldPath.of("guard").field("user"), given.getUser(), user));
    }
    if (given.hasMemberFilter()) {
      guard.setMemberFilter(given.getMemberFilter());
    }
    return given.hasMetaFilter() ? guard.setMetaFilter(given.getMetaFilter()) : guard;
  }

  private ByteString entry(ChangeConversationRequest request, StoreDescriptor store) {
    Message message = request.getMessage();
    if (request.getGuard().hasUser()) {
      message =
          message.toBuilder()
              .putFields(
                  store.options().getDelivery().getSenderField(),
                  InboxRows.valueOf(request.getGuard().getUser()))
              .build();
      messages.of(store.name()).validate(FieldPath.of("message"), true, message);
    }
    return UnsafeByteOperations.unsafeWrap(
        Revision.withTtl(StoredEntry.ofMessage(message), request.getMessageTtlMs()));
  }
}
