package io.tideline.server.courier;

import static io.tideline.proto.v1.SequenceMode.SEQUENCE_MODE_DENSE;
import static io.tideline.server.courier.FakeCluster.INBOXES;
import static io.tideline.server.courier.FakeCluster.MEMBERSHIPS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Origin;
import io.tideline.server.command.Command;
import io.tideline.server.command.delivery.InboxRows;
import io.tideline.server.replica.Refusal;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the courier does in one situation at a time. The clock moves only where a test says so. */
final class CourierTest {
  @Test
  void aMessageWaitsForNoTimer() throws IOException {
    try (Chat chat = new Chat()) {
      chat.join("team", "ana", "zoe");
      chat.run();
      chat.send("team", "hi");
      chat.step();

      assertThat(chat.inbox("ana")).containsExactly("COPY 1").isEqualTo(chat.inbox("zoe"));
      CompletableFuture<Boolean> done = chat.await("team", false);
      chat.run();
      assertThat(done).isCompletedWithValue(true);
      assertThat(chat.backlog().getConversations()).isZero();
      chat.settle();
    }
  }

  @Test
  void theRowOfAForgetNamesNoMessageThatTheUserCouldNotRead() throws IOException {
    try (Chat chat = new Chat()) {
      chat.join("team", "ana", "bob");
      chat.send("team", "theirs");
      chat.leave("team", "bob");
      chat.send("team", "between");
      chat.join("team", "bob");
      chat.leave("team", "bob");
      chat.send("team", "later");
      chat.settle();
      chat.write("team", it -> it.setForgetFor(Chat.name("bob")));
      chat.settle();

      Origin row = chat.origins("bob").getLast();
      assertThat(Chat.describe(row)).isEqualTo("CHANGES 3");
      Message fields =
          Entry.parseFrom(new InboxRows(List.of("c")).withoutContent(row)).getMessage();
      assertThat(fields.getFieldsOrThrow(InboxRows.SEQUENCE_ID_FIELD).getInt64Value()).isEqualTo(1);
    }
  }

  @Test
  void anEvictedConversationComesBackWithItsPresentMembers() throws IOException {
    try (Chat chat = new Chat(SEQUENCE_MODE_DENSE, 1_000, 1)) {
      chat.join("other", "kim");
      for (String user : List.of("ana", "ana", "zoe")) {
        chat.join("team", user);
        chat.send("team", "hi");
        chat.settle();
        chat.send("other", "evicts the team");
        chat.settle();
      }

      assertThat(chat.inbox("ana")).containsExactly("COPY 1", "COPY 2", "COPY 3");
      assertThat(chat.inbox("zoe")).containsExactly("COPY 3");
    }
  }

