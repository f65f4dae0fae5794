package io.tideline.it.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Iterables;
import io.tideline.client.ClusterHealth;
import io.tideline.client.ErasureReport;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.RetryPolicy;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.it.harness.InProcessCli;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.node.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Backups and erasures while a node is gone. */
@Tag("long")
final class LostNodeDrillsTest {

  @TempDir private Path directory;

  @Test
  void aDeadPartitionOfOneStoreLeavesTheOthersTheirBackups() throws Exception {
    try (TestCluster cluster =
        TestCluster.start(directory, 3, null, "grpc.wait_ms_max=2s").manual()) {
      cluster
          .node(0)
          .createStore(
              "cache",
              StoreOptions.newBuilder()
                  .setSequenceMode(io.tideline.proto.v1.SequenceMode.SEQUENCE_MODE_DENSE)
                  .setReplicas(1)
                  .build());
      int holder =
          IntStream.range(0, 3)
              .filter(node -> !cluster.node(node).partitions("cache").isEmpty())
              .findFirst()
              .orElseThrow();
      int asked = (holder + 1) % 3;
      String at = " --timeout 3m --endpoint " + cluster.grpcAddress(asked);
      Path target = directory.resolve("target");
      try (TidelineClient client =
          TidelineClient.builder()
              .addresses(cluster.grpcAddress(asked))
              .deadline(Places.PATIENCE)
              .build()) {
        Messenger chat = client.messenger("chat").createStores();
        chat.join("team", "ana");
        chat.send("team", "ana", Message.of("text", "kept"));
        cluster.stop(holder);

        assertThat(InProcessCli.run(1, "backup create --to " + target + at)).contains("cache");

        InProcessCli.run(
            0, "restore --store " + chat.store() + " --as copy --replicas 1 --from " + target + at);
        assertThat(client.scan(ScanSpec.of(TimelineKey.of("copy", "team"))))
            .map(Phone::text)
            .containsExactly("kept");
        assertThat(
                InProcessCli.run(
                    List.of(
                        ("restore --store cache --as cache2 --from " + target + at).split(" "))))
            .satisfies(
                told -> assertThat(told.exitCode()).isNotZero(),
                told -> assertThat(told.text()).contains("cache"));
      }
    }
  }

  @Test
  void anErasureOutlivesTheNodeThatBeganIt() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3).manual();
        TidelineClient first =
            TidelineClient.builder()
                .addresses(cluster.grpcAddress(0))
                .retryPolicy(RetryPolicy.never())
                .build();
        TidelineClient other =
            TidelineClient.builder()
                .addresses(cluster.grpcAddress(1))
                .deadline(Places.PATIENCE)
                .build()) {
      Messenger chat = other.messenger("chat").createStores();
      List<String> rooms = IntStream.range(0, 200).mapToObj(i -> "room-" + i).toList();
      for (String room : rooms) {
        chat.join(room, "ana", "zed");
        chat.send(room, "zed", Message.of("text", "secret"));
      }
      chat.awaitDelivery(rooms.getLast());

      CompletableFuture<ErasureReport> erasing =
          CompletableFuture.supplyAsync(
              () -> first.messenger("chat").eraseUser("zed", true), Thread::startVirtualThread);
      await()
          .pollInterval(Duration.ofMillis(5))
          .until(() -> !Iterables.contains(chat.members(rooms.getFirst()), "zed"));
      cluster.stop(0);
      assertThat(erasing).failsWithin(Places.PATIENCE);

      await()
          .atMost(Places.PATIENCE)
          .untilAsserted(() -> assertThat(chat.search("ana", "secret").hits()).isEmpty());
      await()
          .atMost(Places.PATIENCE)
          .untilAsserted(
              () ->
                  assertThat(rooms)
                      .allSatisfy(room -> assertThat(chat.members(room)).containsExactly("ana")));
      await()
          .atMost(Places.PATIENCE)
          .untilAsserted(
              () ->
                  assertThat(other.admin().health(Long.MAX_VALUE).problems())
                      .map(ClusterHealth.Problem::what)
                      .anyMatch(what -> what.contains("erasure") && what.contains("n1")));
    }
  }
}
