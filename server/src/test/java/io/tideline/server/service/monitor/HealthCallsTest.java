package io.tideline.server.service.monitor;

import static io.tideline.proto.v1.HealthState.HEALTH_STATE_HEALTHY;
import static io.tideline.proto.v1.HealthState.HEALTH_STATE_UNAVAILABLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.proto.v1.CallCounts;
import io.tideline.proto.v1.GetHealthRequest;
import io.tideline.proto.v1.GetHealthResponse;
import io.tideline.proto.v1.GetTrafficRequest;
import io.tideline.proto.v1.HealthProblem;
import io.tideline.proto.v1.NodeHealth;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.TrafficStep;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class HealthCallsTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final GetHealthRequest NOW = GetHealthRequest.getDefaultInstance();

  @TempDir Path directory;

  @Test
  void aNodeGivesVerdictAndTrafficWithAndWithoutAMajority() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3)) {
      TestNode node = cluster.node(0);
      node.createStore(
          "chat",
          StoreOptions.newBuilder()
              .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
              .setReplicas(3)
              .build(),
          "m");
      GetHealthResponse well =
          await()
              .atMost(PATIENCE)
              .until(() -> node.admin().getHealth(NOW), h -> h.getState() == HEALTH_STATE_HEALTHY);
      assertThat(well.getPartitionCount()).isEqualTo(3);
      assertThat(well.getNodesList())
          .extracting(NodeHealth::getReplicaCount)
          .containsExactly(2, 2, 2);
      assertThat(well.getNodesList().stream().mapToInt(NodeHealth::getLeaderCount).sum())
          .isEqualTo(2);
      assertThatThrownBy(() -> node.admin().getHealth(NOW.toBuilder().setLagMax(-1).build()))
          .hasMessageContainingAll("lag_max", "-1");
      assertThatThrownBy(() -> node.admin().getHealth(NOW.toBuilder().setMaxAgeMs(10_001).build()))
          .hasMessageContainingAll("max_age_ms", "10001", "10000");

      assertTrafficCountsEachCallOnce(cluster);

      int port = Integer.parseInt(cluster.grpcAddress(2).replaceAll(".*:", ""));
      cluster.stop(1, 2);
      // One node is gone. The other hangs: its port takes connections, and says nothing.
      try (ServerSocket hung = new ServerSocket()) {
        hung.setReuseAddress(true);
        hung.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        await()
            .atMost(PATIENCE)
            .untilAsserted(() -> assertLostMajority(node.admin().getHealth(NOW)));
        assertThat(
                node.admin()
                    .getTraffic(GetTrafficRequest.getDefaultInstance())
                    .getSilentNodeIdsList())
            .containsExactly("n2", "n3");
      }
    }
  }

  /** Two of the three nodes have no replica of the store, and pass its calls on. */
  private static void assertTrafficCountsEachCallOnce(TestCluster cluster) {
    TestNode first = cluster.node(0);
    first.createStore(
        "single",
        StoreOptions.newBuilder()
            .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
            .setReplicas(1)
            .build());
    for (TestNode node : cluster.nodes()) {
      node.append("chat", "a", "replicated");
      node.append("single", "a", "forwarded");
      node.scanned("single", "a");
    }
    long doneMillis = System.currentTimeMillis();

    List<TrafficStep> steps =
        await()
            .atMost(PATIENCE)
            .until(
                () ->
                    first.admin().getTraffic(GetTrafficRequest.getDefaultInstance()).getStepsList(),
                all ->
                    !all.isEmpty()
                        && all.getLast().getStartMs() + TrafficHistory.STEP_MILLIS > doneMillis
                        && all.getLast().getMissingNodeIdsCount() == 0);

    TrafficStep sum =
        steps.stream().reduce((a, b) -> TrafficTotals.combine(a, b, Long::sum)).orElseThrow();
    assertThat(sum.getEntriesWritten()).isEqualTo(6);
    assertThat(calls(sum.getWrites()) + calls(sum.getReads()) - sum.getServerErrors()).isEqualTo(9);
  }

  private static long calls(CallCounts counts) {
    return counts.getBucketsList().stream().mapToLong(Long::longValue).sum();
  }

  private static void assertLostMajority(GetHealthResponse health) {
    assertThat(health.getState()).isEqualTo(HEALTH_STATE_UNAVAILABLE);
    assertThat(health.getNodesList())
        .extracting(NodeHealth::getAlive)
        .containsExactly(true, false, false);
    assertThat(health.getProblemsList())
        .filteredOn(problem -> problem.getWhat().equals("the catalog has no leader"))
        .extracting(HealthProblem::getAdvice)
        .singleElement()
        .asString()
        .contains("n2, n3", "unsafe-recover");
  }
}
