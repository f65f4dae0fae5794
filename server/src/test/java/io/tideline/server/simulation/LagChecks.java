package io.tideline.server.simulation;

import static io.tideline.server.simulation.SimulatedNode.CONVERSATIONS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.Conversation;
import io.tideline.proto.v1.ListUserConversationsRequest;
import io.tideline.proto.v1.OwnWrite;
import io.tideline.proto.v1.TotalUnreadRequest;
import io.tideline.proto.v1.TotalUnreadResponse;
import io.tideline.proto.v1.UserServiceGrpc;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.node.TestNode;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A user's reads from a deposed leader. They may lag by any time. But they set no device back, show
 * the user's own writes, and show nothing that the user was never allowed to see.
 */
final class LagChecks {

  private LagChecks() {}

  /** The device checks each event as in any other pull. */
  static void sync(Simulation run, String user) {
    Device device = run.leaseFaults.deviceOf(user);
    if (run.oneIn(3)) {
      device.pullPage(run); // From the new leader, so that it gets ahead.
    }
    byte[] inbox = IdentifierCodec.encode(List.of(SimulatedNode.userId(user)));
    run.transcript.reached(
        Rare.AHEAD_OF_A_STALE_INBOX,
        run.lease.endsBefore(inbox, Device.parse(device.position()).getInboxAfter()));
    // A REWOUND may take the place of many DELETED events, depending on where pages end.
    List<String> withRemovals =
        run.conversations.values().stream()
            .filter(device::hasRemovedOf)
            .map(it -> it.name)
            .toList();

    run.transcript.add("from the deposed leader:");
    Device.Pulled pulled = run.lease.whileBroken(() -> device.pullPage(run));

    Set<String> setbacks =
        Setbacks.of(run, pulled.request().getPosition(), device.position(), pulled.page());
    withRemovals.forEach(setbacks::remove);
    assertThat(Setbacks.withoutCause(run, user, pulled.request(), setbacks))
        .as("what a stale view has set back on %s", device)
        .isEmpty();
  }

  static void list(Simulation run, String user) {
    var _ = list(run, user, List.of());
  }

  static void listWithOwnWrites(Simulation run, String user) {
    List<Conversation> rows = list(run, user, ownWrites(run, user));
    for (ConversationModel conversation : run.conversations.values()) {
      List<Conversation> row =
          rows.stream()
              .filter(it -> run.conversation(it.getTimeline()).equals(conversation))
              .toList();
      long cursor = conversation.knows(user) ? conversation.cursors.getOrDefault(user, 0L) : 0;
      assertThat(row)
          .as("the row with the own read mark %s %d", conversation, cursor)
          .allMatch(it -> it.getCursorSequenceId() >= cursor);
      ownNewest(conversation, user)
          .ifPresent(
              own ->
                  assertThat(row)
                      .as("the row with the own message %s %d", conversation, own.id)
                      .anyMatch(it -> it.getLastMessage().getSequenceId() >= own.id));
    }
  }

  private static List<Conversation> list(Simulation run, String user, List<OwnWrite> own) {
    ListUserConversationsRequest.Builder request =
        ListUserConversationsRequest.newBuilder()
            .setStore(CONVERSATIONS)
            .setAsDelivered(true)
            .setFromInbox(!run.oneIn(4))
            .addAllOwnWrites(own)
            .setLimit(run.oneIn(2) ? run.random.nextInt(1, 3) : 100);
    run.transcript.add("list from the deposed leader for", user, "limit", request.getLimit());
    List<Conversation> rows = run.lease.whileBroken(() -> ListChecks.pages(run, user, request));

    assertThat(rows).extracting(Conversation::getTimeline).doesNotHaveDuplicates();
    rows.forEach(row -> checkRow(run, user, row));
    return rows;
  }

  private static void checkRow(Simulation run, String user, Conversation listed) {
    ConversationModel conversation = run.conversation(listed.getTimeline());
    ListChecks.Row row = ListChecks.shown(conversation, listed);
    assertThat(conversation.isOnRoster(user)).as("%s was ever the user's", row).isTrue();
    if (!conversation.title.isEmpty() && !conversation.title.equals(conversation.titleFor(user))) {
      assertThat(row.title()).as("a title from after the removal").isNotEqualTo(conversation.title);
    }
    if (listed.hasLastMessage()) {
      MessageModel message = conversation.message(listed.getLastMessage().getSequenceId());
      assertThat(message.readers.contains(user) || message.formerReaders.contains(user))
          .as("the user could ever read the preview of %s", row)
          .isTrue();
      assertThat(Content.of(listed.getLastMessage())).as("%s", row).isIn(message.everShownTo(user));
    }
    run.transcript.reached(
        Rare.STALE_MEMBERSHIP,
        !row.hasLeft()
            && conversation.formerMembers.containsKey(user)
            && !conversation.messages.isEmpty()
            && !conversation.messages.lastEntry().getValue().readers.contains(user));
  }

  /** It may miss conversations, but counts nothing that the user has read or cannot see. */
  static void badge(Simulation run, String user) {
    TotalUnreadRequest request =
        TotalUnreadRequest.newBuilder()
            .setStore(CONVERSATIONS)
            .setAsDelivered(true)
            .addAllOwnWrites(ownWrites(run, user))
            .build();
    run.transcript.add("badge from the deposed leader for", user);
    TotalUnreadResponse badge =
        run.lease.whileBroken(
            () -> UserServiceGrpc.newBlockingStub(run.node.as(user)).totalUnread(request));

    assertThat(badge.getMessages())
        .isLessThanOrEqualTo(
            run.conversations.values().stream().mapToLong(it -> it.unread(user)).sum());
  }

  /** It may miss posts of others, but each of its posts is as it is now. */
  static void feed(Simulation run, String user) {
    run.transcript.add("feed from the deposed leader for", user);
    List<FeedChecks.Post> posts =
        run.lease.whileBroken(() -> FeedChecks.read(run, user, ownWrites(run, user)));

    assertThat(posts)
        .containsExactlyElementsOf(
            FeedChecks.expected(run, user).stream()
                .filter(post -> posts.contains(post) || isOwnNewest(run, user, post))
                .toList());
  }

  private static boolean isOwnNewest(Simulation run, String user, FeedChecks.Post post) {
    return ownNewest(run.conversation(TestNode.timeline(post.conversation())), user)
        .filter(message -> message.id == post.id())
        .isPresent();
  }

  /**
   * The last message, if the user has sent it. A later one of somebody else may move the
   * conversation between two pages, as it does before any delivery.
   */
  private static Optional<MessageModel> ownNewest(ConversationModel conversation, String user) {
    return conversation
        .preview(user)
        .filter(message -> message.sender.equals(user) && message.receivers.contains(user));
  }

  private static List<OwnWrite> ownWrites(Simulation run, String user) {
    return run.conversations.values().stream()
        .filter(conversation -> conversation.knows(user))
        .map(
            conversation ->
                OwnWrite.newBuilder()
                    .setTimeline(TestNode.timeline(conversation.name))
                    .setSentSequenceId(ownNewest(conversation, user).map(it -> it.id).orElse(0L))
                    .setReadSequenceId(conversation.cursors.getOrDefault(user, 0L))
                    .build())
        .filter(own -> own.getSentSequenceId() > 0 || own.getReadSequenceId() > 0)
        .toList();
  }
}
