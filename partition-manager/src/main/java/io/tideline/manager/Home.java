package io.tideline.manager;

import io.tideline.proto.internal.v1.ClusterNodes;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The zones in which a cluster keeps its leaders and spare replicas.
 *
 * @param zones the preferred one first; empty if the cluster has no home
 */
public record Home(List<String> zones) {

  public static final int ZONES_MAX = 8;

  public Home {
    zones = List.copyOf(zones);
  }

  public static Home of(ClusterNodes nodes) {
    return new Home(nodes.getHomeList());
  }

  public boolean isSet() {
    return !zones.isEmpty();
  }

  /** Highest for the first zone, and 0 for one that is not listed. */
  int preference(String zone) {
    int index = zones.indexOf(zone);
    return index < 0 ? 0 : ZONES_MAX - index;
  }

  /** Why the nodes cannot have this home; empty if they can. */
  String problem(ClusterNodes nodes) {
    if (zones.size() > ZONES_MAX) {
      return "has %d zones, and at most %d are allowed".formatted(zones.size(), ZONES_MAX);
    }
    Set<String> known = zonesOf(nodes);
    for (String zone : zones) {
      if (!known.contains(zone)) {
        return "names '%s', but the nodes are in the zones %s; set node.zone on them first"
            .formatted(zone, known);
      }
      if (zones.indexOf(zone) != zones.lastIndexOf(zone)) {
        return "names '%s' twice".formatted(zone);
      }
    }
    return "";
  }

  /** The lost zones come after all others, also after those that were not listed. */
  Home afterLossOf(List<String> lost, ClusterNodes nodes) {
    if (!isSet() || lost.isEmpty()) {
      return this;
    }
    Stream<String> left =
        Stream.concat(zones.stream(), zonesOf(nodes).stream()).filter(zone -> !lost.contains(zone));
    return new Home(Stream.concat(left, lost.stream()).distinct().limit(ZONES_MAX).toList());
  }

  /** Those that some node has named, in order. */
  public static SortedSet<String> zonesOf(ClusterNodes nodes) {
    SortedSet<String> named = new TreeSet<>();
    nodes.getNodesList().forEach(node -> named.add(node.getZone()));
    named.remove("");
    return named;
  }
}
