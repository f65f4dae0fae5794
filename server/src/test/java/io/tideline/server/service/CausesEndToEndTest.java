package io.tideline.server.service;

import static io.tideline.server.service.Refusals.retried;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.proto.v1.DrainNodeRequest;
import io.tideline.proto.v1.MergePartitionsRequest;
import io.tideline.proto.v1.MoveReplicaRequest;
import io.tideline.proto.v1.RemoveNodeRequest;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A refused change names the node or the partition in its way. Of three nodes, n3 is down. */
@Tag("long")
final class CausesEndToEndTest {

  @TempDir private static Path directory;
  private static TestCluster cluster;
  private static TestNode node;

  @BeforeAll
  static void start() throws Exception {
    cluster = TestCluster.start(directory, 3).manual();
    node = cluster.node(0);

    node.createStore("im", StoreOptions.newBuilder().setReplicas(3).build(), "g", "p");
    cluster.stop(2);
    cluster.awaitSettled();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void aNodeThatCannotGoIsNamed() {
    assertRefused(
        () -> node.admin().drainNode(DrainNodeRequest.newBuilder().setNodeId("n2").build()),
        "node n2 cannot be drained: store im has 3 copies, and 2 nodes would be left");
    assertRefused(
        () -> node.admin().removeNode(RemoveNodeRequest.newBuilder().setNodeId("n2").build()),
        "node n2 has ");
    assertRefused(
        () -> node.admin().drainNode(DrainNodeRequest.newBuilder().setNodeId("n9").build()),
        "node_id names \"n9\", which is no node of this cluster; its nodes are [n1, n2, n3]");
  }

  @Test
  void whoeverWaitsForAMergeThatWasGivenUpIsToldOfTheDeadNode() {
    MergePartitionsRequest over =
        MergePartitionsRequest.newBuilder()
            .setLeftPartitionId(1)
            .setRightPartitionId(2)
            .setMergeId(99)
            .build();
    assertRefused(
        () -> node.admin().mergePartitions(over), "stay apart; node n3 does not answer: start it");
  }

  @Test
  void thePartsOfASplitNameTheNodeThatTheyWaitFor() {
    SplitPartitionRequest split =
        SplitPartitionRequest.newBuilder()
            .setPartitionId(3)
            .setSplitPoint(TestNode.timeline("t"))
            .build();
    var _ = retried(() -> node.admin().splitPartition(split));

    MergePartitionsRequest merge =
        MergePartitionsRequest.newBuilder().setLeftPartitionId(4).setRightPartitionId(5).build();
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(
            () ->
                assertThat(retried(() -> node.admin().mergePartitions(merge)).getWaitsFor())
                    .contains("node n3 does not answer"));
    MoveReplicaRequest move =
        MoveReplicaRequest.newBuilder()
            .setPartitionId(4)
            .setFromNodeId("n3")
            .setToNodeId("n1")
            .build();
    assertRefused(() -> node.admin().moveReplica(move), "node n3 does not answer");
  }

  /** Until then the two may lack a leader, or be slow to answer. */
  private static void assertRefused(Callable<?> call, String why) {
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> assertThatThrownBy(call::call).hasMessageContaining(why));
  }
}
