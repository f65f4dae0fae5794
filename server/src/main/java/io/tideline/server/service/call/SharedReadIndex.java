package io.tideline.server.service.call;

import io.tideline.server.replica.Freshness;
import io.tideline.server.replica.Partition;
import org.jspecify.annotations.Nullable;

/**
 * Lets a linearizable read use a read index that was asked for on its behalf, together with other
 * calls. A call does that once, for one partition.
 *
 * <p>On a leader that has applied all its commits, the call may <i>read ahead</i>: it makes its
 * reply first. The reply holds if the read index then finds the leader in the same term, because no
 * other had committed anything by then.
 *
 * <p>Threading: changed by the network's thread, before other threads get the call.
 */
public final class SharedReadIndex {

  private @Nullable Partition missing;
  private long partitionId;

  /** Null until it is known. */
  private @Nullable Freshness known;

  private boolean mayReadAhead;

  /** In which {@link #missing} was read ahead; 0 if it was not. */
  private long term;

  /** Whoever allows it holds the reply back until it {@linkplain #holds holds}. */
  public void allowReadAhead(boolean isAllowed) {
    mayReadAhead = isAllowed;
  }

  /** Whether an attempt takes what a partition has applied for a linearizable view. */
  boolean readsAhead(Partition partition) {
    if (!mayReadAhead || known != null) {
      return false;
    }
    if (missing == null) {
      term = partition.termIfCurrent();
      missing = term == 0 ? null : partition;
    }
    return hasReadAhead() && isMissing(partition);
  }

  public boolean hasReadAhead() {
    return term != 0;
  }

  /** After the read index: whether what was read ahead is linearizable. */
  public boolean holds() {
    return missing != null && missing.leadsIn(term);
  }

  /** Notes that an attempt could not read a partition linearizably. */
  void missed(Partition partition) {
    if (known == null && (!hasReadAhead() || isMissing(partition))) {
      missing = partition;
      term = 0;
    }
  }

  private boolean isMissing(Partition partition) {
    return missing != null && missing.partitionId() == partition.partitionId();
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
    term = 0;
    partitionId = ofPartitionId;
    known = new Freshness.Applied(index);
  }

  /** What a read of a partition has to ask for that wants at most a linearizable view. */
  public Freshness orElse(Partition partition, Freshness wanted) {
    return known != null && partition.partitionId() == partitionId ? known : wanted;
  }
}