  @Test
  void steadyNewsDoesNotPutOffExpiry() throws IOException {
    try (Chat chat = new Chat()) {
      chat.join("busy", "zoe");
      chat.join("brief", "ana");
      chat.runFor(3_000);
      chat.write("brief", it -> it.setSetTtlMs(2_500));
      chat.send("brief", "hi");
      for (int i = 0; i < 10; i++) {
        chat.send("busy", "hi");
        chat.runFor(500);
      }

      assertThat(chat.inbox("ana")).containsExactly("REFERENCE 1");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPartitionThatIsDownHoldsUpNoOther(boolean hangs) throws IOException {
    try (Chat chat = new Chat(SEQUENCE_MODE_DENSE, 1_000, 20)) {
      Set<Long> broken = hangs ? chat.hung : chat.down;
      broken.add(chat.partitionOf(INBOXES, "zoe"));
      for (int i = 0; i < 12; i++) { // More than memory holds.
        chat.join("c" + i, "ana", "zoe");
        chat.send("c" + i, "hi");
      }
      chat.runFor(40_000);
      CompletableFuture<Boolean> published = chat.await("c0", true);
      CompletableFuture<Boolean> delivered = chat.await("c0", false);
      chat.run();

      assertThat(chat.inbox("ana")).hasSize(12);
      assertThat(published).isCompletedWithValue(true);
      assertThat(delivered.getNow(false)).isFalse();
      assertThat(chat.cluster.refusal).isNull();
      assertThat(chat.backlog().getEntries()).isEqualTo(12);
      assertThat(chat.courier.warnings())
          .singleElement()
          .asString()
          .contains("store chat", "s behind", "of store inboxes");
      Source source =
          Objects.requireNonNull(chat.courier.dispatcher().sources().get(FakeCluster.SOURCE));
      assertThat(IntStream.range(0, 12).filter(i -> source.resident(Chat.name("c" + i)) != null))
          .hasSizeLessThan(7);

      broken.clear();
      chat.settle();
      assertThat(chat.inbox("zoe")).hasSize(12).isEqualTo(chat.inbox("ana"));
      assertThat(chat.courier.warnings()).isEmpty();
    }
  }

  @Test
  void anInboxWaitsForItsOwnMembershipRecordOnly() throws IOException {
    try (Chat chat = new Chat()) {
      chat.down.add(chat.partitionOf(MEMBERSHIPS, "zoe"));
      chat.join("team", "ana", "zoe");
      chat.send("team", "hi");
      CompletableFuture<Boolean> published = chat.await("team", true);
      chat.runFor(3_000);

      assertThat(published).isNotDone();
      assertThat(chat.inbox("ana")).containsExactly("COPY 1");
      assertThat(chat.inbox("zoe")).isEmpty();
      chat.down.clear();
      chat.settle();
      assertThat(published).isCompletedWithValue(true);
      assertThat(chat.inbox("zoe")).containsExactly("COPY 1");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void copiesAreWithdrawnWhileNothingCanBeAppended(boolean isDiskFull) throws IOException {
    try (Chat chat = new Chat()) {
      chat.join("team", "ana");
      chat.send("team", "trimmed");
      chat.send("team", "recalled");
      chat.settle();
      chat.network.isDiskFull = isDiskFull;
      if (!isDiskFull) {
        chat.down.add(chat.partitionOf(MEMBERSHIPS, "bob"));
        chat.join("team", "bob");
      }
      chat.send("team", "waits");
      chat.runFor(1_000);
      chat.recall("team", 2);
      chat.apply(new Command.Trim(Chat.key("team"), 1));
      CompletableFuture<Boolean> done = chat.await("team", false);
      chat.runFor(1_000);

      assertThat(chat.inbox("ana")).containsExactly("REFERENCE 1", "REFERENCE 2");
      assertThat(done).isNotDone();
      chat.network.isDiskFull = false;
      chat.down.clear();
      chat.settle();
      assertThat(chat.inbox("ana")).hasSize(4).endsWith("COPY 3", "CHANGES 4");
    }
  }

  @Test
  void aNewLeaderFindsWorkBehindManyIdleConversationsAtOnce() throws IOException {
    try (Chat chat = new Chat()) {
      for (String idle : users("idle", 600)) {
        chat.write(idle, it -> it.setSetTtlMs(60_000));
        chat.send(idle, "hi");
      }
      chat.runFor(2_000);
      chat.network.term = 0;
      chat.runFor(200);
      chat.join("team", "ana");
      chat.send("team", "hi");
      chat.network.term = 2;
      chat.cluster.scheduler.advance(200);
      chat.run();

      assertThat(chat.inbox("ana")).containsExactly("COPY 1");
    }
  }

  @Test
  void aBigGroupTakesTurnsWithOthers() throws IOException {
    try (Chat chat = new Chat(SEQUENCE_MODE_DENSE, 2_000, Residents.WEIGHT_MAX)) {
      chat.join("big", users("a", 1_000));
      chat.join("big", users("b", 20));
      chat.join("pair", "kim");
      chat.run();
      for (int i = 0; i < 9; i++) {
        chat.send("big", i == 8 ? "x".repeat(5_000) : "hi");
      }
      chat.send("pair", "hi");
      chat.step();

      assertThat(chat.inbox("kim")).containsExactly("COPY 1");
      assertThat(chat.inbox("a0")).hasSizeLessThan(9);
      chat.leave("big", "a1");
      chat.join("big", "a", "c"); // While the first of two pages of members is under way.
      chat.settle();
      chat.send("big", "later");
      chat.settle();
      assertThat(chat.inbox("a1")).hasSize(9);
      assertThat(chat.inbox("c")).containsExactly("COPY 10");
      for (String user : List.of("a0", "a999", "b0", "b9")) {
        assertThat(chat.inbox(user)).as(user).hasSize(10).doesNotHaveDuplicates();
      }
    }
  }

  @Test
  void sendersWhoOutrunDeliveryAreRefusedUntilItHasCaughtUp() throws IOException {
    try (Chat chat = new Chat()) {
      for (int i = 0; i < 20; i++) {
        chat.join("c" + i, users("a", 60));
      }
      chat.run();
      for (int i = 0; i < 20; i++) {
        chat.send("c" + i, "x".repeat(15_000));
      }
      for (int second = 0; second < 4; second++) { // One batch a second.
        assertThat(chat.cluster.refusal).isNull();
        chat.step();
        chat.cluster.scheduler.advance(1_000);
      }

      assertThat(Objects.requireNonNull(chat.cluster.refusal).reason())
          .isEqualTo(Refusal.Reason.DELIVERY_BACKLOG);
      chat.settle();
      assertThat(chat.cluster.refusal).isNull();
      assertThat(chat.inbox("a7")).hasSize(20);
    }
  }

  @Test
  void aStormOfReactionsCostsAnInboxOneEntryASecond() throws IOException {
    try (Chat chat = new Chat()) {
      chat.join("team", "ana", "zoe");
      chat.send("team", "hi");
      for (int i = 0; i < 300; i++) {
        chat.run();
        chat.react("team", 1);
        chat.cluster.scheduler.advance(10);
      }
      chat.send("team", "a message ends the wait");
      chat.run();
      assertThat(chat.inbox("ana"))
          .hasSizeBetween(4, 6)
          .startsWith("COPY 1")
          .endsWith("CHANGES 301", "COPY 302");

      for (int i = 0; i < 2; i++) {
        chat.react("team", 1);
        chat.run();
      }
      chat.settle();
      assertThat(chat.inbox("zoe")).endsWith("CHANGES 304");
    }
  }

  @Test
  void aLargeGroupIsFollowedAndItsEarlierCopiesAreStillWithdrawn() throws IOException {
    try (Chat chat = new Chat(SEQUENCE_MODE_DENSE, 2, Residents.WEIGHT_MAX)) {
      chat.join("team", "ana", "bob");
      chat.send("team", "small");
      chat.leave("team", "bob");
      chat.join("team", "kim", "zoe");
      chat.settle();
      chat.hung.add(chat.partitionOf(INBOXES, "zoe"));
      chat.send("team", "large");
      chat.settle();
      chat.join("team", "eve");
      chat.recall("team", 1);
      for (int i = 0; i <= Chat.BACKLOG_MAX; i++) {
        chat.send("team", "needs no inbox, so it is not refused");
      }
      chat.hung.clear();
      chat.settle();

      assertThat(chat.inbox("ana")).containsExactly("REFERENCE 1", "FOLLOW 1");
      assertThat(chat.inbox("bob")).containsExactly("REFERENCE 1", "CHANGES 3");
      assertThat(chat.inbox("zoe")).containsExactly("FOLLOW 1").isEqualTo(chat.inbox("eve"));
    }
  }

  @Test
  void aUserWhoReturnsIsToldOfMissedChangesOnceAndStillFollowsLater() throws IOException {
    try (Chat chat = new Chat(SEQUENCE_MODE_DENSE, 2, Residents.WEIGHT_MAX)) {
      chat.join("team", "ana");
      chat.send("team", "edited");
      chat.send("team", "recalled");
      chat.leave("team", "ana");
      chat.edit("team", 1, "later");
      chat.recall("team", 2);
      chat.settle();
      assertThat(chat.inbox("ana")).containsExactly("REFERENCE 1", "REFERENCE 2", "CHANGES 4");

      chat.join("team", "ana");
      chat.settle();
      chat.write("team", it -> it.setRecheck(true));
      chat.settle();
      chat.join("team", "bob", "zoe");
      chat.settle();
      assertThat(chat.inbox("ana")).hasSize(5).endsWith("CHANGES 4", "CHANGES 4", "FOLLOW 4");
    }
  }

  @Test
  void theRowForMissedChangesNamesTheLastOfThem() throws IOException {
    try (Chat chat = new Chat()) {
      chat.join("team", "ana");
      chat.send("team", "hi");
      chat.leave("team", "ana");
      chat.react("team", 1);
      chat.send("team", "not hers");
      chat.join("team", "ana");
      chat.leave("team", "ana");
      chat.react("team", 1);
      chat.settle();
      assertThat(chat.inbox("ana")).containsExactly("REFERENCE 1", "CHANGES 2");
    }
  }

  @Test
  void expiryWithdrawsCopiesAndClosingDeletesThem() throws IOException {
    try (Chat chat = new Chat()) {
      chat.join("team", "ana", "zoe");
      chat.write("team", it -> it.setSetTtlMs(10_000));
      chat.send("team", "first");
      chat.leave("team", "zoe");
      chat.runFor(8_000);
      chat.send("team", "second");
      chat.runFor(5_000);

      assertThat(chat.inbox("ana")).containsExactly("REFERENCE 1", "COPY 2");
      assertThat(chat.inbox("zoe")).containsExactly("REFERENCE 1");
      assertThat(chat.backlog().getConversations()).isZero();
      chat.settle();
      chat.write("team", it -> it.setClose(true));
      chat.settle();
      assertThat(chat.inbox("ana")).isEqualTo(chat.inbox("zoe")).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNewInboxStoreIsFilledAgainWithOneReferenceForOldMessages(boolean byRecheck)
      throws IOException {
    try (Chat chat = new Chat()) {
      chat.join("team", "ana");
      chat.send("team", "old");
      chat.send("team", "old too");
      chat.settle();
      chat.cluster.scheduler.advance(Chat.INBOX_TTL_MILLIS);
      chat.send("team", "new");
      if (byRecheck) {
        chat.settle();
        chat.write("team", it -> it.setRecheck(true));
      }
      chat.cluster.drop(INBOXES);
      chat.runFor(3_000);
      assertThat(chat.courier.warnings())
          .singleElement()
          .asString()
          .contains("inbox store inboxes is missing");

      chat.createInboxes();
      chat.settle();
      assertThat(chat.inbox("ana")).containsExactly("REFERENCE 2", "COPY 3");
    }
  }

  @Test
  void aUserWhoWasErasedAfterJoiningIsForgotten() throws IOException {
    try (Chat chat = new Chat()) {
      chat.join("team", "ana", "bob");
      chat.cluster.scheduler.advance(10);
      chat.cluster.apply(
          MEMBERSHIPS,
          List.of(
              new Command.Erase(
                  chat.cluster.timeMillis(), new byte[16], List.of(Chat.key("bob")))));
      chat.settle();
      chat.send("team", "hi");
      chat.settle();

      assertThat(chat.membership("bob", "team")).isEmpty();
      assertThat(chat.inbox("bob")).isEmpty();
      assertThat(chat.inbox("ana")).containsExactly("COPY 1");
    }
  }

  private static String[] users(String prefix, int count) {
    return IntStream.range(0, count).mapToObj(i -> prefix + i).toArray(String[]::new);
  }
}
