package io.tideline.server.cluster;

import io.grpc.StatusException;
import io.tideline.proto.internal.v1.JoinRequest;
import io.tideline.proto.internal.v1.JoinResponse;

/** Takes nodes into the cluster. */
@FunctionalInterface
public interface Joins {

  /**
   * Blocks until the node is in the catalog; or answers the question of one that is.
   *
   * @throws StatusException UNAVAILABLE if it may be tried again; any other says why it cannot join
   */
  JoinResponse join(JoinRequest request) throws StatusException, InterruptedException;

  /** What the operator of a node that was removed is told. */
  static String removed(String nodeId) {
    return "node "
        + nodeId
        + " was removed from the cluster. If nobody removed it, the others have begun the cluster anew:"
        + " keep its files, they may be the only copies. Else delete its data directory; to add it"
        + " again, start it with cluster.join and an empty one";
  }
}
