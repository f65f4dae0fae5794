package io.tideline.it.restore;

import static io.tideline.it.restore.ChatStores.INBOXES;
import static io.tideline.it.restore.Places.connect;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.client.Identifier;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.MessengerSettings;
import io.tideline.client.RestoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.it.harness.ChatLog;
import io.tideline.server.node.TestCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A chat log is sent through three nodes, which are backed up and restored in a backlog. */
@Tag("slow")
final class RestoredBacklogTest {

  private static final int RECALL_EVERY = 50;

  @TempDir private Path directory;

  /** Users join with their first message. */
  private final Map<String, Set<String>> members = new HashMap<>();

  /** By user and conversation. */
  private final Map<String, Map<String, List<ChatLog.Message>>> owed = new TreeMap<>();

  private final Map<ChatLog.Message, Long> ids = new HashMap<>();
  private final Set<ChatLog.Message> recalled = new HashSet<>();

  /** With one replica, the repair has to ask other nodes. */
  @Test
  void everyInboxIsRight() throws Exception {
    replay(ChatLog.Source.UBUNTU_IRC, 150, 1);
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void everyInboxOfALongerLogIsRight(ChatLog.Source source) throws Exception {
    replay(source, 600, 3);
  }

  private void replay(ChatLog.Source source, int lines, int restoredReplicas) throws Exception {
    List<ChatLog.Message> log = ChatLog.slice(source, lines, directory).messages();
    try (TestCluster cluster = TestCluster.start(directory.resolve("cluster"), 3).manual();
        TidelineClient client = connect(cluster)) {
      ChatStores stores = new ChatStores(client);
      Messenger chat = stores.chat().createStores(MessengerSettings.defaults().withoutIndex());
      long whole = client.stores().describe(INBOXES).partitions().getFirst().partitionId();
      var _ = client.admin().splitPartition(whole, Identifier.of("m"));
      send(chat, log.subList(0, lines / 2));
      RestoreSpec early = stores.backUp(directory.resolve("early")).withReplicas(restoredReplicas);

      // These recalls are delivered, so only the repair can bring them to the restored inboxes.
      for (int line = 0; line < lines / 2; line += RECALL_EVERY) {
        ChatLog.Message message = log.get(line);
        chat.recall(message.conversation(), Objects.requireNonNull(ids.get(message)));
        recalled.add(message);
      }
      send(chat, log.subList(lines / 2, lines * 6 / 10));
      stores.awaitDelivered();

      // Without inboxes, messages wait and nobody can join.
      List<ChatLog.Message> backlog = log.subList(lines * 6 / 10, lines * 9 / 10);
      backlog.forEach(message -> join(chat, message));
      var _ = client.stores().drop(INBOXES);
      send(chat, backlog);
      RestoreSpec late = stores.backUp(directory.resolve("late")).withReplicas(restoredReplicas);
      await()
          .atMost(Places.PATIENCE)
          .until(() -> chat.backlog().stream().anyMatch(partition -> partition.entries() > 0));

      stores.purgeAll();
      var _ = client.restores().restore(late);
      var _ = stores.restore(early, INBOXES);
      send(chat, log.subList(lines * 9 / 10, lines));
      stores.awaitDelivered();

      owed.keySet()
          .forEach(user -> assertThat(stores.copies(user)).as(user).isEqualTo(expected(user)));
    }
  }

  private void send(Messenger chat, List<ChatLog.Message> messages) {
    for (ChatLog.Message message : messages) {
      String conversation = message.conversation();
      Set<String> present = join(chat, message);
      ids.put(
          message,
          chat.send(conversation, message.sender(), Message.of("text", message.text()))
              .sequenceId());
      for (String user : present) {
        owed.computeIfAbsent(user, _ -> new HashMap<>())
            .computeIfAbsent(conversation, _ -> new ArrayList<>())
            .add(message);
      }
    }
  }

  /** Returns the members. */
  private Set<String> join(Messenger chat, ChatLog.Message message) {
    Set<String> present = members.computeIfAbsent(message.conversation(), _ -> new HashSet<>());
    if (present.add(message.sender())) {
      chat.join(message.conversation(), message.sender());
    }
    return present;
  }

  private Map<String, List<String>> expected(String user) {
    Map<String, List<String>> texts = new TreeMap<>();
    owed.getOrDefault(user, Map.of())
        .forEach(
            (conversation, messages) ->
                texts.put(
                    conversation,
                    messages.stream()
                        .filter(one -> !recalled.contains(one))
                        .map(ChatLog.Message::text)
                        .toList()));
    return texts;
  }
}
