package io.tideline.tools.cluster;

import io.tideline.client.ClusterHealth;
import io.tideline.client.NodeInfo;
import io.tideline.client.PartitionInfo;
import io.tideline.client.PartitionStatus;
import io.tideline.proto.v1.NodeHealth;
import io.tideline.proto.v1.PartitionDescriptor;
import io.tideline.proto.v1.ReplicaState;
import io.tideline.server.health.Diagnosis;
import io.tideline.server.health.PartitionState;
import java.util.List;
import java.util.stream.Stream;

/** Applies the server's {@link Diagnosis} to the listings of nodes and replicas. */
record Findings(List<NodeInfo> nodes, List<PartitionView> partitions) {

  List<ClusterHealth.Problem> againstStopping(String nodeId, long lagMax) {
    return Diagnosis.againstStopping(nodeId, nodeStates(), partitionStates(), lagMax).stream()
        .map(problem -> new ClusterHealth.Problem(problem.getWhat(), problem.getAdvice()))
        .toList();
  }

  List<NodeHealth> nodeStates() {
    return nodes.stream()
        .map(
            node ->
                NodeHealth.newBuilder()
                    .setNodeId(node.nodeId())
                    .setGrpcAddress(node.grpcAddress())
                    .setAlive(node.alive())
                    .addAllWarnings(node.warnings())
                    .build())
        .toList();
  }

  List<PartitionState> partitionStates() {
    return partitions.stream().map(Findings::state).toList();
  }

  static PartitionState state(PartitionView view) {
    PartitionInfo partition = view.partition();
    PartitionDescriptor.Builder descriptor =
        PartitionDescriptor.newBuilder()
            .setPartitionId(partition.partitionId())
            .setStore(partition.store())
            .setReplicasWanted(partition.replicasWanted());
    for (PartitionInfo.Replica copy : partition.replicas()) {
      descriptor.addReplicasBuilder().setNodeId(copy.nodeId()).setLearner(copy.learner());
    }
    return new PartitionState(
        descriptor.build(),
        Stream.concat(view.leader().stream(), view.others().stream())
            .map(Findings::state)
            .toList());
  }

  private static ReplicaState state(PartitionStatus replica) {
    return ReplicaState.newBuilder()
        .setNodeId(replica.nodeId())
        .setRole(replica.role())
        .setTerm(replica.term())
        .setAppliedIndex(replica.appliedIndex())
        .setKnowsLeader(!replica.partition().leaderNodeId().isEmpty())
        .setFailure(replica.failure())
        .setDamagedTableCount(replica.damagedTableCount())
        .build();
  }
}
