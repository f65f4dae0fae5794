package io.tideline.server.simulation;

import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.simulation.SimulatedNode.CONVERSATIONS;

import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.ForgetConversationRequest;
import io.tideline.proto.v1.HideMessagesRequest;
import io.tideline.proto.v1.UserServiceGrpc;
import io.tideline.server.service.Refusals;
import java.util.List;

/** What users remove for themselves. */
final class HidingSteps {

  private HidingSteps() {}

  /** Also hides up to two earlier messages, which may be gone, or not the user's. */
  static void hide(Simulation run, ConversationModel conversation, MessageModel message) {
    HideMessagesRequest.Builder request =
        HideMessagesRequest.newBuilder().addSequenceIds(message.id);
    for (int i = run.random.nextInt(3); i > 0; i--) {
      request.addSequenceIds(run.any(conversation.messages.headMap(message.id, true).keySet()));
    }
    call(run, conversation, message, request);
  }

  static void clear(Simulation run, ConversationModel conversation, MessageModel message) {
    call(
        run,
        conversation,
        message,
        HideMessagesRequest.newBuilder().setThroughSequenceId(message.id));
  }

  private static void call(
      Simulation run,
      ConversationModel conversation,
      MessageModel newest,
      HideMessagesRequest.Builder request) {
    String user =
        newest.readers.isEmpty() || run.oneIn(8) ? run.anyUser() : run.any(newest.readers);
    if (conversation.formerMembers.containsKey(user) && !newest.readers.contains(user)) {
      return; // The model does not know their last id.
    }
    List<Long> ids = request.getSequenceIdsList();
    long through = request.getThroughSequenceId();
    run.transcript.add("hide", conversation, ids, "and through", through, "for", user);
    request.setStore(CONVERSATIONS).setTimeline(timeline(conversation.name));
    Runnable call =
        () -> UserServiceGrpc.newBlockingStub(run.node.as(user)).hideMessages(request.build());
    if (!conversation.knows(user)) {
      Refusals.assertRefused(ErrorReason.ERROR_REASON_NOT_A_MEMBER, call);
      return;
    }
    call.run();
    conversation.messages.values().stream()
        .filter(message -> message.id <= through || ids.contains(message.id))
        .forEach(message -> message.hiders.add(user));
  }

  /** A member is refused, and leaves first. Some users return at once. */
  static void forget(Simulation run) {
    ConversationModel conversation = run.anyConversation();
    String user =
        conversation.formerMembers.isEmpty() || run.oneIn(3)
            ? run.likelyMember(conversation)
            : run.any(conversation.formerMembers.keySet());
    ForgetConversationRequest request =
        ForgetConversationRequest.newBuilder()
            .setStore(CONVERSATIONS)
            .setTimeline(timeline(conversation.name))
            .build();
    Runnable call =
        () -> UserServiceGrpc.newBlockingStub(run.node.as(user)).forgetConversation(request);
    if (conversation.members.contains(user)) {
      Refusals.assertRefused(ErrorReason.ERROR_REASON_CONDITION_FAILED, call);
      MemberSteps.leave(run, conversation, user);
    }
    run.transcript.add("forget", conversation, user);
    call.run();
    if (conversation.knows(user)) {
      conversation.forget(user);
    }
    if (run.oneIn(2)) {
      MemberSteps.join(run, conversation, user, run.oneIn(2));
    }
  }
}
