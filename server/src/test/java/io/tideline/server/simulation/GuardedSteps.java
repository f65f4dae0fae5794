package io.tideline.server.simulation;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONVERSATION_CLOSED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_NOT_A_MEMBER;
import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.service.Samples.text;
import static io.tideline.server.simulation.SimulatedNode.CONVERSATIONS;
import static io.tideline.server.simulation.SimulatedNode.userId;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.TextFormat;
import io.tideline.proto.v1.ChangeConversationRequest;
import io.tideline.proto.v1.ChangeConversationResponse;
import io.tideline.proto.v1.Departure;
import io.tideline.proto.v1.Ending;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.MemberServiceGrpc;
import io.tideline.proto.v1.MessageChange;
import io.tideline.proto.v1.SharedChange;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.Refusals;
import java.util.List;

/** ChangeConversation with guards and several parts. */
final class GuardedSteps {
  static final String ROLE = "role";

  private GuardedSteps() {}

  /** A refused step leaves the model alone, so later checks see whatever it has written. */
  static void take(Simulation run) {
    ConversationModel conversation = run.anyConversation();
    String user =
        !conversation.admins.isEmpty() && run.oneIn(2)
            ? run.any(conversation.admins)
            : run.likelyMember(conversation);
    boolean needsRole = !conversation.admins.isEmpty() && !run.oneIn(4);

    ChangeConversationRequest.Builder request =
        ChangeConversationRequest.newBuilder().setRequestId(run.newText());
    request.getGuardBuilder().setUser(userId(user));
    if (needsRole) {
      request.getGuardBuilder().getMemberFilterBuilder().setExists(ROLE);
    }
    boolean needsTitle = run.oneIn(4);
    if (needsTitle) {
      request.getGuardBuilder().getMetaFilterBuilder().setExists(MemberSteps.TITLE);
    }
    addParts(run, conversation, request, needsRole);
    run.transcript.add(
        "step of",
        conversation,
        TextFormat.printer().emittingSingleLine(true).printToString(request));

    Runnable call = () -> change(run, conversation, request);
    if (!conversation.members.contains(user)) {
      Refusals.assertRefused(ERROR_REASON_NOT_A_MEMBER, call);
    } else if (needsRole && !conversation.admins.contains(user)) {
      run.transcript.reached(Rare.STEP_WITHOUT_THE_ROLE, true);
      assertThatThrownBy(call::run, "a step without the role")
          .hasMessageContaining("guard.member_filter");
    } else if (needsTitle && conversation.title.isEmpty()) {
      Refusals.assertRefused(ERROR_REASON_CONDITION_FAILED, call);
    } else if (request.hasUpdate()
        && !needsRole
        && !conversation.message(request.getUpdate().getSequenceId()).sender.equals(user)) {
      assertThatThrownBy(call::run, "an edit of another's message")
          .hasMessageContaining("update.only_own");
    } else {
      run.transcript.reached(Rare.STEP_OF_AN_ADMIN, needsRole);
      ChangeConversationResponse reply = change(run, conversation, request);
      follow(run, conversation, request.build(), reply.getSequenceId());
      assertThat(reply.getMemberCount()).isEqualTo(conversation.members.size());
      assertThat(change(run, conversation, request).getDuplicate()).as("the repetition").isTrue();
    }
  }

  private static void addParts(
      Simulation run,
      ConversationModel conversation,
      ChangeConversationRequest.Builder request,
      boolean needsRole) {
    request.setMessage(TestNode.message(run.newText()));

    String other = run.anyUser();
    if (conversation.members.contains(other) && run.oneIn(3)) {
      request.addRemove(userId(other));
    } else {
      request.addJoin(userId(other));
      request
          .addMembersBuilder()
          .setUser(userId(other))
          .putOperations(
              ROLE,
              run.oneIn(4) ? FieldOperation.newBuilder().setRemove(true).build() : set("admin"));
    }

    if (run.oneIn(3)) {
      request.putMeta(MemberSteps.TITLE, set(run.newText()));
    }

    List<MessageModel> editable =
        conversation.retained().stream().filter(one -> !one.isRecalled()).toList();
    if (!editable.isEmpty() && run.oneIn(2)) {
      request
          .getUpdateBuilder()
          .setSequenceId(run.oneIn(2) ? editable.getLast().id : run.any(editable).id)
          .putOperations(Content.TEXT, set(run.newText()))
          .setKeepEarlier(run.random.nextInt(3));
      if (needsRole) {
        request.getUpdateBuilder().getOrMemberBuilder().setExists(ROLE);
      }
    }
  }

  private static FieldOperation set(String value) {
    return FieldOperation.newBuilder().setSet(text(value)).build();
  }

