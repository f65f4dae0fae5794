package io.tideline.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.AccessServiceGrpc;
import io.tideline.proto.v1.CheckAccessRequest;
import io.tideline.proto.v1.ListPartitionsRequest;
import io.tideline.proto.v1.ListStoresRequest;
import io.tideline.proto.v1.PartitionStatus;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** The condition of {@link TestCluster#awaitSettled}. */
@NullMarked
final class SettledCluster {

  private SettledCluster() {}

  /** Fails an assertion, or a call, unless the nodes have settled. */
  static void check(List<TestNode> running) {
    List<String> ids =
        running.stream().map(node -> node.server().info().address().nodeId()).toList();
    for (TestNode node : running) {
      // It is answered only from the current catalog.
      var _ = node.stores().listStores(ListStoresRequest.getDefaultInstance());
      // These two reach the other nodes on different connections.
      var access =
          AccessServiceGrpc.newBlockingStub(node.channel())
              .checkAccess(CheckAccessRequest.getDefaultInstance());
      var replicas =
          node.admin().listPartitions(ListPartitionsRequest.newBuilder().setAllNodes(true).build());
      assertThat(access.getSilentNodeIdsList()).doesNotContainAnyElementsOf(ids);
      assertThat(replicas.getSilentNodeIdsList()).doesNotContainAnyElementsOf(ids);
      replicas.getPartitionsList().stream()
          .filter(replica -> ids.contains(replica.getNodeId()))
          .collect(Collectors.groupingBy(replica -> replica.getPartition().getPartitionId()))
          .forEach(SettledCluster::checkLeader);
    }
  }

  private static void checkLeader(long partitionId, List<PartitionStatus> running) {
    if (2 * running.size() <= running.getFirst().getPartition().getReplicasCount()) {
      return;
    }
    assertThat(running)
        .as("roles in partition %d", partitionId)
        .extracting(PartitionStatus::getRole)
        .containsOnlyOnce("LEADER")
        .isSubsetOf("LEADER", "FOLLOWER", "LEARNER");
    assertThat(running)
        .as("leaders that the replicas of partition %d know", partitionId)
        .extracting(replica -> replica.getPartition().getLeaderNodeId())
        .containsOnly(running.getFirst().getPartition().getLeaderNodeId());
  }
}
