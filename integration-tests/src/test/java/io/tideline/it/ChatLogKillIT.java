package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.TidelineClient;
import io.tideline.it.harness.ChatCheck;
import io.tideline.it.harness.ChatLog;
import io.tideline.it.harness.ChatModel;
import io.tideline.it.harness.Cli;
import io.tideline.it.harness.NodeConfig;
import io.tideline.it.harness.Nodes;
import io.tideline.it.harness.Seed;
import io.tideline.it.harness.ServerProcess;
import java.time.Duration;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Real chat logs through a real node that is killed again and again while the real importer, itself
 * killed once, writes: at the end every conversation holds exactly what the log says.
 */
@Tag("long")
class ChatLogKillIT {

  private static final boolean FULL = "full".equals(System.getProperty("tideline.scale"));

  private static final int NODE_KILLS = FULL ? 5 : 2;

  /** Unless {@code -Dtideline.scale=full} asks for all. */
  private static final int SMALL_LINES = 30_000;

  @RegisterExtension final Nodes nodes = new Nodes();

  @Test
  void theEnglishLogSurvivesKills() {
    survivesKills(sized(ChatLog.Source.UBUNTU_IRC));
  }

  @Test
  void theChineseLogSurvivesKills() {
    survivesKills(sized(ChatLog.Source.KDCONV));
  }

  @Test
  void aSeaOfTinyConversationsSurvivesKills() {
    survivesKills(sized(ChatLog.Source.UBUNTU_PAIRS));
  }

  private ChatLog sized(ChatLog.Source source) {
    boolean whole = source.lines() <= SMALL_LINES || FULL;
    return whole
        ? ChatLog.whole(source, nodes.directory())
        : ChatLog.slice(source, SMALL_LINES, nodes.directory());
  }

  private void survivesKills(ChatLog log) {
    SplittableRandom random = Seed.random("ChatLogKillIT");
    ChatModel model = ChatModel.of(log);
    ServerProcess node = nodes.start(NodeConfig.sized());
    try (TidelineClient client = TidelineClient.connect(node.endpoint())) {
      ChatImport chatImport = new ChatImport(nodes, node, log);
      long start = System.nanoTime();

      int kills = new KillingSpree(random, NODE_KILLS).run(node, chatImport, client, model);
      chatImport.finish();
      assertThat(kills).as("kills during the import").isGreaterThan(FULL ? NODE_KILLS : 0);
      Duration imported = Duration.ofNanos(System.nanoTime() - start);
      // What is read below comes from disk and log, not from the memory of the node that wrote it.
      node.kill9();
      node.restart();
      print("restarted after the last kill in", node.startup());
      long checkStart = System.nanoTime();

      assertThat(new ChatCheck(client, log).compare("conversations", model.conversations()))
          .as("differences from %s", log.file())
          .isEmpty();
      print("checked in", Duration.ofNanos(System.nanoTime() - checkStart));
      System.out.printf(
          "%,d messages with %d kills in %.1f s%n",
          log.messages().size(), kills, imported.toMillis() / 1e3);
    }
    node.stop();
    Cli.Result inspected =
        nodes.cli().run("inspect", "--data", node.dataDirectory().toString(), "--verify");
    assertThat(inspected.exitCode()).as(inspected.output()).isZero();
  }

  private static void print(String what, Duration duration) {
    System.out.printf("%s %.2f s%n", what, duration.toMillis() / 1e3);
  }
}
