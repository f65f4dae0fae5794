package io.tideline.server.simulation;

import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.simulation.SimulatedNode.CONVERSATIONS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Channel;
import io.grpc.Context;
import io.tideline.proto.v1.ChangeConversationRequest;
import io.tideline.proto.v1.ChangedSignals;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.HeadsRequest;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.ListMembersRequest;
import io.tideline.proto.v1.MemberServiceGrpc;
import io.tideline.proto.v1.MessageChange;
import io.tideline.proto.v1.SendSignalRequest;
import io.tideline.proto.v1.Signal;
import io.tideline.proto.v1.SignalServiceGrpc;
import io.tideline.proto.v1.TailSignalsRequest;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.service.Refusals;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/**
 * Has users make about half of their steps with their own tokens. The model is the same either way.
 * The choice has dice of its own, so it changes no other draw of a seed.
 */
final class OwnActions {
  private final Simulation run;
  private final RandomGenerator dice;

  OwnActions(Simulation run, long seed) {
    this.run = run;
    this.dice = new SplittableRandom(seed);
  }

  /** Whether the user acts for themselves this time, if they may. */
  boolean draws(String action, String user, boolean may) {
    boolean acts = dice.nextBoolean() && may;
    if (acts) {
      run.transcript.add(user, "uses their own token to", action);
    }
    return acts;
  }

  Channel channel(String action, String user, boolean may) {
    return draws(action, user, may) ? run.node.as(user) : run.application.channel();
  }

  static boolean sees(String user, ConversationModel conversation, MessageModel message) {
    return conversation.members.contains(user) && conversation.readableBy(user).contains(message);
  }

  /** Returns the id of the CHANGE entry. Another user tries first, in vain. */
  long change(ConversationModel conversation, MessageModel message, MessageChange.Builder change) {
    ChangeConversationRequest step =
        ChangeConversationRequest.newBuilder()
            .setStore(CONVERSATIONS)
            .setTimeline(timeline(conversation.name))
            .setUpdate(change.setSequenceId(message.id))
            .build();
    String other = anyUser();
    if (!other.equals(message.sender)) {
      assertThatThrownBy(() -> take(other, step), "a change by %s", other)
          .hasMessageMatching(
              sees(other, conversation, message)
                  ? "(?s).*update.only_own.*"
                  : "(?s).*(which is no message|not a member|neither the user's own).*");
    }
    take(message.sender, step);
    HeadsRequest head =
        HeadsRequest.newBuilder().setStore(CONVERSATIONS).addTimelines(step.getTimeline()).build();
    return run.application.timelines().heads(head).getResults(0).getHead().getLastSequenceId();
  }

  private void take(String user, ChangeConversationRequest step) {
    var _ = MemberServiceGrpc.newBlockingStub(run.node.as(user)).changeConversation(step);
  }

  private String anyUser() {
    return Simulation.USERS.get(dice.nextInt(Simulation.USERS.size()));
  }

  /**
   * Now and then: a member signals, and any user sees that and the members only if they are one.
   */
  void signal(ConversationModel conversation, String sender, String text) {
    if (dice.nextInt(4) != 0) {
      return;
    }
    TimelineId timeline = timeline(conversation.name);
    var _ =
        SignalServiceGrpc.newBlockingStub(run.node.as(sender))
            .sendSignal(
                SendSignalRequest.newBuilder()
                    .setStore(CONVERSATIONS)
                    .setTimeline(timeline)
                    .setName("typing")
                    .setText(text)
                    .build());
    String reader = anyUser();
    run.transcript.add(reader, "looks at the signals and members of", conversation);
    List<Signal> shown = signals(reader, timeline).getSignalsList();
    ListMembersRequest list =
        ListMembersRequest.newBuilder().setStore(CONVERSATIONS).setTimeline(timeline).build();
    var members = MemberServiceGrpc.newBlockingStub(run.node.as(reader));
    if (conversation.members.contains(reader)) {
      assertThat(shown).extracting(Signal::getText).contains(text);
      assertThat(shown).map(one -> one.getUser().getStringValue()).isSubsetOf(conversation.members);
      assertThat(members.listMembers(list).getUsersList())
          .map(IdentifierValue::getStringValue)
          .containsExactlyElementsOf(conversation.members);
    } else {
      assertThat(shown).isEmpty();
      Refusals.assertRefused(
          ErrorReason.ERROR_REASON_PERMISSION_DENIED, () -> members.listMembers(list));
    }
  }

  private ChangedSignals signals(String reader, TimelineId conversation) {
    TailSignalsRequest request =
        TailSignalsRequest.newBuilder().setStore(CONVERSATIONS).addTimelines(conversation).build();
    try (Context.CancellableContext call = Context.current().withCancellation()) {
      Context outer = call.attach();
      try {
        return SignalServiceGrpc.newBlockingStub(run.node.as(reader))
            .tailSignals(request)
            .next()
            .getChanged();
      } finally {
        call.detach(outer);
      }
    }
  }
}
