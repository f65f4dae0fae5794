package io.tideline.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The metrics that alerts watch follow what happens to a cluster. */
@Tag("long")
final class ClusterMetricsTest {

  private static final String LEADERLESS = "tideline_partitions_leaderless";
  private static final String LAG = "tideline_replication_lag_seconds";

  /** Longer than a replica stays awake after its last use. */
  private static final Duration IDLE = Duration.ofSeconds(13);

  private static final Duration PATIENCE = Duration.ofSeconds(60);

  @Test
  void o1ReplicasMissALeaderWithoutAMajorityButNotWhileIdle(@TempDir Path directory)
      throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3)) {
      cluster.node(0).createStore("im", SequenceMode.SEQUENCE_MODE_DENSE, "m");
      cluster.node(0).append("im", "c", "hello");
      await().during(IDLE).atMost(PATIENCE).untilAsserted(() -> requireWell(cluster));

      cluster.stop(1, 2);
      // The catalog and the two of the store.
      await().atMost(PATIENCE).until(() -> value(cluster.node(0), LEADERLESS) == 3);

      cluster.start(1, 2);
      await().atMost(PATIENCE).untilAsserted(() -> requireWell(cluster));
    }
  }

  private static void requireWell(TestCluster cluster) throws Exception {
    double lags = 0;
    for (TestNode node : cluster.nodes()) {
      assertThat(value(node, LEADERLESS)).isZero();
      assertThat(value(node, "tideline_partitions_catching_up")).isZero();
      double lag = value(node, LAG);
      assertThat(lag)
          .as("seconds since the last heartbeat: less than an election timeout")
          .isLessThan(5);
      lags += lag;
    }
    assertThat(lags).isPositive();
  }

  private static double value(TestNode node, String name) throws Exception {
    return node.metrics()
        .lines()
        .filter(line -> line.startsWith(name + " "))
        .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
        .findFirst()
        .orElseThrow();
  }
}
