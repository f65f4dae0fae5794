package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.client.DeliverySettings;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.search.IndexSchema;
import io.tideline.server.node.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** With four nodes, each of the others has all the partitions that one node lacks. */
@Tag("slow")
final class ReadsByNodeTest {

  private static final List<String> ROOMS =
      IntStream.range(10, 22).mapToObj(number -> "room-" + number).toList();

  @Test
  void aListAndASearchTakeOneCallToAnotherNodeAndOutliveIt(@TempDir Path directory)
      throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 4).manual();
        TidelineClient client =
            TidelineClient.builder().addresses(cluster.grpcAddress(0)).build()) {
      Messenger chat = fill(client);
      Runnable list =
          () ->
              assertThat(chat.conversations("ana"))
                  .extracting(row -> row.orThrow().unreadCount())
                  .hasSameSizeAs(ROOMS)
                  .containsOnly(1);
      Runnable search =
          () ->
              assertThat(chat.search("ana", "hello").hits())
                  .extracting(hit -> hit.entry().message().getString("text").orElseThrow())
                  .containsExactlyInAnyOrderElementsOf(
                      ROOMS.stream().map(room -> "hello " + room).toList());

      var _ = awaitSoleCall(cluster, "SearchPartition", search);
      int asked = awaitSoleCall(cluster, "Summarize", list);
      cluster.stop(asked == 0 ? 1 : asked);

      list.run();
      search.run();
    }
  }

  private static Messenger fill(TidelineClient client) {
    Messenger chat = client.messenger("im");
    client.stores().create(store("inboxes", "user").build());
    client
        .stores()
        .create(
            store("memberships", "user")
                .identifierField("conversation", IdentifierType.STRING)
                .build());
    StoreSpec.Builder rooms =
        store(chat.store(), "conversation")
            .delivery(DeliverySettings.of("inboxes", "memberships"))
            .messageIndex(IndexSchema.builder().text("text").build());
    ROOMS.stream().skip(1).forEach(room -> rooms.splitPoint(Identifier.of(room)));
    client.stores().create(rooms.build());
    for (String room : ROOMS) {
      chat.join(room, "bob");
      chat.send(room, "bob", Message.of("text", "hello before the join"));
      chat.join(room, "ana");
      chat.send(room, "bob", Message.of("text", "hello " + room));
    }
    return chat;
  }

  private static StoreSpec.Builder store(String name, String field) {
    return StoreSpec.builder(name).identifierField(field, IdentifierType.STRING);
  }

  /** Returns the node that has served it. A cold node may be too slow to be asked only once. */
  private static int awaitSoleCall(TestCluster cluster, String method, Runnable read) {
    return await()
        .atMost(Duration.ofMinutes(1))
        .until(
            () -> {
              List<Integer> before = servers(cluster, method);
              read.run();
              List<Integer> since = servers(cluster, method);
              before.forEach(since::remove);
              return since;
            },
            since -> since.size() == 1)
        .getFirst();
  }

  /** The node of each call so far. */
  private static List<Integer> servers(TestCluster cluster, String method) throws Exception {
    List<Integer> servers = new ArrayList<>();
    Pattern count =
        Pattern.compile("tideline_rpc_duration_seconds_count.*/" + method + "\".* (\\d+)");
    for (int node = 0; node < cluster.nodes().size(); node++) {
      int calls =
          count
              .matcher(cluster.node(node).metrics())
              .results()
              .mapToInt(line -> Integer.parseInt(line.group(1)))
              .sum();
      servers.addAll(Collections.nCopies(calls, node));
    }
    return servers;
  }
}
