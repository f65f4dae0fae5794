package io.tideline.lab.bench.conversations;

import io.tideline.client.AppendItem;
import io.tideline.client.AppendOutcome;
import io.tideline.client.Conversation;
import io.tideline.client.ConversationListSpec;
import io.tideline.client.CursorResult;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.Projection;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.lab.bench.BenchStore;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;

/** One user's conversations, all of one length, in two stores of their own. */
final class Rooms {

  /** One conversation in so many has unread messages. */
  static final int UNREAD_EVERY = 10;

  /** How many it has. */
  static final int UNREAD = 5;

  private static final String USER = "ana";
  private static final int TEXT_CHARS = 80;

  private final TidelineClient client;
  private final String store;
  private final String memberships;
  private final int length;
  private final List<Identifier> timelines;

  Rooms(TidelineClient client, int count, int length) {
    this.client = client;
    this.store = "rooms_" + length;
    this.memberships = "memberships_" + length;
    this.length = length;
    this.timelines =
        IntStream.range(0, count).mapToObj(i -> Identifier.of(BenchStore.name(i))).toList();
  }

  int length() {
    return length;
  }

  void create(int partitions) {
    StoreSpec.Builder rooms =
        StoreSpec.builder(store).identifierField("room", IdentifierType.STRING);
    for (int i = 1; i < partitions; i++) {
      rooms.splitPoint(timelines.get(i * timelines.size() / partitions));
    }
    var _ = client.stores().create(rooms.build());
    var _ =
        client
            .stores()
            .create(
                StoreSpec.builder(memberships)
                    .identifierField("user", IdentifierType.STRING)
                    .identifierField("room", IdentifierType.STRING)
                    .build());
    appendMessages();
    Map<Identifier, Long> cursors = new HashMap<>();
    for (int i = 0; i < timelines.size(); i++) {
      String name = BenchStore.name(i);
      var _ = client.meta().put(TimelineKey.of(store, name), Message.of("title", "Room " + i));
      var _ =
          client
              .meta()
              .put(
                  TimelineKey.of(memberships, USER, name),
                  Message.builder().put("after", 1L).build());
      cursors.put(timelines.get(i), (long) length - (i % UNREAD_EVERY == 0 ? UNREAD : 0));
    }
    client.cursors().commitAll(store, USER, cursors).forEach(CursorResult::orThrow);
  }

  private void appendMessages() {
    Random random = new Random(1);
    for (int id = 1; id <= length; id++) {
      List<AppendItem> items = new ArrayList<>();
      for (Identifier timeline : timelines) {
        StringBuilder text = new StringBuilder();
        random.ints(TEXT_CHARS, 'a', 'z').forEach(text::appendCodePoint);
        Message message =
            Message.builder().put("sender", "bob").put("text", text.toString()).build();
        items.add(AppendItem.of(new TimelineKey(store, timeline), message));
      }
      client.appendAll(items).forEach(AppendOutcome::orThrow);
    }
  }

  void heads() {
    long ids =
        client.heads(store, timelines).stream().mapToLong(r -> r.orThrow().lastSequenceId()).sum();
    require(ids == (long) length * timelines.size());
  }

  void listNamed() {
    list(ConversationListSpec.named(store, timelines));
  }

  void listMemberships() {
    list(
        ConversationListSpec.memberships(store, memberships, USER)
            .withMeta(Projection.of("title")));
  }

  private void list(ConversationListSpec selection) {
    List<Conversation> list =
        client
            .conversationPage(selection.withReader(USER).withUnreadNotFrom("sender", USER))
            .conversations();
    int unread = list.stream().mapToInt(one -> one.orThrow().unreadCount()).sum();
    require(
        list.size() == timelines.size()
            && unread == UNREAD * Math.ceilDiv(timelines.size(), UNREAD_EVERY));
  }

  private void require(boolean isRight) {
    if (!isRight) {
      throw new IllegalStateException("a wrong answer about the timelines of " + store);
    }
  }
}
