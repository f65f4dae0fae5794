package io.tideline.server.courier;

import static io.tideline.server.courier.FakeCluster.CONVERSATIONS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.testing.Golden;
import io.tideline.proto.internal.v1.InboxSearch;
import io.tideline.proto.internal.v1.MembersChange;
import io.tideline.server.command.Command;
import io.tideline.server.command.MessageRows;
import io.tideline.server.command.delivery.ExpiryRecords;
import io.tideline.server.command.delivery.UserIndex;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.failpoint.SmallLimit;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An old room, an old message and many timers cost what new ones do. Work is counted, not timed.
 */
final class DeliveryCostTest {
  @AfterEach
  void resetLimits() {
    SmallLimit.lower(Map.of());
  }

  @Test
  void aSendReadsNoFormerMemberButARecallReachesThem() throws IOException {
    try (Chat chat = new Chat()) {
      chat.join("new", "ana", "zoe");
      chat.join("old", "ana", "zoe");
      for (int wave = 0; wave < 3; wave++) {
        String[] guests =
            IntStream.range(500 * wave, 500 * wave + 500)
                .mapToObj(i -> "guest" + i)
                .toArray(String[]::new);
        chat.join("old", guests);
        chat.send("old", "secret");
        chat.write(
            "old",
            it ->
                it.setChange(
                    MembersChange.newBuilder()
                        .addAllRemove(Stream.of(guests).map(Chat::name).toList())));
      }
      chat.settle();
      chat.send("old", "quiet again");
      chat.settle();

      assertThat(readsOfASend(chat, "old")).isLessThanOrEqualTo(2 * readsOfASend(chat, "new"));
      chat.recall("old", 1);
      chat.settle();
      assertThat(chat.inbox("guest7")).containsExactly("REFERENCE 1", "CHANGES 7");
    }
  }

  private static long readsOfASend(Chat chat, String conversation) throws IOException {
    chat.send(conversation, "warm");
    chat.settle();
    long before = chat.cluster.reads;
    chat.send(conversation, "hi");
    chat.run();
    return chat.cluster.reads - before;
  }

  @ParameterizedTest
  @ValueSource(strings = {"gone", "late"})
  void anEditDoesNotWalkTheInbox(String copy) throws IOException {
    SmallLimit.lower(Map.of(SmallLimit.WITHDRAWAL_ROWS, 100));
    try (Chat chat = new Chat()) {
      chat.join("old", "ana");
      chat.join("busy", "ana");
      chat.settle();
      if (copy.equals("gone")) {
        chat.send("old", "first");
        chat.run();
        chat.cluster.scheduler.advance(2 * Chat.INBOX_TTL_MILLIS);
      }
      for (int i = 0; i < 500; i++) {
        chat.send(copy.equals("gone") ? "busy" : "old", "filler");
      }
      chat.cluster.scheduler.advance(60_000);
      chat.settle();
      long id = copy.equals("gone") ? 1 : 400;
      List<InboxSearch> unfinished = new ArrayList<>();
      chat.network.outcomes = outcome -> unfinished.addAll(outcome.getUnfinishedList());

      chat.edit("old", id, "edited");
      chat.settle();

      assertThat(unfinished).isEmpty();
      assertThat(chat.origins("ana"))
          .filteredOn(
              it -> it.getConversation().equals(Chat.name("old")) && it.getSequenceId() == id)
          .map(Chat::describe)
          .isEqualTo(copy.equals("gone") ? List.of() : List.of("REFERENCE 400"));
    }
  }

  @Test
  void timersAreNotPolledAndStillEndOnTime() throws IOException {
    long hour = 3_600_000;
    try (Chat chat = new Chat()) {
      for (int i = 0; i < 600; i++) {
        boolean isTimer = i % 2 == 0;
        chat.join("c" + i, "ana");
        chat.write("c" + i, it -> isTimer ? it.setSetTimerMs(hour) : it.setSetTtlMs(hour));
        chat.send("c" + i, "secret");
      }
      chat.runFor(30_000);
      long before = chat.cluster.reads;
      chat.runFor(hour - 30_100);
      assertThat(chat.cluster.reads).isEqualTo(before);
      assertThat(stored(chat)).isEqualTo(600);

      chat.runFor(2_000);
      assertThat(stored(chat)).isZero();
      chat.settle();
    }
  }

