package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.withinPercentage;
import static org.awaitility.Awaitility.await;

import io.tideline.client.search.IndexSchema;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchSpec;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Dropped stores come back or go for good, and lower limits say what they would remove. */
@Tag("slow")
final class UndoTest {

  private static final Duration LONG = Duration.ofSeconds(90);
  private static final TimelineKey LEFT = TimelineKey.of("chat", "a");
  private static final TimelineKey RIGHT = TimelineKey.of("chat", "z");

  @TempDir private Path directory;

  @Test
  void aDroppedStoreComesBackWholeUntilItIsPurged() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3);
        TidelineClient client = connect(cluster.grpcAddress(0))) {
      StoreSpec spec =
          store("chat")
              .splitPoint(Identifier.of("m"))
              .messageIndex(IndexSchema.builder().text("text").build())
              .build();
      StoreDescription created = client.stores().create(spec);
      AppendItem keyed = AppendItem.of(LEFT, Message.of("text", "hello")).withMessageKey("k");
      var _ = client.append(keyed);
      var _ = client.append(RIGHT, Message.of("text", "hello again"));
      var _ = client.meta().put(RIGHT, Message.of("title", "Z"));
      var _ = client.cursors().commit(RIGHT, "ana", 1);
      assertRefused(ErrorCode.CONDITION_FAILED, () -> client.stores().recover("chat"));
      assertRefused(ErrorCode.CONDITION_FAILED, () -> client.stores().purge("chat"));

      var _ = client.stores().drop("chat");
      cluster.stop(1);
      cluster.start(1);
      assertThat(client.admin().droppedBytes()).isPositive();
      cluster.stop(2);
      assertThat(client.stores().recover("chat")).isEqualTo(created.store());
      cluster.start(2);

      assertThat(client.admin().droppedBytes()).isZero();
      assertThat(client.append(keyed).duplicate()).isTrue();
      assertThat(client.append(RIGHT, Message.of("text", "next")).sequenceId()).isEqualTo(2);
      assertThat(client.meta().get(RIGHT).orElseThrow().fields().getString("title")).hasValue("Z");
      assertThat(client.cursors().list(RIGHT)).extracting(Cursor::sequenceId).containsExactly(1L);
      assertThat(client.search().allMessages(SearchSpec.of("chat", Query.match("text", "hello"))))
          .hasSize(2);

      List<Path> replicas = new ArrayList<>();
      for (String node : List.of("n1", "n2", "n3")) {
        for (PartitionInfo partition : created.partitions()) {
          replicas.add(directory.resolve(node + "/partitions/" + partition.partitionId()));
        }
      }
      assertThat(replicas).allMatch(Files::isDirectory);
      var _ = client.stores().drop("chat");
      client.stores().purge("chat");
      assertRefused(ErrorCode.STORE_NOT_FOUND, () -> client.stores().recover("chat"));
      var _ = client.stores().create(spec);
      assertThat(client.head(RIGHT).exists()).isFalse();
      await().atMost(LONG).untilAsserted(() -> assertThat(replicas).noneMatch(Files::exists));
    }
  }

  @Test
  void anEstimateCoversPartitionsOnOtherNodes() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3);
        TidelineClient client = connect(cluster.grpcAddress(0))) {
      var _ =
          client
              .stores()
              .create(
                  store("chat")
                      .replicas(1)
                      .splitPoint(Identifier.of("h"))
                      .splitPoint(Identifier.of("p"))
                      .build());
      for (String name : List.of("a", "k", "z")) {
        for (int i = 0; i < 40; i++) {
          var _ = client.append(TimelineKey.of("chat", name), Message.of("text", "hello"));
        }
      }

      RemovalEstimate estimate = estimate(client, StoreAlteration.builder().retentionMaxEntries(7));

      assertThat(estimate.entries()).isEqualTo(3 * 40);
      assertThat(estimate.removedEntries()).isEqualTo(3 * 33);
      assertThat(estimate.removedBytes()).isEqualTo(estimate.bytes() / 40 * 33);
    }
  }

  @Test
  void anEstimateOfManyUnevenTimelinesIsClose() throws Exception {
    AtomicLong now = new AtomicLong(Instant.now().toEpochMilli());
    try (TestNode node =
            TestNode.start(
                TestNode.config(directory).with("partition.timeline_entries_max=1000000"),
                () -> Instant.ofEpochMilli(now.get()));
        TidelineClient client = connect(node.server().info().address().grpcAddress())) {
      var _ = client.stores().create(store("chat").build());
      Random random = new Random(1);
      int[] lengths = new int[5_000];
      for (int batch = 0; batch < 40; batch++) {
        now.addAndGet(Duration.ofMinutes(1).toMillis());
        List<AppendItem> items = new ArrayList<>();
        for (int i = 0; i < 1_000; i++) {
          int timeline = (int) Math.pow(lengths.length, random.nextDouble());
          lengths[timeline]++;
          items.add(AppendItem.of(TimelineKey.of("chat", "t" + timeline), Message.of("text", "x")));
        }
        client.appendAll(items).forEach(AppendOutcome::orThrow);
      }
      long beyondTen = 0;
      for (int length : lengths) {
        beyondTen += Math.max(0, length - 10);
      }

      RemovalEstimate byTtl =
          estimate(client, StoreAlteration.builder().ttl(Duration.ofSeconds(570)));
      assertThat(byTtl.entries()).isCloseTo(40_000, withinPercentage(5));
      assertThat(byTtl.removedEntries()).isCloseTo(30_000, withinPercentage(5));
      assertThat(
              estimate(client, StoreAlteration.builder().retentionMaxEntries(10)).removedEntries())
          .isCloseTo(beyondTen, withinPercentage(5));
      long tenEntries = 10 * Math.round((double) byTtl.bytes() / byTtl.entries());
      assertThat(
              estimate(client, StoreAlteration.builder().retentionMaxBytes(tenEntries))
                  .removedEntries())
          .isCloseTo(beyondTen, withinPercentage(5));
    }
  }

  private static RemovalEstimate estimate(TidelineClient client, StoreAlteration.Builder limits) {
    return client.stores().estimateRemoval("chat", limits.build());
  }

  private static StoreSpec.Builder store(String name) {
    return StoreSpec.builder(name).identifierField("id", IdentifierType.STRING);
  }

  private static TidelineClient connect(String address) {
    return TidelineClient.builder().addresses(address).deadline(LONG).build();
  }

  private static void assertRefused(ErrorCode code, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(TidelineException.class, e -> assertThat(e.code()).isEqualTo(code));
  }
}
