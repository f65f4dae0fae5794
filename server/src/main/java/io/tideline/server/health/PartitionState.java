package io.tideline.server.health;

import io.tideline.proto.v1.PartitionDescriptor;
import io.tideline.proto.v1.ReplicaDescriptor;
import io.tideline.proto.v1.ReplicaState;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A partition, and what its replicas say.
 *
 * @param replicas those whose nodes have answered
 */
public record PartitionState(PartitionDescriptor partition, List<ReplicaState> replicas) {

  private static final Set<String> VOTING_ROLES =
      Set.of("LEADER", "FOLLOWER", "CANDIDATE", "CATCHING_UP");

  /** What a replica with a vote can add to a majority now. */
  enum Readiness {
    READY,
    /** It votes, but acknowledges writes only once it has caught up or was repaired. */
    BEHIND,
    ABSENT
  }

  /** The replica that says that it leads; of two, the one of the newer term. */
  public Optional<ReplicaState> leader() {
    return replicas.stream()
        .filter(replica -> replica.getRole().equals("LEADER"))
        .reduce((a, b) -> a.getTerm() >= b.getTerm() ? a : b);
  }

  /** Whether nobody leads, and too few replicas with a vote answer to elect anybody. */
  public boolean lacksMajority() {
    long answering =
        replicas.stream()
            .filter(copy -> !copy.getRole().equals("LEARNER") && !copy.getRole().equals("FAILED"))
            .count();
    return leader().isEmpty() && 2 * answering <= voters();
  }

  long voters() {
    return voterIds().size();
  }

  List<String> voterIds() {
    return partition.getReplicasList().stream()
        .filter(copy -> !copy.getLearner())
        .map(ReplicaDescriptor::getNodeId)
        .toList();
  }

  /**
   * @param lagMax log entries that a follower may be behind
   */
  Readiness readiness(String nodeId, long lagMax) {
    ReplicaState replica =
        replicas.stream().filter(told -> told.getNodeId().equals(nodeId)).findAny().orElse(null);
    Optional<ReplicaState> leader = leader();
    if (replica == null
        || !VOTING_ROLES.contains(replica.getRole())
        || (leader.isPresent() && !replica.getKnowsLeader())) {
      return Readiness.ABSENT;
    }
    long lag = leader.map(led -> led.getAppliedIndex() - replica.getAppliedIndex()).orElse(0L);
    return replica.getRole().equals("CATCHING_UP")
            || replica.getDamagedTableCount() > 0
            || lag > lagMax
        ? Readiness.BEHIND
        : Readiness.READY;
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