  @Test
  void readersOfMessagesJumpOverThoseThatHaveDisappeared() throws IOException {
    try (Chat chat = new Chat()) {
      chat.join("old", "ana");
      List<Long> kept = new ArrayList<>();
      for (int timer = 0; timer < 2; timer++) {
        chat.write("old", it -> it.setSetTimerMs(0));
        kept.add(chat.send("old", "for ever"));
        chat.write("old", it -> it.setSetTimerMs(2_000));
        for (int i = 0; i < 200; i++) {
          chat.send("old", "secret");
          chat.runFor(500);
        }
      }
      chat.runFor(5_000);
      kept.add(chat.send("old", "not yet gone"));

      try (ReadView view = chat.cluster.read(CONVERSATIONS)) {
        assertThat(idsAtLittleCost(view, Direction.FORWARD)).isEqualTo(kept);
        assertThat(idsAtLittleCost(view, Direction.BACKWARD)).isEqualTo(kept.reversed());
        byte[] root = view.record(RecordTables.CHANGES, Chat.key("old")).orElseThrow();
        Golden.assertSame("change-index-v2", root);
      }
    }
  }

  private static List<Long> idsAtLittleCost(ReadView view, Direction direction) throws IOException {
    List<Long> ids = new ArrayList<>();
    AtomicInteger passed = new AtomicInteger();
    try (MessageRows rows =
        MessageRows.scan(view, Chat.key("old"), 1, Long.MAX_VALUE, direction)
            .pacedBy(passed::incrementAndGet)) {
      while (rows.next()) {
        ids.add(rows.sequenceId());
      }
    }
    assertThat(passed).hasValueLessThan(20);
    return ids;
  }

  @Test
  void expiryThatIsBehindDoesNotPause() throws IOException {
    SmallLimit.lower(Map.of(SmallLimit.EXPIRED_MESSAGES, 2));
    try (Chat chat = new Chat()) {
      chat.join("team", "ana");
      chat.write("team", it -> it.setSetTimerMs(60_000));
      for (int i = 0; i < 30; i++) {
        chat.send("team", "secret");
        chat.cluster.scheduler.advance(1);
      }
      chat.runFor(65_000);

      try (ReadView view = chat.cluster.read(CONVERSATIONS)) {
        assertThat(ExpiryRecords.next(view, Chat.key("team"))).isEqualTo(ExpiryRecords.NEVER);
      }
    }
  }

  private static int stored(Chat chat) throws IOException {
    int count = 0;
    try (ReadView view = chat.cluster.read(CONVERSATIONS)) {
      for (int i = 0; i < 600; i++) {
        count += view.firstRetainedSequenceId(Chat.key("c" + i)).orElseThrow() == 1 ? 1 : 0;
      }
    }
    return count;
  }

  @Test
  void theIndexOrdersConversationsAndNamesOnlyUnreadOnes() throws IOException {
    try (Chat chat = new Chat()) {
      for (int i = 0; i < 60; i++) {
        chat.join("c" + i, "ana");
        chat.runFor(100);
        chat.send("c" + i, "hi");
        chat.apply(new Command.CommitCursors(cursor("c" + i, 1), 0));
      }
      chat.settle();
      UserIndex index = new UserIndex(Chat.key("ana"));
      try (ReadView view = chat.cluster.read(FakeCluster.INBOXES)) {
        assertThat(index.unread(view, 100).getConversationsList()).isEmpty();
      }

      chat.send("c3", "again");
      chat.apply(new Command.SetCursors(cursor("c5", 0), new byte[0]));
      chat.settle();

      try (ReadView view = chat.cluster.read(FakeCluster.INBOXES)) {
        assertThat(index.unread(view, 100).getConversationsList())
            .containsExactly(Chat.name("c3"), Chat.name("c5"));
        assertThat(index.newest(view, 3).getConversationsList())
            .containsExactly(Chat.name("c3"), Chat.name("c59"), Chat.name("c58"));
        assertThat(index.newest(view, 100).getConversationsList())
            .hasSize(60)
            .doesNotHaveDuplicates()
            .endsWith(Chat.name("c0"));
      }
    }
  }

  @Test
  void aReadTravelsWithItsMessage() throws IOException {
    try (Chat chat = new Chat()) {
      chat.join("team", "ana");
      chat.settle();
      chat.apply(new Command.CommitCursors(cursor("team", chat.send("team", "hi")), 0));
      chat.step();

      assertThat(chat.inbox("ana")).containsExactly("COPY 1");
      try (ReadView view = chat.cluster.read(FakeCluster.INBOXES)) {
        assertThat(new UserIndex(Chat.key("ana")).unread(view, 1).getConversationsList()).isEmpty();
      }
    }
  }

  private static List<Command.CursorMove> cursor(String conversation, long id) {
    return List.of(new Command.CursorMove(Chat.key(conversation), "ana".getBytes(UTF_8), id));
  }
}
