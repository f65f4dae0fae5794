package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.client.Conversation;
import io.tideline.client.DeviceOptions;
import io.tideline.client.DevicePosition;
import io.tideline.client.HistoryPage;
import io.tideline.client.ListOptions;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.MessengerSettings;
import io.tideline.client.SendOptions;
import io.tideline.client.TidelineClient;
import io.tideline.it.harness.InProcessCli;
import io.tideline.it.harness.PreviousRelease;
import io.tideline.it.harness.ReleasedCli;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Release 0.5 refuses disappearing and hidden messages, instead of showing them for ever. */
@Tag("long")
final class OlderTargetIT {

  private static final Duration DAY = Duration.ofDays(1);
  private static final Message SECRET = Message.of("text", "secret");
  private static final MessengerSettings SETTINGS = MessengerSettings.defaults().withoutIndex();
  private static final List<String> STORES =
      List.of("chat_conversations", "chat_memberships", "timed_conversations");
  private static final String REFUSAL = "needs cluster version 0.6";

  @TempDir private Path directory;

  @Test
  void aLoadIsRefusedUntilFinalizeAndThenLosesNothing() throws Exception {
    dumpAll();
    UpgradedNode target = new UpgradedNode(directory);
    for (String store : STORES) {
      assertThatThrownBy(() -> ReleasedCli.run(PreviousRelease.V0_5, load(store, target)))
          .hasMessageContainingAll("needs_0.6", "Nothing was written");
    }
    target.runRelease(PreviousRelease.V0_5, client -> assertRefused(client, target));
    target.runUpgraded(
        client -> {
          assertRefused(client, target);
          client.admin().finalizeUpgrade();
          STORES.forEach(store -> InProcessCli.run(0, load(store, target)));

          Messenger chat = client.messenger("chat").createStores(SETTINGS);
          HistoryPage page = chat.history("ana", "team");
          assertThat(page.ttl(page.entries().getFirst())).hasValue(DAY);
          assertThat(chat.history("bob", "team").entries()).isEmpty();
          assertThat(client.messenger("timed").createStores(SETTINGS).describe("team").timer())
              .hasValue(DAY);
        });
  }

  private void dumpAll() throws Exception {
    try (TestNode source = TestNode.start(directory.resolve("source"))) {
      String endpoint = source.server().info().address().grpcAddress();
      try (TidelineClient client =
          TidelineClient.connect(endpoint).withDeadline(Duration.ofMinutes(2))) {
        Messenger chat = client.messenger("chat").createStores(SETTINGS);
        chat.join("team", "ana", "bob");
        chat.send("team", "ana", SECRET, SendOptions.defaults().withTtl(DAY));
        chat.hide("team", "bob", 1);
        chat.awaitDelivery("team");
        client.messenger("timed").createStores(SETTINGS).setTimer("team", DAY);
      }
      for (String store : STORES) {
        InProcessCli.run(
            0,
            "store dump %s %s --timeout 2m --endpoint %s".formatted(store, file(store), endpoint));
      }
    }
  }

  private void assertRefused(TidelineClient client, UpgradedNode target) {
    for (String store : STORES) {
      assertThat(InProcessCli.run(1, load(store, target)))
          .as(store)
          .containsIgnoringWhitespaces(REFUSAL);
    }
    Messenger chat = client.messenger("live").createStores(SETTINGS);
    chat.join("team", "ana");
    assertThatThrownBy(() -> chat.send("team", "ana", SECRET, SendOptions.defaults().withTtl(DAY)))
        .hasMessageContaining(REFUSAL);
    assertThatThrownBy(
            () -> chat.sync("ana", DevicePosition.START, DeviceOptions.defaults().withState()))
        .hasMessageContaining(REFUSAL);
    assertThat(chat.conversations("ana", ListOptions.defaults().asDelivered()))
        .extracting(Conversation::lastMessage)
        .containsOnlyNulls();
  }

  private String load(String store, UpgradedNode target) {
    return "store load " + file(store) + " --timeout 2m --endpoint " + target.endpoint();
  }

  private Path file(String store) {
    return directory.resolve(store + ".jsonl");
  }
}
