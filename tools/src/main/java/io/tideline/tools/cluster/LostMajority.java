package io.tideline.tools.cluster;

import io.tideline.client.ErrorCode;
import io.tideline.client.ReplicaListing;
import io.tideline.client.TidelineException;
import io.tideline.server.health.Diagnosis;
import io.tideline.server.health.PartitionState;

/** The signs that groups have no majority, for the commands that name the way out. */
public final class LostMajority {

  /** What to do if the majority cannot come back. */
  public static final String ADVICE = Diagnosis.LOST_MAJORITY_ADVICE;

  private LostMajority() {}

  /** How many groups have none, counting the catalog. */
  public static long groups(ReplicaListing replicas) {
    return PartitionView.of(replicas).stream()
        .map(Findings::state)
        .filter(PartitionState::lacksMajority)
        .count();
  }

  /** Whether a node has refused a question about itself because its start waits for one. */
  public static boolean isAwaited(TidelineException refused) {
    return refused.code() == ErrorCode.PARTITION_UNAVAILABLE;
  }
}
