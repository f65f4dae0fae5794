package io.tideline.server.service.call;

import io.tideline.server.replica.Freshness;
import io.tideline.server.replica.Partition;
import org.jspecify.annotations.Nullable;

/**
 * Lets a linearizable read use a read index that was asked for on its behalf, together with other
 * calls. A call does that once, and only if it is about one partition.
 *
 * <p>Threading: changed by the network's thread, before other threads get the call.
 */
public final class SharedReadIndex {

  private @Nullable Partition missing;
  private long partitionId;

  /** Null until it is known. */
  private @Nullable Freshness known;

  /** Notes that an attempt could not read a partition linearizably. */
  void missed(Partition partition) {
    if (known == null) {
      missing = partition;
    }
  }

  /** The partition whose read index would let the call go on; null if there is none. */
  public @Nullable Partition missing() {
    return missing;
  }

  /**
   * Gives it what was missing.
   *
   * @param index what a linearizable read has seen that began after the call had arrived
   */
  public void set(long ofPartitionId, long index) {
    missing = null;
    partitionId = ofPartitionId;
    known = new Freshness.Applied(index);
  }

  /** What a read of a partition has to ask for that wants at most a linearizable view. */
  public Freshness orElse(Partition partition, Freshness wanted) {
    return known != null && partition.partitionId() == partitionId ? known : wanted;
  }
}
