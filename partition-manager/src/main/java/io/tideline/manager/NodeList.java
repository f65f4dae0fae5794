package io.tideline.manager;

import io.tideline.proto.internal.v1.ClusterNode;
import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.proto.internal.v1.LabelNode;
import io.tideline.proto.internal.v1.NodeDisk;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** How the list of a cluster's nodes changes. It begins with the first join, removal or label. */
final class NodeList {

  private NodeList() {}

  /**
   * The list with a node. One that is there already keeps its place in the catalog's group: it has
   * lost its data and begins anew, and what it has promised there still holds.
   *
   * @param present all nodes, as they count while there is no list
   */
  static ClusterNodes with(ClusterNodes list, List<ClusterNode> present, ClusterNode node) {
    List<ClusterNode> before = all(list, present);
    int last = Math.max(list.getLastIncarnation(), PartitionMembers.FIRST_INCARNATION);
    Optional<ClusterNode> known = find(before, node.getNodeId());
    // One that was leaving may be out of the group already: it returns as another member.
    int incarnation =
        known
            .filter(member -> !member.getLeaving())
            .map(ClusterNode::getIncarnation)
            .orElse(last + 1);
    ClusterNode.Builder added = node.toBuilder().setIncarnation(incarnation);
    if (added.getMediaCount() == 0) {
      // Until it tells: its copies must not leave meanwhile.
      known.ifPresent(same -> added.addAllMedia(same.getMediaList()));
    }
    if (added.getZone().isEmpty() && added.getRack().isEmpty()) {
      // The same; and a start that is refused never tells.
      known.ifPresent(same -> added.setZone(same.getZone()).setRack(same.getRack()));
    }
    return sorted(
        Stream.concat(without(before, node.getNodeId()), Stream.of(added.build())),
        list.toBuilder().setLastIncarnation(Math.max(last, incarnation)).build());
  }

  /** The list with a node that leaves: it is there until the catalog's group does without it. */
  static ClusterNodes leaving(ClusterNodes list, List<ClusterNode> present, String nodeId) {
    return sorted(
        all(list, present).stream()
            .map(
                node ->
                    node.getNodeId().equals(nodeId)
                        ? node.toBuilder().setLeaving(true).build()
                        : node),
        list);
  }

  /** The list with a node that stands elsewhere, or has other disks. */
  static ClusterNodes labelled(ClusterNodes list, List<ClusterNode> present, LabelNode label) {
    return sorted(
        all(list, present).stream()
            .map(
                node ->
                    node.getNodeId().equals(label.getNodeId())
                        ? node.toBuilder()
                            .setZone(label.getZone())
                            .setRack(label.getRack())
                            .clearMedia()
                            .addAllMedia(Media.inOrder(label.getMediaList()))
                            .build()
                        : node),
        list);
  }

  /** The list without a node that has left the catalog's group. */
  static ClusterNodes without(ClusterNodes list, String nodeId) {
    return sorted(without(list.getNodesList(), nodeId), list);
  }

  /** Whether a node may get copies of partitions. */
  static boolean mayHave(ClusterNodes list, String nodeId) {
    if (list.getNodesCount() == 0) {
      return true;
    }
    // The list is in the order of ids.
    int first = 0;
    int last = list.getNodesCount() - 1;
    while (first <= last) {
      int middle = (first + last) >>> 1;
      ClusterNode node = list.getNodes(middle);
      int order = node.getNodeId().compareTo(nodeId);
      if (order == 0) {
        return !node.getLeaving();
      }
      if (order < 0) {
        first = middle + 1;
      } else {
        last = middle - 1;
      }
    }
    return false;
  }

  /** While there is no list, the catalog knows the founders by their disks. */
  static List<String> knownIds(ClusterNodes list) {
    return list.getNodesCount() > 0
        ? list.getNodesList().stream().map(ClusterNode::getNodeId).toList()
        : list.getDisksList().stream().map(NodeDisk::getNodeId).toList();
  }

  static List<ClusterNode> all(ClusterNodes list, List<ClusterNode> present) {
    return list.getNodesCount() > 0 ? list.getNodesList() : present;
  }

  static Optional<ClusterNode> find(List<ClusterNode> nodes, String nodeId) {
    return nodes.stream().filter(node -> node.getNodeId().equals(nodeId)).findFirst();
  }

  private static Stream<ClusterNode> without(List<ClusterNode> nodes, String nodeId) {
    return nodes.stream().filter(node -> !node.getNodeId().equals(nodeId));
  }

  /** A list with these nodes, and else as it was. */
  private static ClusterNodes sorted(Stream<ClusterNode> nodes, ClusterNodes list) {
    return list.toBuilder()
        .clearNodes()
        .addAllNodes(nodes.sorted(Comparator.comparing(ClusterNode::getNodeId)).toList())
        .build();
  }
}
