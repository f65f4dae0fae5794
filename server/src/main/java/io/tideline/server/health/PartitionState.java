package io.tideline.server.health;

import io.tideline.proto.v1.PartitionDescriptor;
import io.tideline.proto.v1.ReplicaDescriptor;
import io.tideline.proto.v1.ReplicaState;
import java.util.List;
import java.util.Optional;

/**
 * A partition, and what its replicas say.
 *
 * @param replicas those whose nodes have answered
 */
public record PartitionState(PartitionDescriptor partition, List<ReplicaState> replicas) {

  /** The replica that says that it leads; of two, the one of the newer term. */
  public Optional<ReplicaState> leader() {
    return replicas.stream()
        .filter(replica -> replica.getRole().equals("LEADER"))
        .reduce((a, b) -> a.getTerm() >= b.getTerm() ? a : b);
  }

  /** Whether nobody leads, and too few replicas with a vote answer to elect anybody. */
  public boolean lacksMajority() {
    long answering = replicas.stream().filter(copy -> !copy.getRole().equals("LEARNER")).count();
    return leader().isEmpty() && 2 * answering <= voters();
  }

  long voters() {
    return partition.getReplicasList().stream().filter(copy -> !copy.getLearner()).count();
  }

  /** The nodes that have a replica and did not tell of it. */
  List<String> silent() {
    return partition.getReplicasList().stream()
        .map(ReplicaDescriptor::getNodeId)
        .filter(node -> replicas.stream().noneMatch(told -> told.getNodeId().equals(node)))
        .toList();
  }

  /** Whether a node is getting a copy beside those that the partition has. */
  boolean isArriving(String nodeId) {
    return partition.getReplicasList().stream()
        .anyMatch(copy -> copy.getNodeId().equals(nodeId) && copy.getLearner());
  }

  String name() {
    return partition.getPartitionId() == 0
        ? "the catalog"
        : "partition " + partition.getPartitionId() + " of " + partition.getStore();
  }
}
