package io.tideline.server.replica;

import io.tideline.manager.ClusterVersion;

/**
 * Says why a replica should not lead, be merged or be moved now. Each answer is a phrase for
 * people, and empty if nothing is in the way.
 */
public final class ReplicaFitness {

  private ReplicaFitness() {}

  /** Why the replica should not be made the leader. */
  public static String unfitToLead(PartitionReplica replica) {
    if (replica.isBelowFloor()) {
      return "takes no writes below cluster version " + ClusterVersion.FLOOR;
    }
    PartitionStatus status = replica.status();
    return status.role() == PartitionStatus.Role.FOLLOWER
        ? unfit(replica, status)
        : "is " + status.role();
  }

  /** Why the replica should not be merged with its neighbour. */
  public static String unfitToMerge(PartitionReplica replica) {
    PartitionStatus status = replica.status();
    return status.role() == PartitionStatus.Role.LEADER
            || status.role() == PartitionStatus.Role.FOLLOWER
        ? unfit(replica, status)
        : "is " + status.role();
  }

  /** Why the replica's files should stay on their disk for now. */
  public static String unfitToMove(PartitionReplica replica) {
    return replica.isSplit() || replica.seal().isInForce()
        ? "is being split or merged"
        : incomplete(replica);
  }

  /** Why other copies are still needed. */
  public static String incomplete(PartitionReplica replica) {
    PartitionStatus status = replica.status();
    return status.role() == PartitionStatus.Role.LEADER
            || status.role() == PartitionStatus.Role.FOLLOWER
        ? incomplete(replica, status)
        : "is " + status.role();
  }

  private static String incomplete(PartitionReplica replica, PartitionStatus status) {
    if (!status.damage().isEmpty()) {
      return "has damage: " + status.damage().getFirst();
    }
    return replica.behindMillis() >= PartitionReplica.BEHIND_MILLIS ? "is still catching up" : "";
  }

  private static String unfit(PartitionReplica replica, PartitionStatus status) {
    String incomplete = incomplete(replica, status);
    return incomplete.isEmpty()
        ? replica.lacksRoom().map(why -> "takes no writes: " + why.detail()).orElse("")
        : incomplete;
  }
}
