package io.tideline.it.restore;

import static io.tideline.it.restore.Places.PATIENCE;
import static io.tideline.it.restore.Places.connect;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.Message;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The cold copy of docs/operating/restore.md, with its commands. */
@Tag("long")
final class ColdCopyTest {

  private static final Path PAGE = Path.of("../docs/operating/restore.md");

  @TempDir private Path directory;

  @Test
  void aStoppedClusterComesBackAsItWasCopiedAndGivesLaterIdsAgain() throws Exception {
    TimelineKey timeline = TimelineKey.of("chat", "a");
    try (TestCluster cluster = TestCluster.start(directory, 3);
        TidelineClient client = connect(cluster)) {
      var _ = client.stores().create(Chats.store("chat", "m").build());
      new Chats(client, "chat", List.of("a", "t"), Seed.random("ColdCopyTest")).change(40);
      List<Fact> content = Content.of(client, "chat");

      whileStopped(cluster, block("tar -C /var/lib/tideline -czf /mnt/cold/node-1.tar.gz ."));
      long lost = client.append(timeline, Message.of("text", "tide")).sequenceId();
      whileStopped(cluster, block("find /var/lib/tideline -mindepth 1 -delete"));

      var _ = client.stores().awaitIndexes("chat", PATIENCE);
      assertThat(Content.of(client, "chat")).isEqualTo(content);
      assertThat(client.append(timeline, Message.of("text", "gull")).sequenceId()).isEqualTo(lost);
    }
  }

  /** The page's commands from this line to the end of its block. */
  private static String block(String firstLine) throws IOException {
    String page = Files.readString(PAGE);
    assertThat(page).contains(firstLine);
    int start = page.indexOf(firstLine);
    return page.substring(start, page.indexOf("```", start));
  }

  private void whileStopped(TestCluster cluster, String command) throws Exception {
    cluster.stop(0, 1, 2);
    for (int i = 0; i < 3; i++) {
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
    cluster.start(0, 1, 2);
  }
}
