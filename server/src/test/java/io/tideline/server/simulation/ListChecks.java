package io.tideline.server.simulation;

import static io.tideline.server.simulation.SimulatedNode.CONVERSATIONS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.ComparisonOperator;
import io.tideline.proto.v1.Conversation;
import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.ListConversationsResponse;
import io.tideline.proto.v1.ListUserConversationsRequest;
import io.tideline.proto.v1.OwnWrite;
import io.tideline.proto.v1.TotalUnreadRequest;
import io.tideline.proto.v1.TotalUnreadResponse;
import io.tideline.proto.v1.UserServiceGrpc;
import io.tideline.proto.v1.Value;
import io.tideline.server.service.Samples;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** A user's conversation list, and the badge, which is the sum of its rows. */
final class ListChecks {

  record Row(
      String name,
      String title,
      String preview,
      long unread,
      long cursor,
      boolean isMuted,
      boolean isAdmin,
      boolean hasLeft) {
    Row withPreview(String other) {
      return new Row(name, title, other, unread, cursor, isMuted, isAdmin, hasLeft);
    }
  }

  /** A filter on memberships. */
  private enum Selection {
    ALL,
    MUTED,
    NOT_MUTED,
    NOT_LEFT;

    Optional<Filter> filter() {
      return switch (this) {
        case ALL -> Optional.empty();
        case MUTED -> Optional.of(exists(MemberSteps.MUTED));
        case NOT_MUTED ->
            Optional.of(Filter.newBuilder().setNot(exists(MemberSteps.MUTED)).build());
        case NOT_LEFT -> Optional.of(Filter.newBuilder().setNot(exists("through")).build());
      };
    }

    boolean has(Row row) {
      return switch (this) {
        case ALL -> true;
        case MUTED -> row.isMuted;
        case NOT_MUTED -> !row.isMuted;
        case NOT_LEFT -> !row.hasLeft;
      };
    }

    static Selection draw(Simulation run) {
      return run.oneIn(2) ? ALL : run.any(List.of(MUTED, NOT_MUTED, NOT_LEFT));
    }

    private static Filter exists(String field) {
      return Filter.newBuilder().setExists(field).build();
    }
  }

  private ListChecks() {}

  static void list(Simulation run, String user, boolean asDelivered) {
    list(run, user, asDelivered, List.of());
  }

  static void list(Simulation run, String user, boolean asDelivered, List<OwnWrite> own) {
    ListUserConversationsRequest.Builder request =
        ListUserConversationsRequest.newBuilder()
            .setStore(CONVERSATIONS)
            .setAsDelivered(asDelivered)
            .addAllOwnWrites(own)
            .setLimit(asDelivered ? run.random.nextInt(1, 3) : run.pageSize());
    Selection selection = Selection.draw(run);
    selection.filter().ifPresent(request::setMembershipFilter);
    List<Conversation> read = pages(run, user, request.clone());
    List<Row> rows =
        read.stream().map(row -> shown(run.conversation(row.getTimeline()), row)).toList();

    assertThat(rows)
        .as("%s in pages of %d", selection, request.getLimit())
        .containsExactlyElementsOf(expected(run, user).stream().filter(selection::has).toList());
    if (asDelivered) {
      List<Conversation> fromInbox = pages(run, user, request.setFromInbox(true));
      assertThat(fromInbox).as("from the inbox").hasSameSizeAs(read);
      for (int i = 0; i < read.size(); i++) {
        assertThat(withExpiry(run, fromInbox.get(i), read.get(i)))
            .as("from the inbox")
            .isEqualTo(read.get(i));
      }
    }
  }

  /**
   * A store's TTL sends no notice. So after it the inbox has a lower bound of the first id. It also
   * still knows that nothing unread has expired, where the conversation has to say TRIMMED.
   */
  private static Conversation withExpiry(
      Simulation run, Conversation fromInbox, Conversation read) {
    Coverage now = read.getCoverage();
    if (!run.cutByStoreTtl.contains(run.conversation(read.getTimeline()))
        || fromInbox.getCoverage().getFirstRetainedSequenceId()
            >= now.getFirstRetainedSequenceId()) {
      return fromInbox;
    }
    return fromInbox.toBuilder()
        .setCoverage(
            fromInbox.getCoverage().toBuilder()
                .setFirstRetainedSequenceId(now.getFirstRetainedSequenceId())
                .setStatus(now.getStatus()))
        .build();
  }

