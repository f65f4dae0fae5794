package io.tideline.server.cluster;

import io.tideline.manager.Home;
import io.tideline.manager.NodePlace;
import io.tideline.proto.internal.v1.ClusterNodes;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * Where the nodes of a cluster with a home stand. Without a home all are near and alike. Immutable.
 */
public final class Zones {

  static final Zones NONE = new Zones(Map.of(), "");

  private final Map<String, NodePlace> places;
  private final String ownZone;

  private Zones(Map<String, NodePlace> places, String self) {
    this.places = places;
    this.ownZone = place(self).zone();
  }

  static Zones of(ClusterNodes nodes, String self) {
    return Home.of(nodes).isSet() ? new Zones(NodePlace.of(nodes), self) : NONE;
  }

  public boolean hasHome() {
    return !places.isEmpty();
  }

  /** The higher, the sooner a node leads. */
  public int preference(String nodeId) {
    return place(nodeId).preference();
  }

  /** Whether a node is in another zone than this one. */
  public boolean isFar(Member node) {
    return !place(node.nodeId()).zone().equals(ownZone);
  }

  /** Ids of nodes, the preferred ones first and otherwise in their order. */
  public List<String> homeFirst(List<String> nodeIds) {
    return hasHome()
        ? nodeIds.stream().sorted(Comparator.comparingInt(id -> -preference(id))).toList()
        : nodeIds;
  }

  /** Those of some nodes that no other of them is preferred to. */
  public List<String> atHome(List<String> nodeIds) {
    int most = nodeIds.stream().mapToInt(this::preference).max().orElse(0);
    return nodeIds.stream().filter(id -> preference(id) == most).toList();
  }

  private NodePlace place(String nodeId) {
    return places.getOrDefault(nodeId, NodePlace.UNKNOWN);
  }
}
