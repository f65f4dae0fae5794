package io.tideline.server.service.monitor;

import static io.tideline.server.node.TestNode.timeline;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.DescribeStoreResponse;
import io.tideline.proto.v1.GetUsageRequest;
import io.tideline.proto.v1.GetUsageResponse;
import io.tideline.proto.v1.ListPartitionsRequest;
import io.tideline.proto.v1.ListRangesRequest;
import io.tideline.proto.v1.ListRangesResponse;
import io.tideline.proto.v1.NodeUsage;
import io.tideline.proto.v1.Range;
import io.tideline.proto.v1.RangeReplica;
import io.tideline.proto.v1.RangeUsage;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.Transient;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a node tells of a store does not grow with the store's partitions. */
@Tag("slow")
final class RangesTest {

  private static final int PARTITIONS = 70;

  private static TestNode node;
  private static long seriesOfOnePartition;

  @BeforeAll
  static void start(@TempDir Path data) throws Exception {
    node = TestNode.start(data);
    node.createStore("small", SequenceMode.SEQUENCE_MODE_DENSE);
    node.append("small", "a", "hello");
    seriesOfOnePartition = series();
    node.createStore(
        "wide",
        SequenceMode.SEQUENCE_MODE_DENSE,
        IntStream.range(1, PARTITIONS).mapToObj("t%02d"::formatted).toArray(String[]::new));
    node.append("wide", "t69", "hello");
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void pagesCoverTheStoreInOrder() {
    ListRangesResponse first = ranges(wide());
    assertThat(first.getPartitionCount()).isEqualTo(PARTITIONS);
    assertThat(first.getRangesList()).hasSize(20);
    assertThat(first.getRanges(0).hasStart()).isFalse();
    assertThat(first.getRanges(19).getEnd()).isEqualTo(timeline("t20"));
    assertThat(ranges(wide().setPage(1)).getRanges(0).getStart()).isEqualTo(timeline("t20"));

    ListRangesResponse last = ranges(wide().setPage(Integer.MAX_VALUE));
    assertThat(last.getPage()).isEqualTo(3);
    assertThat(last.getRangesList()).hasSize(10);
    assertThat(last.getRanges(9).hasEnd()).isFalse();
    assertThat(last.getRanges(9).getReplicas(0).getBytes()).isPositive();
  }

  @Test
  void aTimelineOrAPartitionFindsItsPage() {
    ListRangesResponse page = ranges(wide().setTimeline(timeline("t41x")));
    assertThat(page.getPage()).isEqualTo(2);
    assertThat(page.getFoundPartitionId()).isEqualTo(page.getRanges(1).getPartitionId());

    ListRangesResponse again =
        ranges(ListRangesRequest.newBuilder().setPartitionId(page.getFoundPartitionId()));
    assertThat(again.getStore()).isEqualTo("wide");
    assertThat(again.getPage()).isEqualTo(2);
    assertThat(again.getFoundPartitionId()).isEqualTo(page.getFoundPartitionId());
  }

  @Test
  void badRequestsAreRefusedByName() {
    assertThatThrownBy(() -> ranges(wide().setLimit(101))).hasMessageContainingAll("limit", "100");
    assertThatThrownBy(() -> ranges(wide().setPage(-1))).hasMessageContainingAll("page", "-1");
    assertThatThrownBy(() -> ranges(wide().setPartitionId(0))).hasMessageContaining("partition_id");
    assertThatThrownBy(() -> ranges(wide().setPartitionId(9_999)))
        .hasMessageContainingAll("NOT_FOUND", "9999");
    assertThatThrownBy(() -> ranges(wide().setTimeline(TimelineId.getDefaultInstance())))
        .hasMessageContainingAll("INVALID_ARGUMENT", "timeline");
    assertThatThrownBy(() -> ranges(wide().clearStore()))
        .hasMessageContainingAll("INVALID_ARGUMENT", "store");
    assertThatThrownBy(() -> usage(node, "none")).hasMessageContaining("no store \"none\"");
    ListPartitionsRequest many =
        ListPartitionsRequest.newBuilder().addAllPartitionIds(Collections.nCopies(101, 1L)).build();
    assertThatThrownBy(() -> node.admin().listPartitions(many))
        .hasMessageContainingAll("partition_ids", "100");
  }

  @Test
  void partitionsCanBeCountedOrChosen() {
    DescribeStoreResponse store =
        node.stores()
            .describeStore(
                DescribeStoreRequest.newBuilder()
                    .setName("wide")
                    .setWithoutPartitions(true)
                    .build());
    assertThat(store.getPartitionCount()).isEqualTo(PARTITIONS);
    assertThat(store.getPartitionsList()).isEmpty();

    ListPartitionsRequest one =
        ListPartitionsRequest.newBuilder().setAllNodes(true).addPartitionIds(5).build();
    assertThat(node.admin().listPartitions(one).getPartitionsList())
        .extracting(status -> status.getPartition().getPartitionId())
        .containsExactly(5L);
  }

  @Test
  void usageGroupsNeighbours() {
    GetUsageResponse usage = usage(node, "wide");
    assertThat(usage.getRangesList()).extracting(RangeUsage::getPartitionCount).containsOnly(2);
    assertThat(usage.getRangesList()).hasSize(PARTITIONS / 2);
    assertThat(usage.getStores(0).getSums().getLeaderCount()).isEqualTo(PARTITIONS);
    assertThat(usage.getRanges(34).getSums().getBytes())
        .isGreaterThan(usage.getRanges(0).getSums().getBytes());
    assertThat(usage(node, "").getNodes(0).getReplicaCount()).isEqualTo(PARTITIONS + 1);
  }

  @Test
  void o3NoMetricHasASeriesForEachPartition() throws Exception {
    assertThat(series()).isLessThan(seriesOfOnePartition + PARTITIONS - 1);
    assertThat(node.metrics().lines().filter(line -> !line.startsWith("#"))).hasSizeLessThan(5_000);
  }

  @Test
  @Tag("long")
  void aClusterAddsUpItsNodesAndNamesTheSilent(@TempDir Path directory) throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3)) {
      TestNode asked = cluster.node(0);
      asked.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE, "h", "p");
      ListRangesRequest im = ListRangesRequest.newBuilder().setStore("im").build();
      await()
          .untilAsserted(
              () -> {
                GetUsageResponse usage = usage(asked, "im");
                assertThat(usage.getStores(0).getSums().getLeaderCount()).isEqualTo(3);
                assertThat(usage.getRangesList())
                    .extracting(group -> group.getSums().getLeaderCount())
                    .containsExactly(1, 1, 1);
                assertThat(usage.getNodesList())
                    .extracting(NodeUsage::getReplicaCount)
                    .containsExactly(3, 3, 3);
              });

      cluster.stop(2);
      assertThat(usage(asked, "im").getSilentNodeIdsList()).containsExactly("n3");
      await()
          .ignoreExceptionsMatching(Transient.FAILOVER)
          .untilAsserted(
              () -> {
                ListRangesResponse page = asked.admin().listRanges(im);
                assertThat(page.getSilentNodeIdsList()).containsExactly("n3");
                Range range = page.getRanges(0);
                List<RangeReplica> replicas = range.getReplicasList();
                assertThat(range.getLeaderNodeId()).isIn("n1", "n2");
                assertThat(replicas.getLast().getRole()).isEqualTo("UNREACHABLE");
                assertThat(replicas)
                    .extracting(RangeReplica::hasLag)
                    .containsExactly(true, true, false);
              });

      // Health links to the partitions that have no leader.
      cluster.stop(1);
      await()
          .atMost(Duration.ofSeconds(60))
          .until(
              () -> asked.admin().listRanges(im).getRanges(0).getLeaderNodeId(), String::isEmpty);
      ListRangesRequest byId = ListRangesRequest.newBuilder().setPartitionId(1).build();
      assertThat(asked.admin().listRanges(byId).getSilentNodeIdsList()).containsExactly("n2", "n3");
    }
  }

  /** Without those of calls, which appear as methods are used. */
  private static long series() throws Exception {
    return node.metrics()
        .lines()
        .filter(line -> !line.startsWith("#") && !line.contains("method=\""))
        .count();
  }

  private static ListRangesRequest.Builder wide() {
    return ListRangesRequest.newBuilder().setStore("wide");
  }

  private static ListRangesResponse ranges(ListRangesRequest.Builder request) {
    return node.admin().listRanges(request.build());
  }

  private static GetUsageResponse usage(TestNode asked, String store) {
    return asked.admin().getUsage(GetUsageRequest.newBuilder().setStore(store).build());
  }
}
