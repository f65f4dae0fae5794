package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.client.Identifier;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.PartitionInfo;
import io.tideline.client.TidelineClient;
import io.tideline.lsm.testing.Seeds;
import io.tideline.server.node.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A healthy cluster answers every list and badge while leaders move and partitions split. */
@Tag("long")
final class ListsDuringChangesTest {
  private static final int SPLITS = 20;
  private static final int HAND_OVERS_PER_SPLIT = 5;
  private static final int ROOMS = SPLITS + 1;

  @TempDir Path directory;

  private final AtomicBoolean isOver = new AtomicBoolean();

  @Test
  void noCallAndNoRowFails() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3).manual();
        TidelineClient client = connect(cluster, 0);
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Messenger chat = client.messenger("im").createStores();
      for (int room = 0; room < ROOMS; room++) {
        chat.join(name(room), "ana", "bob");
        chat.send(name(room), "bob", Message.of("text", "hello"));
      }
      List<Future<Integer>> readers =
          IntStream.range(0, 3)
              .mapToObj(node -> threads.submit(() -> read(cluster, node)))
              .toList();
      try {
        change(client, chat.store());
      } finally {
        isOver.set(true);
      }
      for (Future<Integer> reader : readers) {
        assertThat(reader.get()).isPositive();
      }
    }
  }

  private static void change(TidelineClient client, String store) {
    Random random = new Random(Seeds.seedOr(1));
    for (int split = 1; split <= SPLITS; split++) {
      List<PartitionInfo> partitions =
          await()
              .atMost(Duration.ofMinutes(1))
              .until(
                  () -> client.stores().describe(store).partitions(),
                  all -> all.stream().noneMatch(one -> one.leaderNodeId().isEmpty()));
      for (int i = 0; i < HAND_OVERS_PER_SPLIT; i++) {
        client
            .admin()
            .transferLeader(partitions.get(random.nextInt(partitions.size())).partitionId(), "");
      }
      client.admin().splitPartition(partitions.getLast().partitionId(), Identifier.of(name(split)));
    }
  }

  private int read(TestCluster cluster, int node) {
    try (TidelineClient client = connect(cluster, node)) {
      Messenger chat = client.messenger("im");
      int lists = 0;
      for (; !isOver.get(); lists++) {
        assertThat(chat.conversations("ana"))
            .extracting(row -> row.orThrow().unreadCount())
            .hasSize(ROOMS)
            .containsOnly(1);
        assertThat(chat.unread("ana").messages()).isEqualTo(ROOMS);
      }
      return lists;
    }
  }

  private static TidelineClient connect(TestCluster cluster, int node) {
    return TidelineClient.builder().addresses(cluster.grpcAddress(node)).build();
  }

  private static String name(int room) {
    return "room-%02d".formatted(room);
  }
}
