package io.tideline.server.cluster;

import io.grpc.StatusException;
import io.tideline.proto.internal.v1.ClusterNode;
import io.tideline.proto.internal.v1.JoinRequest;
import io.tideline.proto.internal.v1.JoinResponse;

/** Takes nodes into the cluster. */
@FunctionalInterface
public interface Joins {

  /** What a node answers while its catalog has no majority. */
  String NO_LEADER = "the catalog has no leader yet";

  /** The way out for a cluster whose majority does not come back, for people. */
  String IF_MOST_DISKS_ARE_LOST =
      "If most disks are lost for good, run `tideline cluster unsafe-recover` on a node that has"
          + " its data";

  /**
   * Blocks until the node is in the catalog; or answers the question of one that is.
   *
   * @throws StatusException UNAVAILABLE if it may be tried again; any other says why it cannot join
   */
  JoinResponse join(JoinRequest request) throws StatusException, InterruptedException;

  /**
   * Whether the listed node has joined under an id after the node with this incarnation and data
   * was removed.
   */
  static boolean hasSucceeded(ClusterNode listed, int incarnation, String dataId) {
    return listed.getIncarnation() > incarnation
        && !listed.getDataId().isEmpty()
        && !listed.getDataId().equals(dataId);
  }

  /** What the operator of a node that was removed is told. */
  static String removed(String nodeId) {
    return "node "
        + nodeId
        + " was removed from the cluster. If nobody removed it, the others have begun the cluster anew:"
        + " keep its files, they may be the only copies. Else delete its data directory; to add it"
        + " again, start it with cluster.join and an empty one";
  }
}
