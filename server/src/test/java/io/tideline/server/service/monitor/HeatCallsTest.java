package io.tideline.server.service.monitor;

import static io.tideline.proto.v1.HeatMeasure.HEAT_MEASURE_BYTES;
import static io.tideline.proto.v1.HeatMeasure.HEAT_MEASURE_READS;
import static io.tideline.proto.v1.HeatMeasure.HEAT_MEASURE_WRITES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.proto.v1.GetHeatMapRequest;
import io.tideline.proto.v1.GetHeatMapResponse;
import io.tideline.proto.v1.HeatMeasure;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class HeatCallsTest {

  @TempDir private Path directory;

  @Tag("long")
  @Test
  void anyNodeShowsWhatFollowersServedAndNamesSilentNodes() throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3, null, "partition.split_load=100")) {
      cluster.node(0).createStore("im", SequenceMode.SEQUENCE_MODE_DENSE, "m");
      cluster.node(0).append("im", "a", "hello");
      cluster.node(0).append("im", "star", "hello");
      int follower = await().until(() -> followerOfSecondPartition(cluster), i -> i >= 0);
      TestNode asked = cluster.node((follower + 1) % 3);

      await()
          .atMost(Duration.ofSeconds(60))
          .untilAsserted(
              () -> {
                for (int i = 0; i < 20; i++) {
                  assertThat(cluster.node(follower).scanned("im", "star")).isOne();
                }
                assertThat(map(asked, request().setHotRangesOnly(true)).getHotRangesList())
                    .singleElement()
                    .satisfies(hot -> assertThat(hot.getReadsPerSecond()).isPositive())
                    .satisfies(
                        hot -> assertThat(hot.getTimeline()).isEqualTo(TestNode.timeline("star")));
                assertThat(usedRows(asked, HEAT_MEASURE_READS)).containsExactly(false, true);
                assertThat(usedRows(asked, HEAT_MEASURE_WRITES)).containsExactly(true, true);
                assertThat(usedRows(asked, HEAT_MEASURE_BYTES)).containsExactly(true, true);
              });

      cluster.stop(follower);
      GetHeatMapResponse map = map(asked, request());
      assertThat(map.getSilentNodeIdsList()).containsExactly("n" + (follower + 1));
      assertThat(map.getNodeCount()).isEqualTo(3);
      assertThat(map.getStepsList()).hasSize(60).allMatch(step -> step.getRecordedNodes() < 3);
    }
  }

  @Test
  void badRequestsAreRefusedByName() throws Exception {
    try (TestNode node = TestNode.start(directory)) {
      assertThat(map(node, request()).getRowsList()).isEmpty();
      assertThatThrownBy(() -> map(node, request().setLimit(257)))
          .hasMessageContainingAll("limit", "257", "256");
      assertThatThrownBy(() -> map(node, request().setSpanMs(-1)))
          .hasMessageContainingAll("span_ms", "-1", "14 days");
      assertThatThrownBy(() -> map(node, request().setMeasureValue(9)))
          .hasMessageContainingAll("measure", "9");
      assertThatThrownBy(() -> map(node, request().setStore("none")))
          .hasMessageContainingAll("NOT_FOUND", "none");
    }
  }

  private static int followerOfSecondPartition(TestCluster cluster) {
    return cluster.nodes().stream()
        .map(node -> node.partitions("im").getLast().getRole())
        .toList()
        .indexOf("FOLLOWER");
  }

  private static List<Boolean> usedRows(TestNode node, HeatMeasure measure) {
    return map(node, request().setStore("im").setMeasure(measure)).getRowsList().stream()
        .map(row -> row.getValuesCount() > 0)
        .toList();
  }

  private static GetHeatMapRequest.Builder request() {
    return GetHeatMapRequest.newBuilder();
  }

  private static GetHeatMapResponse map(TestNode node, GetHeatMapRequest.Builder request) {
    return node.admin().getHeatMap(request.build());
  }
}
