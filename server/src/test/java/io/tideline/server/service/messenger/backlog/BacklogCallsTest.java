package io.tideline.server.service.messenger.backlog;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_STORE_NOT_FOUND;
import static io.tideline.server.service.Refusals.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.testing.Await;
import io.tideline.proto.v1.AwaitDeliveryRequest;
import io.tideline.proto.v1.DeliveryServiceGrpc;
import io.tideline.proto.v1.DescribeBacklogRequest;
import io.tideline.proto.v1.DropStoreRequest;
import io.tideline.proto.v1.PartitionBacklog;
import io.tideline.proto.v1.RecoverStoreRequest;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** DeliveryService through each node of a cluster, whichever leads. */
@Tag("slow")
final class BacklogCallsTest {
  private static final TimelineId TEAM = TestNode.timeline("team");
  private static final DescribeBacklogRequest DESCRIBE =
      DescribeBacklogRequest.newBuilder().setStore("chat").build();

  @Test
  void anyNodeWaitsAndANewLeaderDeliversWhatWasLeft(@TempDir Path directory) throws Exception {
    try (TestCluster cluster = TestCluster.start(directory, 3).manual()) {
      ChatStores.create(cluster.node(0));
      cluster.awaitSettled();
      for (int i = 0; i < 3; i++) {
        TestNode node = cluster.node(i);
        ChatStores.join(node, "u" + i);
        await(node, node.append("chat", "team", "hi"));
        assertThat(node.scanned("inboxes", "u0")).isEqualTo(i + 1);
        // The courier renews its report at intervals.
        Awaitility.await()
            .untilAsserted(
                () ->
                    assertThat(backlog(node).toBuilder().clearPartitionId().build())
                        .isEqualTo(PartitionBacklog.getDefaultInstance()));
        assertRefused(ERROR_REASON_OUT_OF_RANGE, () -> await(node, 4));
        assertRefused(ERROR_REASON_OUT_OF_RANGE, () -> await(node, -1));
      }

      int leader =
          IntStream.range(0, 3)
              .filter(
                  i ->
                      stub(cluster.node(i))
                              .describeBacklog(DESCRIBE.toBuilder().setSelfOnly(true).build())
                              .getPartitionsCount()
                          == 1)
              .findAny()
              .orElseThrow();
      TestNode first = cluster.node(leader);
      TestNode other = cluster.node((leader + 1) % 3);
      first.stores().dropStore(DropStoreRequest.newBuilder().setName("inboxes").build());
      assertRefused(ERROR_REASON_STORE_NOT_FOUND, () -> await(first, 0));
      Await.until(
          "the courier misses the store", () -> backlog(other).getProblem().contains("is missing"));
      assertThat(first.metrics())
          .contains(
              "tideline_delivery_backlog_entries{",
              "tideline_delivery_lag_seconds{",
              "tideline_delivery_rows_total{");
      first.append("chat", "team", "waits");
      assertThat(backlog(other).getEntries()).isPositive();
      assertThat(backlog(other).getProblem()).contains("inbox store inboxes is missing");

      other.stores().recoverStore(RecoverStoreRequest.newBuilder().setName("inboxes").build());
      cluster.stop(leader);
      cluster.awaitSettled();
      await(other, 4);
      assertThat(other.scanned("inboxes", "u0")).isEqualTo(4);
      assertThat(other.scanned("inboxes", "u2")).isEqualTo(2);
    }
  }

  private static void await(TestNode node, long sequenceId) {
    stub(node)
        .awaitDelivery(
            AwaitDeliveryRequest.newBuilder()
                .setStore("chat")
                .setTimeline(TEAM)
                .setSequenceId(sequenceId)
                .build());
  }

  private static PartitionBacklog backlog(TestNode node) {
    return stub(node).describeBacklog(DESCRIBE).getPartitions(0);
  }

  private static DeliveryServiceGrpc.DeliveryServiceBlockingStub stub(TestNode node) {
    return DeliveryServiceGrpc.newBlockingStub(node.channel());
  }
}
