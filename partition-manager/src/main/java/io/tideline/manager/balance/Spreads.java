package io.tideline.manager.balance;

import io.tideline.manager.NodePlace;
import io.tideline.manager.Storage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * How well the copies of a partition can be spread over zones and racks.
 *
 * <p>Threading: confined to the balancer's.
 */
final class Spreads {

  /** Of the disks of a zone that gets a copy of everything, so much may be used. */
  private static final double USED_MAX = 0.8;

  /** What the best spread depends on, beside the nodes. */
  private record Copies(int count, Storage storage) {}

  private final Map<Copies, Long> best = new HashMap<>();

  /** Other nodes may have copies now, or nodes stand elsewhere. */
  void forget() {
    best.clear();
  }

  /** Whether other nodes would keep the copies of a partition farther apart. */
  boolean isLacking(PartitionState partition, Collection<NodeState> nodes) {
    Copies copies = new Copies(partition.nodes.size(), partition.storage);
    return NodePlace.spread(places(partition.nodes, null))
        < best.computeIfAbsent(copies, same -> best(same, nodes));
  }

  private static long best(Copies copies, Collection<NodeState> nodes) {
    if (arePartlyKnown(nodes)) {
      return 0;
    }
    // With a home, the copy in another zone is what outlives its loss, however little room is
    // there.
    boolean hasHome = nodes.stream().anyMatch(node -> node.place.preference() > 0);
    Set<String> small = hasHome ? Set.of() : tooSmall(copies.count(), nodes);
    Map<NodePlace, Integer> free = new HashMap<>();
    for (NodeState node : nodes) {
      if (node.isUsable() && node.has(copies.storage()) && !small.contains(node.place.zone())) {
        free.merge(node.place, 1, Integer::sum);
      }
    }
    List<NodePlace> taken = new ArrayList<>();
    while (taken.size() < copies.count() && !free.isEmpty()) {
      NodePlace farthest = null;
      for (NodePlace place : free.keySet()) {
        if (farthest == null || place.apartFrom(taken) > farthest.apartFrom(taken)) {
          farthest = place;
        }
      }
      taken.add(farthest);
      free.merge(farthest, -1, (a, b) -> a + b == 0 ? null : a + b);
    }
    return NodePlace.spread(taken);
  }

  /**
   * Whether some nodes have said where they are and others have not: they are just being told, one
   * after the other, and copies would follow each.
   */
  static boolean arePartlyKnown(Collection<NodeState> nodes) {
    long unknown = nodes.stream().filter(node -> node.place.equals(NodePlace.UNKNOWN)).count();
    return unknown > 0 && unknown < nodes.size();
  }

  /**
   * Zones without room for one copy of each partition. A lone node in a zone of its own would get
   * one until it is full.
   */
  private static Set<String> tooSmall(int copies, Collection<NodeState> nodes) {
    long bytes = 0;
    Map<String, Long> disks = new HashMap<>();
    for (NodeState node : nodes) {
      bytes += node.size;
      // One that has not told has room.
      long disk = node.disks.bytes() == 0 ? Long.MAX_VALUE / 2 : node.disks.bytes();
      disks.merge(node.place.zone(), disk, (a, b) -> Math.min(Long.MAX_VALUE / 2, a + b));
    }
    double ofEach = (double) bytes / copies;
    return disks.entrySet().stream()
        .filter(zone -> USED_MAX * zone.getValue() < ofEach)
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }

  /** Where copies are, without one of them. */
  static List<NodePlace> places(Collection<NodeState> of, @Nullable NodeState without) {
    List<NodePlace> places = new ArrayList<>(of.size());
    for (NodeState node : of) {
      if (node != without) {
        places.add(node.place);
      }
    }
    return places;
  }

  /**
   * Whether one copy of a partition can go to some node of a zone, and all be as far apart as
   * before: there must not be more others in that zone than in the one it leaves.
   */
  static boolean mayBeKept(PartitionState partition, NodeState from, String zone) {
    String present = from.place.zone();
    if (present.equals(zone)) {
      return true;
    }
    int more = 0;
    for (NodeState other : partition.nodes) {
      if (other != from) {
        more += other.place.zone().equals(zone) ? 1 : 0;
        more -= other.place.zone().equals(present) ? 1 : 0;
      }
    }
    return more <= 0;
  }

  /** Whether the copies of a partition are as far apart as before if one goes. */
  static boolean areKept(PartitionState partition, NodeState from, NodeState to) {
    if (from.place.equals(to.place)) {
      return true;
    }
    List<NodePlace> others = places(partition.nodes, from);
    long gain = to.place.apartFrom(others) - from.place.apartFrom(others);
    return gain >= 0;
  }
}