  static List<Conversation> pages(
      Simulation run, String user, ListUserConversationsRequest.Builder request) {
    List<Conversation> rows = new ArrayList<>();
    do {
      ListConversationsResponse page =
          UserServiceGrpc.newBlockingStub(run.node.as(user)).listUserConversations(request.build());
      rows.addAll(page.getConversationsList());
      request.setPageToken(page.getNextPageToken());
    } while (!request.getPageToken().isEmpty());
    return rows;
  }

  static void badge(Simulation run, String user, boolean asDelivered) {
    badge(run, user, asDelivered, List.of());
  }

  static void badge(Simulation run, String user, boolean asDelivered, List<OwnWrite> own) {
    TotalUnreadRequest.Builder request =
        TotalUnreadRequest.newBuilder()
            .setStore(CONVERSATIONS)
            .setAsDelivered(asDelivered)
            .addAllOwnWrites(own);
    Selection selection = Selection.draw(run);
    selection.filter().ifPresent(request::setMembershipFilter);
    List<Row> counted =
        expected(run, user).stream().filter(row -> row.unread > 0 && selection.has(row)).toList();
    assertThat(UserServiceGrpc.newBlockingStub(run.node.as(user)).totalUnread(request.build()))
        .as("the sum of %s", counted)
        .isEqualTo(
            TotalUnreadResponse.newBuilder()
                .setMessages(counted.stream().mapToLong(Row::unread).sum())
                .setConversations(counted.size())
                .build());
  }

  /** List and badge count alike with a filter on messages, and with a count of other ones. */
  static void counts(Simulation run, String user) {
    String left = run.anyUser();
    Filter.Builder ofLeft = Filter.newBuilder();
    ofLeft
        .getComparisonBuilder()
        .setFieldName("sender")
        .setOperator(ComparisonOperator.COMPARISON_OPERATOR_EQUAL)
        .setValue(Samples.text(left));
    Filter ofOthers = Filter.newBuilder().setNot(ofLeft).build();

    Map<Boolean, Long> byLeft =
        run.conversations.values().stream()
            .flatMap(conversation -> conversation.unreadMessages(user).stream())
            .collect(
                Collectors.partitioningBy(
                    message -> message.sender.equals(left), Collectors.counting()));
    List<Long> expected = List.of(byLeft.get(false), byLeft.get(true));

    UserServiceGrpc.UserServiceBlockingStub users =
        UserServiceGrpc.newBlockingStub(run.node.as(user));
    boolean asDelivered = run.oneIn(2);
    TotalUnreadResponse badge =
        users.totalUnread(
            TotalUnreadRequest.newBuilder()
                .setStore(CONVERSATIONS)
                .setAsDelivered(asDelivered)
                .setMessageFilter(ofOthers)
                .putCounts("left", ofLeft.build())
                .build());
    List<Conversation> rows =
        users
            .listUserConversations(
                ListUserConversationsRequest.newBuilder()
                    .setStore(CONVERSATIONS)
                    .setAsDelivered(asDelivered)
                    .setMessageFilter(ofOthers)
                    .putCounts("left", ofLeft.build())
                    .build())
            .getConversationsList();

    assertThat(List.of(badge.getMessages(), badge.getCountsOrDefault("left", 0)))
        .as("the badge without %s", left)
        .isEqualTo(expected);
    assertThat(
            List.of(
                rows.stream().mapToLong(Conversation::getUnreadCount).sum(),
                rows.stream().mapToLong(row -> row.getCountsOrDefault("left", 0)).sum()))
        .as("the list without %s", left)
        .isEqualTo(expected);
  }

  static Row shown(ConversationModel conversation, Conversation row) {
    assertThat(row.hasError()).as("%s", row).isFalse();
    return new Row(
        conversation.name,
        row.getMeta()
            .getFieldsOrDefault(MemberSteps.TITLE, Value.getDefaultInstance())
            .getStringValue(),
        row.hasLastMessage() ? MessageChecks.describe(conversation, row.getLastMessage()) : "",
        row.getUnreadCount(),
        row.getCursorSequenceId(),
        row.getMembership().containsFields(MemberSteps.MUTED),
        row.getMembership().containsFields(GuardedSteps.ROLE),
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

  static Row expected(ConversationModel conversation, String user) {
    return new Row(
        conversation.name,
        conversation.titleFor(user),
        conversation
            .preview(user)
            .map(message -> MessageChecks.describe(conversation, message, user))
            .orElse(""),
        conversation.unread(user),
        conversation.cursors.getOrDefault(user, 0L),
        conversation.muted.contains(user),
        conversation.admins.contains(user),
        !conversation.members.contains(user));
  }
}
