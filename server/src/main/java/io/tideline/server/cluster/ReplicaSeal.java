package io.tideline.server.cluster;

import io.tideline.server.command.format.SealRecord;
import io.tideline.server.replica.PartitionReplica;
import io.tideline.server.replica.ReplicaFitness;

/**
 * How far a replica is with a merge.
 *
 * @param mergeId the merge for which it is sealed; 0 if it is not
 * @param unfit why it should not be merged, for people; empty text if it may
 * @param disk names the disk that it is on, among those of its node
 * @param bytes size of its files, as the merge will count them after a flush
 * @param roomBytes what can still be copied to that disk; may be negative
 */
public record ReplicaSeal(long mergeId, String unfit, String disk, long bytes, long roomBytes) {

  public static ReplicaSeal of(PartitionReplica replica) {
    SealRecord seal = replica.seal();
    return new ReplicaSeal(
        seal.isInForce() ? seal.mergeId() : 0,
        ReplicaFitness.unfitToMerge(replica),
        String.valueOf(replica.directory().getParent()),
        replica.fileBytes() + replica.status().stats().memtableBytes(),
        replica.roomBytes());
  }

  /** Whether its files and those of a neighbour on the same node are, or can be, on one disk. */
  public boolean canBeWith(ReplicaSeal neighbour) {
    return disk.equals(neighbour.disk)
        || neighbour.bytes <= roomBytes
        || bytes <= neighbour.roomBytes;
  }
}
