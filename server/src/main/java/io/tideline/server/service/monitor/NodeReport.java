package io.tideline.server.service.monitor;

import io.tideline.proto.v1.GetHealthResponse;
import io.tideline.proto.v1.InterruptedRestore;
import io.tideline.proto.v1.NodeDescriptor;
import io.tideline.proto.v1.NodeHealth;
import io.tideline.proto.v1.PartitionStatus;
import io.tideline.proto.v1.ReplicaState;
import io.tideline.server.cluster.Member;
import java.util.List;

/** What one node says of itself and of its replicas. */
record NodeReport(NodeHealth node, List<ReplicaState> replicas, List<InterruptedRestore> restores) {

  /** Nodes of this cluster version name none. */
  private static final String FIRST_VERSION = "0.2";

  static NodeReport of(GetHealthResponse reply) {
    return new NodeReport(
        reply.getNodes(0), reply.getReplicasList(), reply.getInterruptedRestoresList());
  }

  static NodeReport silent(Member member) {
    return new NodeReport(
        NodeHealth.newBuilder()
            .setNodeId(member.nodeId())
            .setGrpcAddress(member.grpcAddress())
            .build(),
        List.of(),
        List.of());
  }

  GetHealthResponse toReply() {
    return GetHealthResponse.newBuilder()
        .addNodes(node)
        .addAllReplicas(replicas)
        .addAllInterruptedRestores(restores)
        .build();
  }

  static NodeHealth.Builder health(NodeDescriptor node) {
    String supported = node.getSupportedClusterVersion();
    NodeHealth.Builder health =
        NodeHealth.newBuilder()
            .setNodeId(node.getNodeId())
            .setGrpcAddress(node.getGrpcAddress())
            .setAlive(true)
            .setSupportedClusterVersion(supported.isEmpty() ? FIRST_VERSION : supported)
            .addAllWarnings(node.getWarningsList());
    for (var disk : node.getDisksList()) {
      health
          .addDisksBuilder()
          .setDirectory(disk.getDirectory())
          .setBytes(disk.getBytes())
          .setFreeBytes(disk.getFreeBytes());
    }
    return health;
  }

  static ReplicaState state(PartitionStatus status) {
    return ReplicaState.newBuilder()
        .setPartitionId(status.getPartition().getPartitionId())
        .setNodeId(status.getNodeId())
        .setRole(status.getRole())
        .setTerm(status.getTerm())
        .setAppliedIndex(status.getAppliedIndex())
        .setKnowsLeader(!status.getPartition().getLeaderNodeId().isEmpty())
        .setFailure(status.getFailure())
        .setDamagedTableCount(status.getDamagedTableCount())
        .build();
  }
}
