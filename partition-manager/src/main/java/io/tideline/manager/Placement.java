package io.tideline.manager;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToIntFunction;

/**
 * Where the copies of a new store's partitions go.
 *
 * <p>Nodes without labels get them in turn, beginning with another one for each partition, so that
 * copies and leaders spread evenly while all nodes are alike. If nodes have labels, the copies of a
 * partition go to different zones, or else racks, as far as there are any.
 *
 * <p>Threading: confined to one thread.
 */
final class Placement {

  private static final class Candidate {
    final String id;
    final NodePlace place;
    final int before;
    final int index;
    int given;

    /**
     * @param before copies it has of other stores
     * @param index in the order of all nodes
     */
    Candidate(String id, NodePlace place, int before, int index) {
      this.id = id;
      this.place = place;
      this.before = before;
      this.index = index;
    }
  }

  private static final Comparator<Candidate> EMPTIEST =
      Comparator.<Candidate>comparingInt(node -> node.given)
          .thenComparingInt(node -> node.before)
          .thenComparingInt(node -> node.index);

  /** In turn: neighbours stand in different places. */
  private final List<Candidate> nodes = new ArrayList<>();

  /** The same by zone, the emptiest first. */
  private final Map<String, TreeSet<Candidate>> zones = new TreeMap<>();

  /** Those of the most preferred zone; all without a home. */
  private final List<Candidate> leaders;

  private final boolean hasLabels;

  /**
   * @param nodeIds in an order that is the same for all partitions
   * @param labels places by node id; nodes without one are at {@link NodePlace#UNKNOWN}
   * @param copies how many a node has
   */
  Placement(List<String> nodeIds, Map<String, NodePlace> labels, ToIntFunction<String> copies) {
    this.hasLabels = !labels.isEmpty();
    for (String id : inTurn(nodeIds, labels)) {
      NodePlace place = labels.getOrDefault(id, NodePlace.UNKNOWN);
      Candidate node = new Candidate(id, place, copies.applyAsInt(id), nodes.size());
      nodes.add(node);
      zones.computeIfAbsent(place.zone(), zone -> new TreeSet<>(EMPTIEST)).add(node);
    }
    int most = nodes.stream().mapToInt(node -> node.place.preference()).max().orElse(0);
    this.leaders = nodes.stream().filter(node -> node.place.preference() == most).toList();
  }

  /** One node of each place, then the next one of each; in each round zone after zone. */
  private static List<String> inTurn(List<String> nodeIds, Map<String, NodePlace> labels) {
    if (labels.isEmpty()) {
      return nodeIds;
    }
    Map<NodePlace, Integer> ofPlace = new HashMap<>();
    Map<String, Map<String, Integer>> racks = new HashMap<>();
    record Turn(String id, int round, int rack, String zone) {}
    List<Turn> turns = new ArrayList<>();
    for (String id : nodeIds) {
      NodePlace place = labels.getOrDefault(id, NodePlace.UNKNOWN);
      Map<String, Integer> ofZone = racks.computeIfAbsent(place.zone(), zone -> new HashMap<>());
      int rack = ofZone.computeIfAbsent(place.rack(), one -> ofZone.size());
      turns.add(new Turn(id, ofPlace.merge(place, 1, Integer::sum), rack, place.zone()));
    }
    turns.sort(
        Comparator.comparingInt(Turn::round)
            .thenComparingInt(Turn::rack)
            .thenComparing(Turn::zone));
    return turns.stream().map(Turn::id).toList();
  }

  /**
   * @param replicas how many, at most as many as there are nodes
   * @return the node that should lead first; empty if there are no nodes
   */
  List<String> next(int replicas, long partitionId) {
    List<Candidate> chosen = new ArrayList<>(replicas);
    List<NodePlace> taken = new ArrayList<>(replicas);
    for (int i = 0; i < replicas && !nodes.isEmpty(); i++) {
      Candidate node =
          i == 0 || !hasLabels
              ? leaders.get((int) ((partitionId + i) % leaders.size()))
              : apart(chosen, taken);
      TreeSet<Candidate> ofZone = Objects.requireNonNull(zones.get(node.place.zone()));
      ofZone.remove(node);
      node.given++;
      ofZone.add(node);
      chosen.add(node);
      taken.add(node.place);
    }
    return chosen.stream().map(node -> node.id).toList();
  }

  /** The node that is farthest from those chosen; of several, the one with the fewest copies. */
  private Candidate apart(List<Candidate> chosen, List<NodePlace> taken) {
    Candidate best = null;
    long farthest = -1;
    for (TreeSet<Candidate> zone : zones.values()) {
      for (Candidate node : zone) {
        long distance = node.place.apartFrom(taken);
        if (!chosen.contains(node)
            && (distance > farthest
                || (distance == farthest && best != null && EMPTIEST.compare(node, best) < 0))) {
          best = node;
          farthest = distance;
        }
        if (!taken.contains(node.place)) {
          break; // No node of this zone is farther away, and all others have more copies.
        }
      }
    }
    if (best == null) {
      throw new IllegalArgumentException("more copies than nodes");
    }
    return best;
  }
}