  /** Applies the parts to the model, in the order that the contract gives. */
  private static void follow(
      Simulation run, ConversationModel conversation, ChangeConversationRequest step, long id) {
    step.getJoinList().forEach(user -> conversation.join(user.getStringValue(), false));
    for (SharedChange change : step.getMembersList()) {
      conversation.admins.remove(change.getUser().getStringValue());
      if (change.getOperationsOrThrow(ROLE).hasSet()) {
        conversation.admins.add(change.getUser().getStringValue());
      }
    }
    conversation.isLarge |= conversation.members.size() > run.node.fanOutMembersMax;

    String sent = step.getMessage().getFieldsOrThrow(Content.TEXT).getStringValue();
    conversation.add(
        new MessageModel(id, step.getGuard().getUser().getStringValue(), run.node.millis(), sent));
    // Those who are removed get the message, but neither the title nor the edit.
    step.getRemoveList().forEach(user -> conversation.leave(user.getStringValue()));
    if (step.containsMeta(MemberSteps.TITLE)) {
      conversation.title = step.getMetaOrThrow(MemberSteps.TITLE).getSet().getStringValue();
    }
    if (step.hasUpdate()) {
      MessageChange edit = step.getUpdate();
      conversation
          .message(edit.getSequenceId())
          .edit(
              edit.getOperationsOrThrow(Content.TEXT).getSet().getStringValue(),
              edit.getKeepEarlier());
    }
  }

  /** Gives a message an edit history, lets a reader leave, and purges it. */
  static void purge(Simulation run, ConversationModel conversation, MessageModel message) {
    String text = run.newText();
    run.transcript.add("edit and purge", conversation, message.id, text);
    ChangeConversationRequest.Builder request = ChangeConversationRequest.newBuilder();
    MessageChange.Builder update = request.getUpdateBuilder().setSequenceId(message.id);
    update.putOperations(Content.TEXT, set(text)).setKeepEarlier(2);
    var _ = change(run, conversation, request);
    message.edit(text, 2);
    String user = run.likelyMember(conversation);
    run.awaitDelivery(conversation);
    MemberSteps.leave(run, conversation, user);
    run.devicesOf(user).forEach(device -> device.pullAll(run));
    run.transcript.reached(Rare.PURGE_AFTER_LEAVING, message.readers.contains(user));

    update.clearOperations().clearKeepEarlier().setPurgeEarlier(true);
    var _ = change(run, conversation, request);
    message.purgeEarlier();
    run.checkDelivered(List.of(user));
  }

  /** Bans any user, who cannot join while others go on, and lifts the ban. */
  static void banForAWhile(Simulation run) {
    ConversationModel conversation = run.anyConversation();
    String user = run.anyUser();
    ban(run, conversation, user);
    Refusals.assertRefused(
        ERROR_REASON_CONDITION_FAILED,
        () ->
            change(
                run, conversation, ChangeConversationRequest.newBuilder().addJoin(userId(user))));
    List.of(Step.EDIT, Step.RENAME, Step.CHANGE_LEADER).forEach(run::take);
    run.checkDelivered(List.of(user));
    unban(run, conversation, user);
  }

  static void ban(Simulation run, ConversationModel conversation, String user) {
    run.transcript.add("ban", conversation, user);
    var _ = change(run, conversation, ChangeConversationRequest.newBuilder().addBan(userId(user)));
    conversation.leave(user);
    conversation.banned.add(user);
    if (!conversation.knows(user)) {
      conversation.forgetters.add(user);
    }
  }

  static void unban(Simulation run, ConversationModel conversation, String user) {
    run.transcript.add("unban", conversation, user);
    var _ =
        change(run, conversation, ChangeConversationRequest.newBuilder().addUnban(userId(user)));
    conversation.banned.remove(user);
  }

  /** Closes or dissolves a conversation. An erasure then frees its name for the other steps. */
  static void end(Simulation run) {
    ConversationModel conversation = run.anyConversation();
    Ending ending = run.oneIn(2) ? Ending.ENDING_CLOSE : Ending.ENDING_DISSOLVE;
    run.transcript.add("end", conversation, ending);

    // Who takes over must go on with the parts that are left.
    run.courier.skipWaits(true);
    var _ = change(run, conversation, ChangeConversationRequest.newBuilder().setEnding(ending));
    run.courier.skipWaits(false);
    ClusterSteps.changeLeader(run);
    for (String user : List.copyOf(conversation.members)) {
      conversation.leave(user);
      conversation.departures.put(
          user,
          ending == Ending.ENDING_CLOSE
              ? Departure.DEPARTURE_CLOSED
              : Departure.DEPARTURE_DISSOLVED);
    }
    if (ending == Ending.ENDING_DISSOLVE) {
      conversation.trimmedThrough = conversation.messages.isEmpty() ? 0 : Long.MAX_VALUE;
      conversation.deleteMeta();
      conversation.cursors.clear();
    }

    Refusals.assertRefused(
        ERROR_REASON_CONVERSATION_CLOSED,
        () ->
            change(
                run,
                conversation,
                ChangeConversationRequest.newBuilder().addJoin(userId(run.anyUser()))));
    ClusterSteps.rest(run); // The members leave in parts.
    run.checkDelivered(Simulation.USERS);
    Erasures.erase(run, conversation);
  }

  static ChangeConversationResponse change(
      Simulation run, ConversationModel conversation, ChangeConversationRequest.Builder request) {
    return MemberServiceGrpc.newBlockingStub(run.application.channel())
        .changeConversation(
            request.setStore(CONVERSATIONS).setTimeline(timeline(conversation.name)).build());
  }
}
