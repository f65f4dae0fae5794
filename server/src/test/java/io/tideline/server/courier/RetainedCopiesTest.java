package io.tideline.server.courier;

import static io.tideline.proto.v1.SequenceMode.SEQUENCE_MODE_DENSE;
import static io.tideline.server.courier.FakeCluster.CONVERSATIONS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.internal.v1.CopyWithdrawal;
import io.tideline.proto.internal.v1.InboxSearch;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No inbox keeps a text that the conversation store's retention has removed. */
final class RetainedCopiesTest {

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCapTakesTheTextOutOfTheInboxesAlsoOfFormerMembers(boolean countsBytes) throws IOException {
    try (Chat chat = new Chat()) {
      chat.cluster.alter(
          CONVERSATIONS,
          it -> countsBytes ? it.setRetentionMaxBytes(2_500) : it.setRetentionMaxEntries(2));
      chat.join("team", "ana", "zoe");
      chat.send("team", "x".repeat(1_000));
      chat.leave("team", "zoe");
      for (int i = 0; i < 3; i++) {
        chat.settle();
        chat.send("team", "x".repeat(1_000));
      }
      chat.settle();

      assertThat(chat.inbox("ana"))
          .containsExactly("REFERENCE 1", "REFERENCE 2", "COPY 3", "COPY 4");
      assertThat(chat.inbox("zoe")).containsExactly("REFERENCE 1");
    }
  }

  @Test
  void aSteadyCapSearchesOnlyWhatItHasJustRemoved() throws IOException {
    try (Chat chat = new Chat()) {
      chat.cluster.alter(CONVERSATIONS, it -> it.setRetentionMaxEntries(50));
      chat.join("team", "ana", "zoe");
      chat.send("team", "first");
      chat.leave("team", "zoe");
      for (int i = 1; i < 200; i++) {
        chat.runFor(100);
        chat.send("team", "hi");
      }
      chat.settle();

      CopyWithdrawal last = chat.cluster.withdrawals.getLast();
      assertThat(last.getThrough()).isEqualTo(150);
      assertThat(last.getFromTimeMs()).isEqualTo(chat.origins("ana").get(148).getAppendTimeMs());
      assertThat(chat.inbox("ana")).filteredOn(row -> row.startsWith("COPY")).hasSize(50);

      chat.cluster.withdrawals.clear();
      chat.send("team", "after a pause");
      chat.settle();
      assertThat(chat.cluster.withdrawals)
          .flatMap(CopyWithdrawal::getInboxesList)
          .map(InboxSearch::getUser)
          .containsExactly(Chat.name("ana"));
    }
  }

  @Test
  void theCapOfALargeGroupSearchesNoInboxOnceTheCopiesAreGone() throws IOException {
    try (Chat chat = new Chat(SEQUENCE_MODE_DENSE, 1, 1)) {
      chat.cluster.alter(CONVERSATIONS, it -> it.setRetentionMaxEntries(1));
      chat.join("team", "ana");
      chat.send("team", "copied");
      chat.join("team", "zoe");
      for (int i = 0; i < 3; i++) {
        chat.settle();
        chat.cluster.withdrawals.clear();
        chat.send("team", "read directly");
      }
      chat.settle();

      assertThat(chat.inbox("ana")).contains("REFERENCE 1");
      assertThat(chat.cluster.withdrawals).isEmpty();
    }
  }

  @Test
  void aLateCopyThatWouldOutliveTheStoresTtlGetsNoText() throws IOException {
    try (Chat chat = new Chat()) {
      chat.cluster.alter(CONVERSATIONS, it -> it.setTtlMs(Chat.INBOX_TTL_MILLIS));
      chat.join("team", "ana", "zoe");
      chat.settle();
      chat.down.add(chat.partitionOf(FakeCluster.INBOXES, "zoe"));
      chat.send("team", "hi");
      chat.runFor(10_000);
      chat.down.clear();
      chat.settle();

      assertThat(List.of(chat.inbox("ana"), chat.inbox("zoe")))
          .containsExactly(List.of("COPY 1"), List.of("REFERENCE 1"));
    }
  }

  /** Alterations refuse that, but an inbox store may be restored or created again. */
  @ParameterizedTest
  @ValueSource(longs = {0, 2 * Chat.INBOX_TTL_MILLIS})
  void inboxesThatKeepLongerThanTheirConversationsGetNoText(long inboxTtl) throws IOException {
    try (Chat chat = new Chat()) {
      chat.cluster.alter(CONVERSATIONS, it -> it.setTtlMs(Chat.INBOX_TTL_MILLIS));
      chat.cluster.alter(FakeCluster.INBOXES, it -> it.setTtlMs(inboxTtl));
      chat.join("team", "ana");
      chat.send("team", "hi");
      chat.settle();

      assertThat(chat.inbox("ana")).containsExactly("REFERENCE 1");
    }
  }
}
