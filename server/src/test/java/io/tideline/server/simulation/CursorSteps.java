package io.tideline.server.simulation;

import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.simulation.SimulatedNode.CONVERSATIONS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.CommitCursorsRequest;
import io.tideline.proto.v1.CursorResult;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.RemoveCursorsRequest;
import io.tideline.proto.v1.SetCursorsRequest;
import java.util.List;

/** The calls that move a user's cursor. */
final class CursorSteps {

  private CursorSteps() {}

  static void markRead(Simulation run, ConversationModel conversation, MessageModel message) {
    if (message.readers.isEmpty()) {
      return;
    }
    commit(run, conversation, message, run.any(message.readers));
  }

  /** More cursors move than the courier keeps apart. */
  static void markReadByAll(Simulation run, ConversationModel conversation, MessageModel message) {
    message.readers.forEach(user -> commit(run, conversation, message, user));
  }

  private static void commit(
      Simulation run, ConversationModel conversation, MessageModel message, String user) {
    run.transcript.add("mark read", conversation, message.id, user);
    CommitCursorsRequest.Builder request =
        CommitCursorsRequest.newBuilder().setStore(CONVERSATIONS);
    request
        .addCursorsBuilder()
        .setTimeline(timeline(conversation.name))
        .setReader(user)
        .setSequenceId(message.id);
    CursorResult result =
        CursorServiceGrpc.newBlockingStub(run.node.as(user))
            .commitCursors(request.build())
            .getResults(0);
    assertThat(result.getCursor().getSequenceId())
        .as("%s", result)
        .isEqualTo(conversation.cursors.merge(user, message.id, Math::max));
  }

  static void lower(Simulation run) {
    ConversationModel conversation = run.anyConversation();
    List<String> users =
        conversation.cursors.keySet().stream().filter(conversation::knows).toList();
    if (users.isEmpty()) {
      return;
    }
    String user = run.any(users);
    List<Long> earlier =
        conversation.readableBy(user).stream()
            .map(message -> message.id)
            .filter(id -> id < conversation.cursors.getOrDefault(user, 0L))
            .toList();
    long id = earlier.isEmpty() ? 0 : run.any(earlier);
    run.transcript.add("lower the cursor", conversation, id, user);
    SetCursorsRequest.Builder request = SetCursorsRequest.newBuilder().setStore(CONVERSATIONS);
    request
        .addCursorsBuilder()
        .setTimeline(timeline(conversation.name))
        .setReader(user)
        .setSequenceId(id);
    CursorResult result =
        CursorServiceGrpc.newBlockingStub(run.node.as(user))
            .setCursors(request.build())
            .getResults(0);
    assertThat(result.hasCursor()).as("%s", result).isTrue();
    conversation.cursors.put(user, id);
  }

  /** In one conversation, or in all. */
  static void remove(Simulation run) {
    ConversationModel conversation = run.anyConversation();
    String user =
        conversation.cursors.isEmpty() ? run.anyUser() : run.any(conversation.cursors.keySet());
    RemoveCursorsRequest.Builder request =
        RemoveCursorsRequest.newBuilder().setStore(CONVERSATIONS).setReader(user);
    if (run.oneIn(2)) {
      run.transcript.add("remove the cursor", conversation, user);
      request.addTimelines(timeline(conversation.name));
      conversation.cursors.remove(user);
    } else {
      run.transcript.add("remove all cursors of", user);
      request.setAllTimelines(true);
      run.conversations.values().forEach(each -> each.cursors.remove(user));
    }
    do {
      request.setPageToken(
          CursorServiceGrpc.newBlockingStub(run.application.channel())
              .removeCursors(request.build())
              .getNextPageToken());
    } while (!request.getPageToken().isEmpty());
  }
}
