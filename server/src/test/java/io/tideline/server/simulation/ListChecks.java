package io.tideline.server.simulation;

import static io.tideline.server.simulation.SimulatedNode.CONVERSATIONS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.Conversation;
import io.tideline.proto.v1.ListConversationsResponse;
import io.tideline.proto.v1.ListUserConversationsRequest;
import io.tideline.proto.v1.TotalUnreadRequest;
import io.tideline.proto.v1.TotalUnreadResponse;
import io.tideline.proto.v1.UserServiceGrpc;
import io.tideline.proto.v1.Value;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** A user's conversation list, and the badge, which is the sum of its rows. */
final class ListChecks {

  private record Row(
      String name, String title, String preview, long unread, boolean isMuted, boolean hasLeft) {}

  private ListChecks() {}

  static void list(Simulation run, String user) {
    ListUserConversationsRequest.Builder request =
        ListUserConversationsRequest.newBuilder().setStore(CONVERSATIONS).setLimit(run.pageSize());
    List<Row> rows = new ArrayList<>();
    do {
      ListConversationsResponse page =
          UserServiceGrpc.newBlockingStub(run.node.as(user)).listUserConversations(request.build());
      page.getConversationsList()
          .forEach(row -> rows.add(shown(run.conversation(row.getTimeline()), row)));
      request.setPageToken(page.getNextPageToken());
    } while (!request.getPageToken().isEmpty());
    assertThat(rows).containsExactlyElementsOf(expected(run, user));
  }

  static void badge(Simulation run, String user) {
    TotalUnreadRequest.Builder request = TotalUnreadRequest.newBuilder().setStore(CONVERSATIONS);
    boolean skipsMuted = run.oneIn(2);
    if (skipsMuted) {
      request.getMembershipFilterBuilder().getNotBuilder().setExists(MemberSteps.MUTED);
    }
    List<Row> counted =
        expected(run, user).stream()
            .filter(row -> row.unread > 0 && !(skipsMuted && row.isMuted))
            .toList();
    assertThat(UserServiceGrpc.newBlockingStub(run.node.as(user)).totalUnread(request.build()))
        .as("the sum of %s", counted)
        .isEqualTo(
            TotalUnreadResponse.newBuilder()
                .setMessages(counted.stream().mapToLong(Row::unread).sum())
                .setConversations(counted.size())
                .build());
  }

  private static Row shown(ConversationModel conversation, Conversation row) {
    assertThat(row.hasError()).as("%s", row).isFalse();
    return new Row(
        conversation.name,
        row.getMeta()
            .getFieldsOrDefault(MemberSteps.TITLE, Value.getDefaultInstance())
            .getStringValue(),
        row.hasLastMessage() ? MessageChecks.describe(conversation, row.getLastMessage()) : "",
        row.getUnreadCount(),
        row.getMembership().containsFields(MemberSteps.MUTED),
        row.getMembership().containsFields("through"));
  }

  /** The newest first. */
  private static List<Row> expected(Simulation run, String user) {
    return run.conversations.values().stream()
        .filter(conversation -> conversation.knows(user))
        .sorted(
            Comparator.comparing(
                conversation ->
                    conversation.preview(user).map(message -> -message.timeMillis).orElse(0L)))
        .map(conversation -> expected(conversation, user))
        .toList();
  }

  private static Row expected(ConversationModel conversation, String user) {
    return new Row(
        conversation.name,
        conversation.titleFor(user),
        conversation
            .preview(user)
            .map(message -> MessageChecks.describe(conversation, message, user))
            .orElse(""),
        conversation.unread(user),
        conversation.muted.contains(user),
        !conversation.members.contains(user));
  }
}
