package io.tideline.client;

import io.tideline.proto.v1.GetHealthResponse;
import io.tideline.proto.v1.HealthState;
import java.util.List;

/**
 * The verdict on a cluster.
 *
 * @param state the worst that the problems allow
 * @param problems those of nodes first, then those of partitions
 * @param nodes all members
 * @param partitionCount counting the catalog
 * @param versions the active cluster version, and which one each node supports
 */
public record ClusterHealth(
    State state,
    List<Problem> problems,
    List<Node> nodes,
    int partitionCount,
    ClusterVersions versions) {

  /** From good to bad. */
  public enum State {
    /** Every node answers, and every partition has a leader and followers that keep up. */
    HEALTHY,
    /** A replica is missing, behind or damaged, or a node has a warning. */
    DEGRADED,
    /** Some partition has no leader. */
    UNAVAILABLE
  }

  /**
   * One thing that is wrong, for people.
   *
   * @param what is wrong
   * @param advice what to do
   */
  public record Problem(String what, String advice) {}

  /**
   * A member of the cluster.
   *
   * @param nodeId its id
   * @param grpcAddress "host:port"
   * @param alive whether it answers
   */
  public record Node(String nodeId, String grpcAddress, boolean alive) {}

  public ClusterHealth {
    problems = List.copyOf(problems);
    nodes = List.copyOf(nodes);
  }

  static ClusterHealth fromWire(GetHealthResponse reply) {
    return new ClusterHealth(
        fromWire(reply.getState()),
        reply.getProblemsList().stream()
            .map(problem -> new Problem(problem.getWhat(), problem.getAdvice()))
            .toList(),
        reply.getNodesList().stream()
            .map(node -> new Node(node.getNodeId(), node.getGrpcAddress(), node.getAlive()))
            .toList(),
        reply.getPartitionCount(),
        new ClusterVersions(
            reply.getClusterVersion(),
            reply.getNodesList().stream()
                .map(
                    n ->
                        ClusterVersions.node(
                            n.getNodeId(), n.getAlive(), n.getSupportedClusterVersion()))
                .toList()));
  }

  private static State fromWire(HealthState state) {
    return switch (state) {
      case HEALTH_STATE_HEALTHY -> State.HEALTHY;
      case HEALTH_STATE_DEGRADED -> State.DEGRADED;
      case HEALTH_STATE_UNAVAILABLE -> State.UNAVAILABLE;
      case HEALTH_STATE_UNSPECIFIED, UNRECOGNIZED -> throw WireStores.tooNew("state of health");
    };
  }
}
