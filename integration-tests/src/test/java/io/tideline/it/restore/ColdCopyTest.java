package io.tideline.it.restore;

import static io.tideline.it.restore.Places.PATIENCE;
import static io.tideline.it.restore.Places.connect;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.it.harness.Seed;
import io.tideline.it.restore.Content.Fact;
import io.tideline.server.node.TestCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The cold copy of docs/operating/restore.md, with its commands. */
@Tag("slow")
final class ColdCopyTest {

  private static final Path PAGE = Path.of("../docs/operating/restore.md");

  private static final String COPY = "tar -C /var/lib/tideline -czf /mnt/cold/node-1.tar.gz .";
  private static final String PUT_BACK = "find /var/lib/tideline -mindepth 1 -delete";

  @TempDir private Path directory;

  @Test
  void anOldDeviceGetsEveryMessageThatIsSentAfterTheCopyIsPutBack() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 1);
        TidelineClient client = connect(cluster)) {
      Messenger chat = client.messenger("chat").createStores();
      var _ = chat.join("team", "ana", "bob");
      send(chat, "kept");
      whileStopped(cluster, 1, block(COPY));
      send(chat, "lost 1", "lost 2");
      List<Phone> phones = Phone.of("bob", chat);
      assertThat(client.head(chat.conversation("team")).lastSequenceId()).isEqualTo(3);

      whileStopped(cluster, 1, block(PUT_BACK));
      send(chat, "one", "two", "three");

      for (Phone phone : phones) {
        phone.assertShows(chat, Map.of("team", List.of("kept", "one", "two", "three")));
      }
      long last = client.head(chat.conversation("team")).lastSequenceId();
      whileStopped(cluster, 1, "true");
      assertThat(chat.send("team", "ana", Message.of("text", "next")).sequenceId())
          .as("the id after a further start")
          .isEqualTo(last + 1);
    }
  }

  private static void send(Messenger chat, String... texts) {
    for (String text : texts) {
      var _ = chat.send("team", "ana", Message.of("text", text));
    }
    chat.awaitDelivery("team");
  }

  @Test
  @Tag("long")
  void aStoppedClusterComesBackAsItWasCopiedAndGivesNoIdAgain() throws Exception {
    TimelineKey timeline = TimelineKey.of("chat", "a");
    try (TestCluster cluster = TestCluster.start(directory, 3);
        TidelineClient client = connect(cluster)) {
      var _ = client.stores().create(Chats.store("chat", "m").build());
      new Chats(client, "chat", List.of("a", "t"), Seed.random("ColdCopyTest")).change(40);
      List<Fact> content = Content.of(client, "chat");

      whileStopped(cluster, 3, block(COPY));
      long lost = client.append(timeline, Message.of("text", "tide")).sequenceId();
      whileStopped(cluster, 3, block(PUT_BACK));

      var _ = client.stores().awaitIndexes("chat", PATIENCE);
      assertThat(Content.of(client, "chat")).isEqualTo(content);
      assertThat(client.append(timeline, Message.of("text", "gull")).sequenceId())
          .isGreaterThan(lost);
    }
  }

  /** The page's commands from this line to the end of its block. */
  private static String block(String firstLine) throws IOException {
    String page = Files.readString(PAGE);
    assertThat(page).contains(firstLine);
    int start = page.indexOf(firstLine);
    return page.substring(start, page.indexOf("```", start));
  }

  private void whileStopped(TestCluster cluster, int count, String command) throws Exception {
    int[] nodes = IntStream.range(0, count).toArray();
    cluster.stop(nodes);
    for (int i : nodes) {
      String here =
          command
              .replace("/var/lib/tideline", "\"$1\"")
              .replace("/mnt/cold/node-1.tar.gz", "\"$1.tar.gz\"");
      Process shell =
          new ProcessBuilder("sh", "-ec", here, "sh", cluster.config(i).dataDirectory().toString())
              .redirectErrorStream(true)
              .start();
      String output = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertThat(shell.waitFor()).as(output).isZero();
    }
    cluster.start(nodes);
  }
}
