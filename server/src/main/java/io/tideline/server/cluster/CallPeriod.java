package io.tideline.server.cluster;

/** Stretches the periodic calls between one node and all others as the cluster grows. */
public final class CallPeriod {

  private static final int NODES_PER_STEP = 32;

  /** A learner must hear its leader well within an election timeout, which is five heartbeats. */
  private static final int FACTOR_MAX = 3;

  private CallPeriod() {}

  /** How many usual periods, mostly seconds, lie between two such calls. */
  public static int factor(Members members) {
    return factor(members.all().size());
  }

  static int factor(int nodes) {
    return Math.clamp(Math.ceilDiv(nodes, NODES_PER_STEP), 1, FACTOR_MAX);
  }
}
