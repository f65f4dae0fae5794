package io.tideline.server.courier;

import static io.tideline.server.courier.FakeCluster.CONVERSATIONS;
import static io.tideline.server.courier.FakeCluster.INBOXES;
import static io.tideline.server.courier.FakeCluster.MEMBERSHIPS;
import static io.tideline.server.courier.Intake.SHORT_WINDOW_MILLIS;
import static io.tideline.server.courier.Intake.WINDOW_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.manager.ClusterVersion;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What waits for the window. Ana's and Zoe's inboxes lie in different partitions. */
final class WindowTest {
  private static final long TICK_MILLIS = 20;

  @Test
  void aNodeIsQuietForABurstAndAgainAfterAPause() throws IOException {
    try (Chat chat = joined(ClusterVersion.V0_8)) {
      for (int i = 0; i <= Intake.QUIET_WRITES; i++) {
        chat.send("pair", "hi");
        chat.run();
      }
      assertThat(chat.inbox("zoe")).hasSize(Intake.QUIET_WRITES);
      assertThat(chat.cluster.mightWait).containsOnly(false);

      pass(chat, 1_000);
      chat.send("pair", "hi");
      chat.run();
      assertThat(chat.inbox("zoe")).hasSize(Intake.QUIET_WRITES + 2);
    }
  }

  /** It lasts for longer than the walk may be put off. */
  @Test
  void underLoadEachInboxPartitionGetsOneWriteInAWindow() throws IOException {
    try (Chat chat = joined(ClusterVersion.V0_8)) {
      makeBusy(chat);
      int windows = (int) (12_000 / WINDOW_MILLIS);
      for (long passed = 0; passed < windows * WINDOW_MILLIS; passed += TICK_MILLIS) {
        chat.markRead("pair", "zoe", chat.sendAs("pair", "ana"));
        pass(chat, TICK_MILLIS);
      }

      assertThat(chat.cluster.mightWait).hasSize(2 * windows).containsOnly(true);
      assertThat(chat.inbox("zoe")).hasSize((int) (windows * WINDOW_MILLIS / TICK_MILLIS));
      assertThat(chat.cluster.refusal).isNull();
      assertThat(chat.courier.warnings()).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"recall", "edit", "join", "backlog"})
  void promptWorkTakesItsConversationAlongAndNoOther(String work) throws IOException {
    try (Chat chat = joined(ClusterVersion.V0_8)) {
      makeBusy(chat);
      chat.send("pair", "hi");
      chat.send("other", "waits");
      switch (work) {
        case "recall" -> chat.recall("pair", 1);
        case "edit" -> chat.edit("pair", 1, "hello");
        case "join" -> chat.join("pair", "bob");
        default -> {
          for (int i = 0; i < Chat.BACKLOG_MAX / 16; i++) {
            chat.send("pair", "hi");
          }
        }
      }
      pass(chat, SHORT_WINDOW_MILLIS);

      assertThat(chat.inbox("zoe"))
          .startsWith(work.equals("recall") || work.equals("edit") ? "REFERENCE 1" : "COPY 1");
      assertThat(chat.inbox("kim")).isEmpty();
      assertThat(chat.cluster.mightWait).containsOnly(false);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"no hints", "cap", "crowd"})
  void theWindowIsShortWith(String reason) throws IOException {
    try (Chat chat =
        joined(reason.equals("no hints") ? ClusterVersion.V0_7 : ClusterVersion.V0_8)) {
      if (reason.equals("cap")) {
        chat.cluster.alter(CONVERSATIONS, options -> options.setRetentionMaxEntries(1_000));
      }
      makeBusy(chat);
      chat.send("pair", "hi");
      for (int i = 0; reason.equals("crowd") && i < News.CROWD_CONVERSATIONS; i++) {
        chat.send("c" + i, "hi");
      }
      chat.run();
      assertThat(chat.inbox("zoe")).isEmpty();

      pass(chat, SHORT_WINDOW_MILLIS);
      assertThat(chat.inbox("zoe")).containsExactly("COPY 1");
    }
  }

  @Test
  void anAwaitedConversationDoesNotWait() throws IOException {
    try (Chat chat = joined(ClusterVersion.V0_8)) {
      makeBusy(chat);
      chat.send("pair", "hi");
      chat.send("other", "waits");
      CompletableFuture<Boolean> done = chat.await("pair", false);
      chat.run();

      assertThat(done).isCompletedWithValue(true);
      assertThat(chat.inbox("zoe")).containsExactly("COPY 1");
      assertThat(chat.inbox("kim")).isEmpty();
    }
  }

  @Test
  void askingForTheBacklogEndsTheWindow() throws IOException {
    try (Chat chat = joined(ClusterVersion.V0_8)) {
      makeBusy(chat);
      chat.send("pair", "hi");
      chat.run();
      assertThat(chat.backlog().getEntries()).isEqualTo(1);

      chat.run();
      assertThat(chat.backlog().getEntries()).isZero();
    }
  }

  @Test
  void aNewLeaderOfInboxesEndsTheWindow() throws IOException {
    try (Chat chat = joined(ClusterVersion.V0_8)) {
      makeBusy(chat);
      chat.send("pair", "hi");
      chat.courier.listener().elected(chat.partitionOf(MEMBERSHIPS, "zoe"), 2);
      chat.run();
      chat.run();
      assertThat(chat.inbox("zoe")).isEmpty();

      chat.courier.listener().elected(chat.partitionOf(INBOXES, "zoe"), 2);
      chat.run();
      chat.run();
      assertThat(chat.inbox("zoe")).containsExactly("COPY 1");
    }
  }

  private static Chat joined(ClusterVersion version) throws IOException {
    Chat chat = new Chat(version);
    chat.join("pair", "ana", "zoe");
    chat.join("other", "kim");
    chat.settle();
    return chat;
  }

  /** Leaves the clock at the beginning of a window, and nothing that waits. */
  private static void makeBusy(Chat chat) throws IOException {
    pass(chat, WINDOW_MILLIS - chat.cluster.timeMillis() % WINDOW_MILLIS);
    for (int i = 0; i < 2 * Intake.QUIET_WRITES; i++) {
      chat.send("noise", "hi");
    }
    chat.run();
    chat.courier.listener().released(FakeCluster.SOURCE);
    chat.run();
    chat.cluster.mightWait.clear();
  }

  private static void pass(Chat chat, long millis) {
    chat.run();
    chat.cluster.scheduler.advance(millis);
    chat.run();
  }
}
