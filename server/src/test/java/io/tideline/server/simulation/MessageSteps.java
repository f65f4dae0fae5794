package io.tideline.server.simulation;

import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.service.Samples.text;
import static io.tideline.server.simulation.SimulatedNode.CONVERSATIONS;
import static io.tideline.server.simulation.SimulatedNode.userId;

import io.grpc.Channel;
import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.DeleteRequest;
import io.tideline.proto.v1.DeleteTimelineRequest;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.MemberMessage;
import io.tideline.proto.v1.MessageChange;
import io.tideline.proto.v1.RecallRequest;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.proto.v1.TrimRequest;
import io.tideline.proto.v1.UpdateRequest;
import io.tideline.proto.v1.Value;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.Refusals;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** The calls that send and change messages. */
final class MessageSteps {

  interface OnMessage {
    void take(Simulation run, ConversationModel conversation, MessageModel message);
  }

  private MessageSteps() {}

  /** A step on a message that still has its text, often the newest. */
  static Consumer<Simulation> onAny(OnMessage step) {
    return run -> {
      ConversationModel conversation = run.anyConversation();
      List<MessageModel> messages =
          conversation.retained().stream().filter(message -> !message.isRecalled()).toList();
      if (!messages.isEmpty()) {
        step.take(run, conversation, run.oneIn(3) ? messages.getLast() : run.any(messages));
      }
    };
  }

  static void send(Simulation run) {
    send(run, run.anyConversation());
  }

  static void sendExpiring(Simulation run) {
    send(run, run.anyConversation(), TimeSteps.anyTtl(run));
  }

  /** Empty if the drawn sender is no member. */
  static Optional<MessageModel> send(Simulation run, ConversationModel conversation) {
    return send(run, conversation, 0);
  }

  private static Optional<MessageModel> send(
      Simulation run, ConversationModel conversation, long ttlMillis) {
    if (conversation.members.isEmpty()) {
      MemberSteps.join(run, conversation, run.anyUser());
    }
    String sender = run.likelyMember(conversation);
    String text = run.newText();
    AppendRequest.Builder request =
        AppendRequest.newBuilder().setStore(CONVERSATIONS).setTimeline(timeline(conversation.name));
    MemberMessage.Builder sent =
        ttlMillis == 0
            ? request.getMemberMessageBuilder()
            : request.getExpiringMessageBuilder().setTtlMs(ttlMillis).getMemberMessageBuilder();
    sent.setSender(userId(sender)).setMessage(TestNode.message(text));
    // Only what a set has from the start gets into the copies.
    List<String> likes = conversation.messages.size() % 4 == 3 ? Simulation.USERS : List.of();
    if (!likes.isEmpty()) {
      Value.Builder set = Value.newBuilder();
      set.getStringListValueBuilder().addAllValues(likes);
      sent.getMessageBuilder().putFields(Content.LIKES, set.build());
    }
    if (!conversation.members.contains(sender)) {
      run.transcript.add("send", conversation, "by", sender, "who is no member");
      Refusals.assertRefused(
          ErrorReason.ERROR_REASON_NOT_A_MEMBER,
          () -> run.application.timelines().append(request.build()));
      return Optional.empty();
    }
    run.own.signal(conversation, sender, text);
    Channel channel = run.own.channel("send", sender, ttlMillis == 0 && likes.isEmpty());
    long id = TimelineServiceGrpc.newBlockingStub(channel).append(request.build()).getSequenceId();
    MessageModel message =
        new MessageModel(id, sender, run.node.millis(), new Content(text, likes, 0, List.of()));
    message.ttlMillis = ttlMillis;
    conversation.add(message);
    run.transcript.add("send", conversation, id, "by", sender, text, "TTL", message.ttlMillis);
    return Optional.of(message);
  }

  /** Returns the id of the CHANGE entry. */
  static long edit(Simulation run, ConversationModel conversation, MessageModel message) {
    String text = run.newText();
    run.transcript.add("edit", conversation, message.id, text);
    UpdateRequest.Builder request = update(conversation, message);
    if (run.oneIn(2)) {
      request.putSetFields(Content.TEXT, text(text));
    } else {
      request.putOperations(Content.TEXT, FieldOperation.newBuilder().setSet(text(text)).build());
    }
    message.edit(text);
    if (run.own.draws(
        "edit", message.sender, OwnActions.sees(message.sender, conversation, message))) {
      FieldOperation set = FieldOperation.newBuilder().setSet(text(text)).build();
      return run.own.change(
          conversation, message, MessageChange.newBuilder().putOperations(Content.TEXT, set));
    }
    return run.application.timelines().update(request.build()).getChangeSequenceId();
  }

