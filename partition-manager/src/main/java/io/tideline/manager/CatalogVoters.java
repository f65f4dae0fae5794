package io.tideline.manager;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Chooses which nodes vote on changes of the catalog: so that the loss of a zone leaves a majority,
 * if there are enough of them, and that nodes which are lost for long need not come back for one.
 */
public final class CatalogVoters {

  /** Five bear the loss of two; with more, each change of the catalog waits for more disks. */
  static final int MAX = 5;

  /** With fewer there is nobody to take over a vote. */
  public static final int NODES_MIN = 3;

  private CatalogVoters() {}

  /**
   * The nodes that should vote. An even number bears no more losses than one less.
   *
   * @param nodes ids of all that have a copy of the catalog
   * @param voting ids of those that vote now, the one that leads first; they stay if others are no
   *     better
   * @param lost ids of those that nobody waits for
   * @param places by id, of nodes that have said where they are
   */
  public static List<String> choose(
      Collection<String> nodes,
      List<String> voting,
      Set<String> lost,
      Map<String, NodePlace> places) {
    List<String> present = voting.stream().filter(nodes::contains).toList();
    if (nodes.size() < NODES_MIN) {
      // The only voter may be leaving.
      return present.isEmpty() ? nodes.stream().limit(1).toList() : present;
    }
    List<String> order = Stream.concat(present.stream(), nodes.stream()).distinct().toList();
    List<String> fit = order.stream().filter(node -> !lost.contains(node)).toList();
    List<String> candidates = fit.size() < NODES_MIN ? order : fit;
    int most = Math.min(MAX, candidates.size() - (candidates.size() + 1) % 2);
    if (present.size() == most
        && candidates.containsAll(present)
        && !places.keySet().containsAll(candidates)) {
      return present; // Those that have not said where they are would pass for a zone of their own.
    }
    List<String> chosen = bearing(candidates, most, places);
    boolean isAsGood =
        present.size() == chosen.size()
            && candidates.containsAll(present)
            && spread(present, places) >= spread(chosen, places);
    return isAsGood ? present : chosen;
  }

  /** As many as may be of whom the loss of a zone leaves a majority, or else that of a rack. */
  private static List<String> bearing(
      List<String> candidates, int most, Map<String, NodePlace> places) {
    List<Function<NodePlace, Object>> levels = List.of(NodePlace::zone, place -> place);
    for (Function<NodePlace, Object> level : levels) {
      for (int count = most; count >= NODES_MIN; count -= 2) {
        List<String> chosen = farthest(candidates, count, places);
        Map<Object, Integer> together = new HashMap<>();
        chosen.forEach(node -> together.merge(level.apply(place(node, places)), 1, Integer::sum));
        if (together.values().stream().allMatch(votes -> 2 * votes < chosen.size())) {
          return chosen;
        }
      }
    }
    return farthest(candidates, most, places);
  }

  private static List<String> farthest(
      List<String> candidates, int count, Map<String, NodePlace> places) {
    List<String> left = new ArrayList<>(candidates);
    List<String> chosen = new ArrayList<>();
    List<NodePlace> taken = new ArrayList<>();
    while (chosen.size() < count) {
      String best = left.getFirst();
      for (String node : left) {
        if (place(node, places).apartFrom(taken) > place(best, places).apartFrom(taken)) {
          best = node;
        }
      }
      left.remove(best);
      chosen.add(best);
      taken.add(place(best, places));
    }
    return chosen;
  }

  private static long spread(List<String> nodes, Map<String, NodePlace> places) {
    return NodePlace.spread(nodes.stream().map(node -> place(node, places)).toList());
  }

  private static NodePlace place(String node, Map<String, NodePlace> places) {
    return places.getOrDefault(node, NodePlace.UNKNOWN);
  }
}
