package io.tideline.tools.cluster;

import io.tideline.client.ClusterHealth;
import io.tideline.client.ClusterVersions;
import io.tideline.client.NodeInfo;
import io.tideline.client.PartitionInfo;
import io.tideline.client.PartitionStatus;
import io.tideline.proto.v1.HealthProblem;
import io.tideline.proto.v1.NodeHealth;
import io.tideline.proto.v1.PartitionDescriptor;
import io.tideline.proto.v1.ReplicaState;
import io.tideline.server.health.Diagnosis;
import io.tideline.server.health.PartitionState;
import java.util.List;
import java.util.stream.Stream;

/** Applies the server's {@link Diagnosis} to the listings that nodes of every release give. */
record Findings(List<NodeInfo> nodes, List<PartitionView> partitions) {

  ClusterHealth health(long lagMax, ClusterVersions versions) {
    List<HealthProblem> problems = Diagnosis.of(nodeStates(), partitionStates(), lagMax);
    return new ClusterHealth(
        ClusterHealth.State.valueOf(Diagnosis.state(problems).name().replace("HEALTH_STATE_", "")),
        forPeople(problems),
        nodes.stream()
            .map(node -> new ClusterHealth.Node(node.nodeId(), node.grpcAddress(), node.alive()))
            .toList(),
        partitions.size(),
        versions);
  }

  List<ClusterHealth.Problem> againstStopping(String nodeId, long lagMax) {
    return forPeople(Diagnosis.againstStopping(nodeId, nodeStates(), partitionStates(), lagMax));
  }

  private static List<ClusterHealth.Problem> forPeople(List<HealthProblem> problems) {
    return problems.stream()
        .map(problem -> new ClusterHealth.Problem(problem.getWhat(), problem.getAdvice()))
        .toList();
  }

  private List<NodeHealth> nodeStates() {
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

  private List<PartitionState> partitionStates() {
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
