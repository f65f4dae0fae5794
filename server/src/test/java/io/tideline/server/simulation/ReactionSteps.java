package io.tideline.server.simulation;

import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.simulation.SimulatedNode.CONVERSATIONS;
import static io.tideline.server.simulation.SimulatedNode.userId;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.ChangeConversationRequest;
import io.tideline.proto.v1.ChangeConversationResponse;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.ListReactionsRequest;
import io.tideline.proto.v1.ListReactionsResponse;
import io.tideline.proto.v1.MemberServiceGrpc;
import io.tideline.proto.v1.Reaction;
import io.tideline.proto.v1.ReactionCount;
import io.tideline.proto.v1.UserServiceGrpc;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** The calls that write and read reactions as records. */
final class ReactionSteps {
  private ReactionSteps() {}

  /** Several users react, or take it back, so that the latest few are not all. */
  static void star(Simulation run, ConversationModel conversation, MessageModel message) {
    for (String user : Simulation.USERS) {
      if (!run.oneIn(4)) {
        toggleStar(run, conversation, message, user);
      }
    }
  }

  static void toggleStar(
      Simulation run, ConversationModel conversation, MessageModel message, String user) {
    run.transcript.add("star", conversation, message.id, user);
    ChangeConversationRequest.Builder request = ChangeConversationRequest.newBuilder();
    request
        .getUpdateBuilder()
        .setSequenceId(message.id)
        .getReactionBuilder()
        .setKind(Content.STAR)
        .setUser(userId(user))
        .setRemove(message.stars.contains(user));
    message.toggleStar(user);
    if (run.own.draws("react", user, OwnActions.sees(user, conversation, message))) {
      request.setStore(CONVERSATIONS).setTimeline(timeline(conversation.name));
      var members = MemberServiceGrpc.newBlockingStub(run.node.as(user));
      for (int repetition = 0; repetition < (run.oneIn(4) ? 2 : 1); repetition++) {
        assertThat(members.changeConversation(request.build()).getReactionChanged())
            .isEqualTo(repetition == 0);
      }
      return;
    }

    for (int repetition = 0; repetition < (run.oneIn(4) ? 2 : 1); repetition++) {
      ChangeConversationResponse reply = GuardedSteps.change(run, conversation, request);
      assertThat(reply.getReactionChanged()).isEqualTo(repetition == 0);
      assertThat(reply.getReactionCount()).isEqualTo(message.stars.size());
    }
  }

  /** Of an entry that was read for this user just now. */
  static void checkOwn(Simulation run, ConversationModel conversation, Entry entry, String user) {
    Set<String> stars = conversation.message(entry.getSequenceId()).stars;
    for (ReactionCount count : entry.getReactionsList()) {
      List<String> latest =
          count.getLatestList().stream().map(one -> one.getUser().getStringValue()).toList();
      run.transcript.reached(
          Rare.STAR_BEYOND_THE_LATEST, count.getMine() && !latest.contains(user));
      assertThat(latest).as("the latest stars of %s", entry).isSubsetOf(stars);
      assertThat(count.hasMine() && count.getMine() == stars.contains(user))
          .as("the own star in %s", entry)
          .isTrue();
    }
  }

  /** The listing has the reactions to the retained messages, and no others. */
  static void checkListing(Simulation run) {
    ConversationModel conversation = run.anyConversation();
    run.transcript.add("check the stars of", conversation);

    assertThat(list(run, CONVERSATIONS, conversation))
        .map(one -> one.getSequenceId() + " " + one.getUser().getStringValue())
        .containsExactlyElementsOf(
            conversation.retained().stream()
                .flatMap(message -> message.stars.stream().map(user -> message.id + " " + user))
                .toList());
  }

  static List<Reaction> list(Simulation run, String store, ConversationModel conversation) {
    ListReactionsRequest.Builder request =
        ListReactionsRequest.newBuilder()
            .setStore(store)
            .setTimeline(timeline(conversation.name))
            .setLimit(run.pageSize());

    List<Reaction> reactions = new ArrayList<>();
    do {
      ListReactionsResponse page =
          UserServiceGrpc.newBlockingStub(run.application.channel()).listReactions(request.build());
      reactions.addAll(page.getReactionsList());
      request.setPageToken(page.getNextPageToken());
    } while (!request.getPageToken().isEmpty());

    return reactions;
  }
}
