package io.tideline.server.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.manager.balance.ClusterLoad;
import io.tideline.server.command.Command;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.PartitionStatus;
import io.tideline.server.replica.Replica;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The leader of the catalog knows what each node has to do, whoever it is. */
class LoadReportsTest {

  private static final Duration LONG = Duration.ofSeconds(60);

  @TempDir Path directory;

  @Tag("long")
  @Test
  void whoeverLeadsTheCatalogHearsOfAllNodes() throws Exception {
    try (ClusterFixture cluster = new ClusterFixture(directory, 3, new RealFileSystem())) {
      WrittenRows rows = new WrittenRows(cluster);
      long partition = rows.create();
      try (var _ = rows.keepWriting("a", "b")) {
        awaitKnown(cluster, partition);

        transfer(cluster, partition, (leaderOf(cluster, partition) + 1) % 3);
        awaitKnown(cluster, partition);

        transfer(cluster, 0, (leaderOf(cluster, 0) + 1) % 3);
        awaitKnown(cluster, partition);
        assertThat(IntStream.range(0, 3).filter(node -> node != leaderOf(cluster, 0)))
            .as("others keep nothing")
            .allMatch(node -> load(cluster, node).node(cluster.member(node).nodeId()).isEmpty());
      }
    }
  }

  @Tag("long")
  @Test
  void itHearsOfAHotTimelineAndOfACopyThatDoesNotAnswer() throws Exception {
    try (ClusterFixture cluster =
        ClusterFixture.splitting(directory, 3, new RealFileSystem(), 100)) {
      long partition = new WrittenRows(cluster).create();
      // The identifier of one text, "hot", as it is encoded.
      List<Command> many = Collections.nCopies(200, HostFixture.append("\2hot\0", "", "hello"));
      await()
          .atMost(LONG)
          .untilAsserted(
              () -> {
                var _ =
                    ((PartitionReplica) replica(cluster, leaderOf(cluster, partition), partition))
                        .write(many, false)
                        .get();
                assertThat(load(cluster, leaderOf(cluster, 0)).partition(partition).remarks())
                    .isEqualTo(new ClusterLoad.Remarks(List.of(), "(\"hot\")", 100));
              });

      cluster.stop(2);
      await()
          .atMost(LONG)
          .untilAsserted(
              () ->
                  assertThat(
                          load(cluster, leaderOf(cluster, 0))
                              .partition(partition)
                              .remarks()
                              .absentMembers())
                      .containsExactly(cluster.member(2).nodeId()));
    }
  }

  /** Returns once the leader of the catalog knows the partition's leader and its load. */
  private static void awaitKnown(ClusterFixture cluster, long partition) {
    await()
        .atMost(LONG)
        .untilAsserted(
            () -> {
              ClusterLoad load = load(cluster, leaderOf(cluster, 0));
              ClusterLoad.OfPartition told = load.partition(partition);
              assertThat(told.leader())
                  .isEqualTo(cluster.member(leaderOf(cluster, partition)).nodeId());
              assertThat(told.writes()).isPositive();
              for (int node = 0; node < 3; node++) {
                assertThat(load.node(cluster.member(node).nodeId()))
                    .hasValueSatisfying(
                        disk ->
                            assertThat(disk.disks().freeBytes())
                                .isBetween(1L, disk.disks().bytes()));
              }
            });
  }

  private static void transfer(ClusterFixture cluster, long partition, int target) {
    String nodeId = cluster.member(target).nodeId();
    await()
        .atMost(LONG)
        .untilAsserted(
            () -> {
              var _ =
                  replica(cluster, leaderOf(cluster, partition), partition)
                      .transferLeader(Optional.of(nodeId));
              assertThat(leaderOf(cluster, partition)).isEqualTo(target);
            });
  }

  private static ClusterLoad load(ClusterFixture cluster, int node) {
    return cluster.host(node).controller().load();
  }

  private static int leaderOf(ClusterFixture cluster, long partition) {
    return IntStream.range(0, 3)
        .filter(cluster::runs)
        .filter(
            node ->
                replica(cluster, node, partition).status().role() == PartitionStatus.Role.LEADER)
        .findFirst()
        .orElseThrow(() -> new AssertionError("nobody leads partition " + partition));
  }

  private static Replica replica(ClusterFixture cluster, int node, long partition) {
    return cluster.host(node).localReplicas().partition(partition).orElseThrow();
  }
}
