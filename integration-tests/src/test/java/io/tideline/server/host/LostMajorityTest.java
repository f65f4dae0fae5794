package io.tideline.server.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.manager.StoreDescriptor;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.PartitionStatus.Role;
import io.tideline.server.replica.ReadSettings;
import io.tideline.server.replica.Replica;
import io.tideline.server.replica.WriteOutcome;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two of three nodes are away, and the third goes on with partitions that only it has. */
@Tag("long")
class LostMajorityTest {

  private static final Duration LONG = Duration.ofSeconds(30);
  private static final long LOG_BYTES_MAX = 32 << 20;
  private static final String VALUE = "v".repeat(256 << 10);

  @TempDir Path directory;

  @Test
  void whatCannotBeCommittedHoldsNoLogBack() throws Exception {
    try (ClusterFixture cluster =
        new ClusterFixture(
            directory, 3, new RealFileSystem(), ReadSettings.DEFAULTS, LOG_BYTES_MAX)) {
      StoreDescriptor shared = create(cluster, "shared", 3);
      StoreDescriptor alone = create(cluster, "alone", 1);
      String left = alone.partitions().getFirst().replicas().getFirst();
      int node = Integer.parseInt(left.substring(1)) - 1;
      long partitionId = shared.partitions().getFirst().partitionId();
      lead(cluster, node, partitionId);

      cluster.stop((node + 1) % 3);
      Thread stop = Thread.ofVirtual().start(() -> cluster.stop((node + 2) % 3));
      List<CompletableFuture<WriteOutcome<AppendResult>>> writes = new ArrayList<>();
      Replica replica = cluster.host(node).localReplicas().partition(partitionId).orElseThrow();
      while (replica.status().role() == Role.LEADER) {
        writes.add(append(cluster, node, shared));
        TimeUnit.MILLISECONDS.sleep(500);
      }
      stop.join();
      assertThat(writes)
          .anyMatch(write -> write.join() instanceof WriteOutcome.Unknown<AppendResult>);

      for (long bytes = 0; bytes < 2 * LOG_BYTES_MAX; bytes += VALUE.length()) {
        await("room in the log after " + bytes)
            .atMost(LONG)
            .pollDelay(Duration.ZERO)
            .until(
                () -> append(cluster, node, alone).get(30, TimeUnit.SECONDS),
                WriteOutcome.Applied.class::isInstance);
      }
      assertThat(cluster.fatal).isEmpty();
    }
  }

  private static void lead(ClusterFixture cluster, int node, long partitionId) {
    Optional<String> address = Optional.of(cluster.member(node).nodeId());
    await()
        .atMost(LONG)
        .until(
            () -> {
              for (int i = 0; i < 3; i++) {
                Replica replica =
                    cluster.host(i).localReplicas().partition(partitionId).orElseThrow();
                if (replica.status().role() == Role.LEADER) {
                  if (i == node) {
                    return true;
                  }
                  replica.transferLeader(address).get(30, TimeUnit.SECONDS);
                }
              }
              return false;
            });
  }

  private static CompletableFuture<WriteOutcome<AppendResult>> append(
      ClusterFixture cluster, int node, StoreDescriptor store) {
    Partition partition =
        cluster.host(node).router().route(store, HostFixture.bytes("t")).orElseThrow();
    return partition.write(HostFixture.append("t", "", VALUE));
  }

  private static StoreDescriptor create(ClusterFixture cluster, String name, int replicas)
      throws Exception {
    return HostFixture.done(
        () ->
            cluster
                .host(0)
                .controller()
                .createStore(
                    HostFixture.creation(
                        name, HostFixture.DENSE.toBuilder().setReplicas(replicas).build())));
  }
}
