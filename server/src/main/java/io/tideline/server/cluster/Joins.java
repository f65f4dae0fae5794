package io.tideline.server.cluster;

import io.grpc.StatusException;
import io.tideline.proto.internal.v1.ClusterNode;
import io.tideline.proto.internal.v1.JoinRequest;
import io.tideline.proto.internal.v1.JoinResponse;
import java.util.Optional;

/** Takes nodes into the cluster. */
public interface Joins {

  /**
   * Blocks until the node is in the catalog.
   *
   * @throws StatusException UNAVAILABLE if it may be tried again; any other says why it cannot join
   */
  JoinResponse join(JoinRequest request) throws StatusException, InterruptedException;

  /**
   * Why a node that serves is no member any more, for its operator: it was removed, or its id has
   * run on other data since. Empty if it is one, or if the catalog cannot be read here. May block.
   */
  Optional<String> dismissal(ClusterNode node) throws InterruptedException;

  /** What the operator of a node that was removed is told. */
  static String removed(String nodeId) {
    return "node "
        + nodeId
        + " was removed from the cluster. Delete its data directory; to add it again, start it"
        + " with cluster.join and an empty one";
  }
}
