package io.tideline.server.simulation;

import static io.tideline.server.simulation.SimulatedNode.CONVERSATIONS;

import java.util.List;

/** Sequences of steps that chance alone would seldom draw. */
final class Races {

  private Races() {}

  /** Devices are compared after each single change, so that no later STATE covers up a lost one. */
  static void changeWhileOnline(Simulation run) {
    List<Step> changes =
        List.of(
            Step.SEND,
            Step.EDIT,
            Step.STAR,
            Step.GUARDED_STEP,
            Step.RECALL,
            Step.DELETE,
            Step.TRIM,
            Step.DELETE_TIMELINE,
            Step.MARK_READ,
            Step.MARK_READ_BY_ALL,
            Step.LOWER_CURSOR,
            Step.REMOVE_CURSORS,
            Step.HIDE,
            Step.CLEAR,
            Step.FORGET,
            Step.SWITCH_TIMER,
            Step.SWITCH_TTL,
            Step.JOIN,
            Step.GRANT_HISTORY,
            Step.LEAVE,
            Step.UPDATE_MEMBER,
            Step.RENAME,
            Step.DELETE_META);
    for (int i = 0; i < 6; i++) {
      run.take(run.any(changes));
      run.conversations.values().forEach(run::awaitDelivery);
      run.restIfNeeded();
      for (String user : Simulation.USERS) {
        run.deviceOf(user, Device.Kind.STATE).check(run);
        run.deviceOf(user, Device.Kind.PLAIN).checkMessages(run);
      }
    }
  }

  /** The former leader's copy is still on its way when the new leader withdraws it. */
  static void recallAcrossLeaders(Simulation run) {
    ConversationModel conversation = run.anyConversation();
    ClusterSteps.rest(run);
    MessageModel message = MessageSteps.send(run, conversation).orElse(null);
    if (message == null) {
      return;
    }
    run.courier.step();
    ClusterSteps.changeLeader(run);
    MessageSteps.recall(run, conversation, message);
    run.awaitDelivery(conversation);
    message.receivers.forEach(user -> run.check(user, Check.INBOX));
  }

  /** One device pulls a message ahead of its delivery. Then it goes, and its hint comes again. */
  static void removeBehindAHint(Simulation run) {
    ConversationModel conversation = run.anyConversation();
    String user = run.likelyMember(conversation);
    run.awaitDelivery(conversation);
    run.devicesOf(user).forEach(device -> device.pullAll(run));
    MessageModel message = MessageSteps.send(run, conversation).orElse(null);
    if (message == null || !message.receivers.contains(user)) {
      return;
    }
    Device early = run.any(run.devicesOf(user));
    early.pullAll(run);
    run.transcript.reached(
        Rare.HINTED_MESSAGE, !conversation.isLarge && early.has(conversation, message));
    List<MessageSteps.OnMessage> removals =
        List.of(MessageSteps::recall, MessageSteps::edit, MessageSteps::delete, HidingSteps::hide);
    run.any(removals).take(run, conversation, message);
    run.conversations.values().forEach(run::awaitDelivery);
    run.restIfNeeded();
    run.hints.deliverSome();
    run.devicesOf(user).forEach(device -> device.check(run));
  }

  /** Sends and pulls go on while the membership records are not written yet. */
  static void sendDuringMemberChanges(Simulation run) {
    ConversationModel conversation = run.anyConversation();
    run.transcript.add("without waiting for the records:");
    run.courier.skipWaits(true);
    for (int i = 0; i < 3; i++) {
      String user = run.anyUser();
      if (conversation.members.contains(user)) {
        MemberSteps.leave(run, conversation, user);
      } else {
        MemberSteps.join(run, conversation, user);
      }
      MessageSteps.send(run, conversation);
      run.courier.step();
      run.any(run.devicesOf(user)).pullPage(run);
    }
    run.courier.skipWaits(false);
    run.transcript.add("await", conversation);
    run.awaitDelivery(conversation);
  }

  /**
   * A device is offline while a message is edited, its user leaves, and reactions follow. Then the
   * user returns.
   */
  static void editAroundAnAbsence(Simulation run) {
    ConversationModel conversation = run.anyConversation();
    MessageModel message = MessageSteps.send(run, conversation).orElse(null);
    if (message == null) {
      return;
    }
    String user = run.any(message.receivers);
    // The first CHANGE entry is never swept, so the devices must have passed it.
    MessageSteps.react(run, conversation, message);
    run.courier.drain();
    run.devicesOf(user).forEach(device -> device.pullAll(run));
    long editId = MessageSteps.edit(run, conversation, message);
    MemberSteps.leave(run, conversation, user);
    for (int i = run.random.nextInt(12); i > 0; i--) {
      MessageSteps.react(run, conversation, message);
      run.courier.drain(); // Only settled entries are swept.
    }
    run.transcript.reached(
        Rare.SWEPT_EDIT,
        MessageChecks.scanAll(run.application.channel(), CONVERSATIONS, conversation.name, 1_000)
            .stream()
            .noneMatch(entry -> entry.getSequenceId() == editId));
    run.checkDelivered(List.of(user));
    if (run.oneIn(3)) {
      return;
    }
    MessageSteps.edit(run, conversation, message);
    MemberSteps.join(run, conversation, user);
    run.checkDelivered(List.of(user));
  }
}
