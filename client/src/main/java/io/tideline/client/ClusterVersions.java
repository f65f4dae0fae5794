package io.tideline.client;

import io.tideline.proto.v1.ListNodesResponse;
import io.tideline.proto.v1.NodeDescriptor;
import java.util.List;

/**
 * How far a rolling upgrade is.
 *
 * @param active the cluster version that says which features and formats may be used, such as "0.8"
 * @param nodes all nodes of the cluster
 */
public record ClusterVersions(String active, List<Node> nodes) {

  /**
   * A node of the cluster.
   *
   * @param nodeId its id
   * @param supported the newest cluster version that its program supports; empty if it does not
   *     answer
   */
  public record Node(String nodeId, String supported) {}

  public ClusterVersions {
    nodes = List.copyOf(nodes);
  }

  /**
   * Whether all nodes answer and are upgraded, so that {@link AdminClient#finalizeUpgrade} is due.
   */
  public boolean isFinalizeDue() {
    return nodes.stream().allMatch(this::isAhead)
        && nodes.stream().map(Node::supported).distinct().count() <= 1;
  }

  /** Whether some node supports a newer version than the active one. */
  public boolean isUpgrading() {
    return nodes.stream().anyMatch(this::isAhead);
  }

  private boolean isAhead(Node node) {
    return !node.supported().isEmpty() && !node.supported().equals(active);
  }

  static ClusterVersions fromWire(ListNodesResponse reply) {
    return new ClusterVersions(
        reply.getClusterVersion(),
        reply.getNodesList().stream().map(ClusterVersions::fromWire).toList());
  }

  private static Node fromWire(NodeDescriptor node) {
    return node(node.getNodeId(), node.getAlive(), node.getSupportedClusterVersion());
  }

  /** A member of 0.2.0 names no version, but an operator must see that it blocks an upgrade. */
  static Node node(String nodeId, boolean isAlive, String supported) {
    return new Node(nodeId, isAlive && supported.isEmpty() ? "0.2" : supported);
  }
}
