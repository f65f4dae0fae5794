package io.tideline.server.simulation;

import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.simulation.SimulatedNode.CONVERSATIONS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.Conversation;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.HistoryServiceGrpc;
import io.tideline.proto.v1.ListReactionsRequest;
import io.tideline.proto.v1.ListUserConversationsRequest;
import io.tideline.proto.v1.LoadTimelinesRequest;
import io.tideline.proto.v1.Reaction;
import io.tideline.proto.v1.ReadFeedRequest;
import io.tideline.proto.v1.ReadHistoryRequest;
import io.tideline.proto.v1.RestoreConversationRequest;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.TotalUnreadRequest;
import io.tideline.proto.v1.UserServiceGrpc;
import io.tideline.server.service.Refusals;
import java.util.List;

/** Makes the calls of a restore in place. */
final class InPlaceRestores {

  private InPlaceRestores() {}

  /**
   * Restores a conversation to what it is now, and reads while half of it is back. No read may give
   * a part for the whole.
   */
  static void restore(Simulation run) {
    ConversationModel conversation = run.anyConversation();
    if (conversation.members.isEmpty() || conversation.retained().isEmpty()) {
      return;
    }
    String user = run.any(conversation.members);
    run.transcript.add("restore in place", conversation, "while", user, "reads");
    run.transcript.reached(Rare.READ_DURING_A_RESTORE, true);
    ClusterSteps.rest(run);
    List<Entry> entries =
        MessageChecks.scanAll(run.application.channel(), CONVERSATIONS, conversation.name, 1_000);
    List<Reaction> reactions = ReactionSteps.list(run, CONVERSATIONS, conversation);

    step(run, conversation, RestoreConversationRequest.Step.STEP_FREEZE);
    run.check(user);
    step(run, conversation, RestoreConversationRequest.Step.STEP_CLEAR);
    load(run, conversation, entries.subList(0, entries.size() / 2), List.of());
    checkRefusals(run, conversation, user);
    run.devicesOf(user).forEach(device -> device.pullPage(run));
    load(run, conversation, entries, reactions);
    step(run, conversation, RestoreConversationRequest.Step.STEP_FINISH);

    run.needsRest = true;
    // The copies have become references.
    conversation.messages.values().forEach(message -> message.mayKeepCopies = true);
    run.checkDelivered(Simulation.USERS);
    if (!run.backup.isEmpty()) {
      run.advance(2);
      Restores.backUp(run);
    }
  }

  private static void checkRefusals(Simulation run, ConversationModel conversation, String user) {
    UserServiceGrpc.UserServiceBlockingStub users =
        UserServiceGrpc.newBlockingStub(run.node.as(user));
    TimelineId timeline = timeline(conversation.name);
    List<Runnable> reads =
        List.of(
            () ->
                users.readHistory(
                    ReadHistoryRequest.newBuilder()
                        .setStore(CONVERSATIONS)
                        .setTimeline(timeline)
                        .build()),
            () ->
                users.listReactions(
                    ListReactionsRequest.newBuilder()
                        .setStore(CONVERSATIONS)
                        .setTimeline(timeline)
                        .setSequenceId(conversation.retained().getFirst().id)
                        .build()),
            () ->
                users.totalUnread(TotalUnreadRequest.newBuilder().setStore(CONVERSATIONS).build()),
            () ->
                users.readFeed(
                    ReadFeedRequest.newBuilder().setStore(CONVERSATIONS).setLimit(1_000).build()));
    reads.forEach(
        read -> Refusals.assertRefused(ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE, read));
    assertThat(
            users
                .listUserConversations(
                    ListUserConversationsRequest.newBuilder().setStore(CONVERSATIONS).build())
                .getConversationsList())
        .filteredOn(Conversation::hasError)
        .extracting(Conversation::getTimeline)
        .containsExactly(timeline);
  }

  private static void step(
      Simulation run, ConversationModel conversation, RestoreConversationRequest.Step step) {
    var _ =
        HistoryServiceGrpc.newBlockingStub(run.application.channel())
            .restoreConversation(
                RestoreConversationRequest.newBuilder()
                    .setStore(CONVERSATIONS)
                    .setTimeline(timeline(conversation.name))
                    .setStep(step)
                    .setPreparedTimeMs(Long.MAX_VALUE)
                    .build());
  }

  private static void load(
      Simulation run,
      ConversationModel conversation,
      List<Entry> entries,
      List<Reaction> reactions) {
    LoadTimelinesRequest.Builder load = LoadTimelinesRequest.newBuilder().setStore(CONVERSATIONS);
    load.addPiecesBuilder()
        .setTimeline(timeline(conversation.name))
        .addAllEntries(entries)
        .addAllReactions(reactions);
    var _ =
        Refusals.paced(
            () ->
                HistoryServiceGrpc.newBlockingStub(run.application.channel())
                    .loadTimelines(load.build()));
  }
}
