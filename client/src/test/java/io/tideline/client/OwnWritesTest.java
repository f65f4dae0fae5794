package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.testing.FakeServer;
import io.tideline.proto.v1.AppendResponse;
import io.tideline.proto.v1.ChangeConversationResponse;
import io.tideline.proto.v1.CommitCursorsRequest;
import io.tideline.proto.v1.CommitCursorsResponse;
import io.tideline.proto.v1.ListConversationsResponse;
import io.tideline.proto.v1.ListUserConversationsRequest;
import io.tideline.proto.v1.OwnWrite;
import io.tideline.proto.v1.ReadFeedRequest;
import io.tideline.proto.v1.ReadFeedResponse;
import io.tideline.proto.v1.TotalUnreadRequest;
import io.tideline.proto.v1.TotalUnreadResponse;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

final class OwnWritesTest {
  private final ManualClock clock = ManualClock.stepped();
  private final OwnWrites writes = new OwnWrites(clock);

  @Test
  void listsBadgesAndFeedsNameTheirUsersWrites() {
    List<List<OwnWrite>> named = new CopyOnWriteArrayList<>();
    try (FakeServer node = FakeServer.started();
        TidelineClient client =
            TidelineClient.builder().addresses(node.address()).build(clock, () -> {})) {
      var services = node.services();
      services.script("Append", _ -> AppendResponse.newBuilder().setSequenceId(7).build());
      services.script(
          "ChangeConversation",
          _ -> ChangeConversationResponse.newBuilder().setSequenceId(2).build());
      services.script(
          "CommitCursors",
          request -> {
            CommitCursorsResponse.Builder reply = CommitCursorsResponse.newBuilder();
            reply.addResultsBuilder().setCursor(((CommitCursorsRequest) request).getCursors(0));
            return reply.build();
          });
      services.script(
          "ListUserConversations",
          request -> {
            named.add(((ListUserConversationsRequest) request).getOwnWritesList());
            return ListConversationsResponse.getDefaultInstance();
          });
      services.script(
          "TotalUnread",
          request -> {
            named.add(((TotalUnreadRequest) request).getOwnWritesList());
            return TotalUnreadResponse.getDefaultInstance();
          });
      services.script(
          "ReadFeed",
          request -> {
            named.add(((ReadFeedRequest) request).getOwnWritesList());
            return ReadFeedResponse.getDefaultInstance();
          });
      Message hello = Message.of("text", "hello");
      client.messenger("chat").send("team", "ana", hello);
      client.messenger("chat").markRead("team", "ana", 6);
      client.messenger("chat").change("club", ConversationChange.by("ana").message(hello).build());

      Messenger chat = client.messenger("chat");
      ListOptions fromInbox = ListOptions.defaults().fromInbox();
      assertThat(chat.conversations("ana", fromInbox)).isEmpty();
      chat.unread("ana", fromInbox);
      chat.feed("ana", FeedSpec.newest());
      chat.unread("bob", fromInbox);
      client.messenger("other").unread("ana", fromInbox);
    }
    List<OwnWrite> own = List.of(write("team", 7, 6), write("club", 2, 0));
    assertThat(named).containsExactly(own, own, own, List.of(), List.of());
  }

  @Test
  void aLateReplyLowersNoIdAndEachConversationEndsByItself() {
    writes.sent(key("club"), "ana", 1);
    clock.advance(OwnWrites.LIFE_NANOS);
    writes.sent(key("team"), "ana", 9);
    writes.sent(key("team"), "ana", 8);
    assertThat(writes.of("chat", "ana")).containsExactly(write("club", 1, 0), write("team", 9, 0));

    clock.advance(1);
    assertThat(writes.of("chat", "ana")).containsExactly(write("team", 9, 0));
  }

  @Test
  void theOldestConversationsAndUsersMakeRoom() {
    for (int i = 0; i <= OwnWrites.CONVERSATIONS_MAX; i++) {
      writes.read(key("c" + i), "ana", 1);
    }
    assertThat(writes.of("chat", "ana"))
        .hasSize(OwnWrites.CONVERSATIONS_MAX)
        .startsWith(write("c1", 0, 1));

    for (int i = 0; i < OwnWrites.USERS_MAX; i++) {
      writes.sent(key("team"), "u" + i, 1);
    }
    assertThat(writes.of("chat", "ana")).isEmpty();
    assertThat(writes.of("chat", "u0")).hasSize(1);
  }

  private static TimelineKey key(String conversation) {
    return TimelineKey.of("chat", conversation);
  }

  private static OwnWrite write(String conversation, long sent, long read) {
    return OwnWrite.newBuilder()
        .setTimeline(WireValues.toWire(Identifier.of(conversation)))
        .setSentSequenceId(sent)
        .setReadSequenceId(read)
        .build();
  }
}
