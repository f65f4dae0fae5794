package io.tideline.server.simulation;

import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.simulation.SimulatedNode.CONVERSATIONS;
import static io.tideline.server.simulation.SimulatedNode.userId;

import io.tideline.proto.v1.EraseRequest;
import io.tideline.proto.v1.EraseUserRequest;
import io.tideline.proto.v1.ErasureServiceGrpc;
import io.tideline.proto.v1.UserServiceGrpc;

/** Erases users and conversations. Their names are used again afterwards. */
final class Erasures {

  /** Never erased, so that a partition may begin among their memberships. */
  static final String SPARED_USER = "cy";

  private Erasures() {}

  static void eraseUser(Simulation run) {
    String user = run.any(Simulation.USERS.stream().filter(it -> !it.equals(SPARED_USER)).toList());
    for (ConversationModel conversation : run.conversations.values()) {
      // By chance alone, the user would seldom have a reaction to erase.
      conversation
          .preview(user)
          .ifPresent(
              last -> {
                MessageSteps.toggleLike(run, conversation, last, user);
                ReactionSteps.toggleStar(run, conversation, last, user);
              });
    }
    boolean withMessages = run.oneIn(2);
    run.transcript.add("erase", user, withMessages ? "with messages" : "without messages");
    EraseUserRequest request =
        EraseUserRequest.newBuilder()
            .setStore(CONVERSATIONS)
            .setUser(userId(user))
            .setWithMessages(withMessages)
            .setRequestId(run.newText())
            .build();
    call(run, () -> UserServiceGrpc.newBlockingStub(run.application.channel()).eraseUser(request));
    for (ConversationModel conversation : run.conversations.values()) {
      conversation.erase(user);
      for (MessageModel message : conversation.retained()) {
        if (withMessages && message.sender.equals(user) && !message.isRecalled()) {
          message.recall();
        } else if (message.content().likes().contains(user)) {
          run.transcript.reached(Rare.ERASED_REACTION, true);
          message.toggleLike(user);
        }
        if (message.stars.contains(user)) {
          run.transcript.reached(Rare.ERASED_STAR, true);
          message.toggleStar(user);
        }
      }
    }
    finish(run);
  }

  static void eraseConversation(Simulation run) {
    erase(run, run.anyConversation());
  }

  static void erase(Simulation run, ConversationModel erased) {
    String name = erased.name;
    run.transcript.add("erase", name);
    EraseRequest request =
        EraseRequest.newBuilder().setStore(CONVERSATIONS).addTimelines(timeline(name)).build();
    call(run, () -> ErasureServiceGrpc.newBlockingStub(run.application.channel()).erase(request));
    ConversationModel successor = new ConversationModel(name);
    // The erasure finds membership records through the members, so those of strangers stay.
    erased.muted.stream().filter(user -> !erased.isOnRoster(user)).forEach(successor.muted::add);
    run.conversations.put(name, successor);

    finish(run);
  }

  /** An erasure waits for every replica, so no stale view outlasts it. */
  private static void call(Simulation run, Runnable erasure) {
    run.lease.thaw();
    run.lease.requireUnused(erasure);
  }

  private static void finish(Simulation run) {
    run.checkDelivered(Simulation.USERS);
    if (!run.backup.isEmpty()) {
      run.advance(2);
      Restores.backUp(run); // The model does not say what an earlier backup brings back.
    }
  }
}