  /** Adds a like, or takes it back. */
  static void react(Simulation run, ConversationModel conversation, MessageModel message) {
    toggleLike(run, conversation, message, run.anyUser());
  }

  static void toggleLike(
      Simulation run, ConversationModel conversation, MessageModel message, String user) {
    run.transcript.add("react", conversation, message.id, user);
    FieldOperation.Builder operation = FieldOperation.newBuilder();
    (message.content().likes().contains(user)
            ? operation.getRemoveFromSetBuilder()
            : operation.getAddToSetBuilder())
        .addValues(user);
    var _ =
        run.application
            .timelines()
            .update(
                update(conversation, message)
                    .putOperations(Content.LIKES, operation.build())
                    .build());
    message.toggleLike(user);
  }

  private static UpdateRequest.Builder update(
      ConversationModel conversation, MessageModel message) {
    return UpdateRequest.newBuilder()
        .setStore(CONVERSATIONS)
        .setTimeline(timeline(conversation.name))
        .setSequenceId(message.id);
  }

  static void recall(Simulation run, ConversationModel conversation, MessageModel message) {
    run.transcript.add("recall", conversation, message.id);
    if (run.own.draws(
        "recall", message.sender, OwnActions.sees(message.sender, conversation, message))) {
      var _ = run.own.change(conversation, message, MessageChange.newBuilder().setRecall(true));
      message.recall();
      return;
    }
    RecallRequest request =
        RecallRequest.newBuilder()
            .setStore(CONVERSATIONS)
            .setTimeline(timeline(conversation.name))
            .setSequenceId(message.id)
            .build();
    var _ = run.application.timelines().recall(request);
    message.recall();
  }

  static void delete(Simulation run, ConversationModel conversation, MessageModel message) {
    run.transcript.add("delete", conversation, message.id);
    DeleteRequest request =
        DeleteRequest.newBuilder()
            .setStore(CONVERSATIONS)
            .setTimeline(timeline(conversation.name))
            .setSequenceId(message.id)
            .build();
    var _ = run.application.timelines().delete(request);
    message.isDeleted = true;
  }

  static void trim(Simulation run) {
    ConversationModel conversation = run.anyConversation();
    if (conversation.retained().isEmpty()) {
      return;
    }
    conversation.trimmedThrough = run.any(conversation.retained()).id;
    run.transcript.add("trim", conversation, conversation.trimmedThrough);
    TrimRequest request =
        TrimRequest.newBuilder()
            .setStore(CONVERSATIONS)
            .setTimeline(timeline(conversation.name))
            .setThroughSequenceId(conversation.trimmedThrough)
            .build();
    var _ = run.application.timelines().trim(request);
  }

  /** Has the store keep one message of each conversation, and sends to most of them. */
  static void cap(Simulation run) {
    ClusterSteps.rest(run); // A cap spares what is not delivered.
    setCap(run, 1);
    for (ConversationModel conversation : run.mostConversations()) {
      send(run, conversation).ifPresent(last -> conversation.trimmedThrough = last.id - 1);
    }
    run.checkDelivered(List.of(run.anyUser(), run.anyUser()));
  }

  /**
   * @param entries 0 for no cap
   */
  static void setCap(Simulation run, long entries) {
    run.transcript.add("set the cap of the store to", entries);
    AlterStoreRequest.Builder request =
        AlterStoreRequest.newBuilder()
            .setName(CONVERSATIONS)
            .addUpdateFields("retention_max_entries");
    request.getOptionsBuilder().setRetentionMaxEntries(entries);
    var _ = run.application.stores().alterStore(request.build());
  }

  static void deleteTimeline(Simulation run) {
    ConversationModel conversation = run.anyConversation();
    if (conversation.messages.isEmpty()) {
      return;
    }
    run.transcript.add("delete the timeline", conversation);
    DeleteTimelineRequest request =
        DeleteTimelineRequest.newBuilder()
            .setStore(CONVERSATIONS)
            .setTimeline(timeline(conversation.name))
            .build();
    conversation.trimmedThrough =
        run.application.timelines().deleteTimeline(request).getLastSequenceId();
    conversation.deleteMeta();
    conversation.cursors.clear();
  }
}
