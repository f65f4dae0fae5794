package io.tideline.server.service.monitor;

import io.tideline.proto.v1.GetHealthResponse;
import io.tideline.proto.v1.InterruptedRestore;
import io.tideline.proto.v1.NodeDescriptor;
import io.tideline.proto.v1.NodeHealth;
import io.tideline.proto.v1.ReplicaState;
import io.tideline.server.cluster.Member;
import java.util.List;

/** What one node says of itself and of its replicas. */
record NodeReport(NodeHealth node, List<ReplicaState> replicas, List<InterruptedRestore> restores) {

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
    NodeHealth.Builder health =
        NodeHealth.newBuilder()
            .setNodeId(node.getNodeId())
            .setGrpcAddress(node.getGrpcAddress())
            .setAlive(true)
            .setSupportedClusterVersion(node.getSupportedClusterVersion())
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
}
