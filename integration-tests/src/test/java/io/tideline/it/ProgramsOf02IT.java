package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.Message;
import io.tideline.client.TimelineKey;
import io.tideline.client.search.IndexSchema;
import io.tideline.it.harness.InProcessCli;
import io.tideline.it.harness.PreviousRelease;
import io.tideline.it.harness.ReleasedCli;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The jars and commands of version 0.2.0, against today's nodes. */
@Tag("long")
final class ProgramsOf02IT {

  private static UnreadChats chats;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    // A first build can outlast the end user's token.
    var _ = PreviousRelease.V0_2.distribution();
    chats = new UnreadChats(directory);
  }

  @AfterAll
  static void stop() {
    if (chats != null) {
      chats.close();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "dense, false",
    "dense, true",
    "monotonic, false",
    "monotonic, true",
    "manual, false"
  })
  void itsClientCountsTheMessagesOfOthers(String store, boolean isEndUser) throws Exception {
    String command = "cursor unread " + store + " room --reader ana --not-from sender=ana";

    assertThat(old(isEndUser ? chats.asAna(command) : chats.asAdmin(command)))
        .contains("\"unread\":5,\"unchecked\":0,");
  }

  @ParameterizedTest
  @CsvSource({"dense, false, 105", "dense, true, 103", "manual, false, 1041"})
  void itsClientCountsIdsWithoutAFilter(String store, boolean isEndUser, long count)
      throws Exception {
    String command = "cursor unread " + store + " room --reader ana";

    assertThat(old(isEndUser ? chats.asAna(command) : chats.asAdmin(command)))
        .contains("\"unread\":" + count + ",");
  }

  @Test
  void itsClientReadsJsonValuesAsStringsAndSearchesTheirPaths() throws Exception {
    IndexSchema index = IndexSchema.builder().keyword("call.name").build();
    var _ = chats.client().stores().create(UnreadChats.store("agent").messageIndex(index).build());
    TimelineKey key = TimelineKey.of("agent", "a");
    Message message = Message.builder().putJson("call", "{\"name\":\"map\",\"r\":null}").build();
    var _ = chats.client().append(key, message);
    var _ = chats.client().meta().put(key, message);

    for (String command :
        List.of("timeline scan agent a", "meta get agent a", "search agent call.name:map")) {
      assertThat(old(chats.asAdmin(command)))
          .contains("\"fields\":{\"call\":\"{\\\"name\\\":\\\"map\\\",\\\"r\\\":null}\"}");
    }
  }

  @Test
  void todaysSearchPrintsTheSameBeforeFinalize(@TempDir Path data) throws Exception {
    var config = TestNode.config(data).with("cluster.auto_finalize=false");
    try (TestNode node = TestNode.start(config, InstantSource.system())) {
      String flags =
          " -o json --timeout 60s --endpoint " + node.server().info().address().grpcAddress();
      for (String write :
          List.of(
              "store create chat --id room --index text:text --meta-index name:text",
              "timeline append chat a --field text=lunch,today",
              "timeline append chat b --field text=draft",
              "timeline update chat b 1 --field text=lunch,天气不错",
              "meta put chat a --field name=draft",
              "meta update chat a --field name=kitchen")) {
        var _ = InProcessCli.run(0, write + flags);
      }

      for (String query :
          List.of(
              "lunch",
              "lun* tod*",
              "lunch NOT 天气",
              "today OR text:不错",
              "lunch --all --limit 1",
              "lunch --group-by timeline",
              "lunch --where-meta kitchen",
              "--meta kitch*")) {
        String search = "search chat " + query + flags;
        assertThat(InProcessCli.run(0, search)).as(query).contains("\"a\"").isEqualTo(old(search));
      }
    }
  }

  private static String old(String command) throws Exception {
    return ReleasedCli.run(PreviousRelease.V0_2, command);
  }
}
