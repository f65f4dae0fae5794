package io.tideline.manager;

import io.tideline.proto.internal.v1.ClusterNode;
import io.tideline.proto.internal.v1.ClusterNodes;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

/**
 * Where a node stands. Nodes of one zone may fail together, and so may those of one rack of it.
 *
 * @param zone empty if nobody said; all such nodes count as one zone
 * @param rack unique in its zone; empty likewise
 * @param preference how much the cluster's {@link Home} prefers its zone; 0 without a home
 */
public record NodePlace(String zone, String rack, int preference) {

  /** Of a node without labels. */
  public static final NodePlace UNKNOWN = new NodePlace("", "");

  /** What it is worth that two copies are in different zones. */
  private static final long ZONES_APART = 100_000_000;

  /** What a step of preference is worth: less than a zone, and more than all racks. */
  private static final long PREFERRED = 10_000;

  /** So much less that no number of racks makes up for a zone: a partition has few copies. */
  private static final long RACKS_APART = 100;

  private static final long NODES_APART = 1;

  public NodePlace {
    // There are few of them, and they are compared all the time.
    zone = zone.intern();
    rack = rack.intern();
  }

  public NodePlace(String zone, String rack) {
    this(zone, rack, 0);
  }

  static NodePlace of(ClusterNode node) {
    return new NodePlace(node.getZone(), node.getRack());
  }

  /** Without the cluster's preference. */
  public NodePlace labels() {
    return new NodePlace(zone, rack);
  }

  /** Places by node id, of the nodes that have labels. */
  public static Map<String, NodePlace> of(ClusterNodes nodes) {
    Home home = Home.of(nodes);
    Map<String, NodePlace> places = new HashMap<>();
    for (ClusterNode node : nodes.getNodesList()) {
      NodePlace place =
          new NodePlace(node.getZone(), node.getRack(), home.preference(node.getZone()));
      if (!place.equals(UNKNOWN)) {
        places.put(node.getNodeId(), place);
      }
    }
    return places;
  }

  /** What it is worth that there is a copy here and one on another node there. */
  public long apartFrom(NodePlace other) {
    if (!zone.equals(other.zone)) {
      return ZONES_APART;
    }
    return rack.equals(other.rack) ? NODES_APART : RACKS_APART;
  }

  /** What a copy here adds to the {@link #spread} of others, which are on other nodes. */
  public long apartFrom(Collection<NodePlace> others) {
    long sum = PREFERRED * preference;
    for (NodePlace other : others) {
      sum += apartFrom(other);
    }
    return sum;
  }

  /**
   * How well copies are spread: the sum over all pairs. It is largest if zones, and then racks, are
   * used evenly, also if there are fewer of them than copies. Of two layouts with the zones used
   * alike, it is larger for the one with more copies at home.
   */
  public static long spread(Collection<NodePlace> copies) {
    long twice = 0;
    for (NodePlace copy : copies) {
      twice +=
          copy.apartFrom(copies) - NODES_APART + PREFERRED * copy.preference; // Without itself.
    }
    return twice / 2;
  }
}
