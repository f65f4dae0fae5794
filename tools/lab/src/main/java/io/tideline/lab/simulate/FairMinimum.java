package io.tideline.lab.simulate;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The fewest bytes that anybody would have to move, to judge what was moved by. Lower bounds: no
 * plan needs less.
 */
final class FairMinimum {

  /** Nodes need not have the same: so much of the mean more or less is even. */
  private static final double EVEN_SIZE = 0.05;

  /** The same for load. */
  private static final double EVEN_LOAD = 0.10;

  /** Rounds in which leaders go where there is less load; after a few, nothing changes. */
  private static final int LEADER_ROUNDS = 20;

  /**
   * @param load what it costs its node
   */
  private record Copy(long bytes, double load) {}

  /**
   * The fewest bytes to move, by two aims.
   *
   * @param excess until no node has too many. That may leave a new node empty
   * @param bothWays until no node has too few, either
   */
  record Uneven(double excess, double bothWays) {

    static final Uneven NOTHING = new Uneven(0, 0);

    Uneven and(Uneven other) {
      return new Uneven(excess + other.excess, bothWays + other.bothWays);
    }
  }

  private FairMinimum() {}

  /** What is uneven about the bytes of nodes. */
  static Uneven bySize(List<Node> nodes, Collection<Partition> partitions) {
    double[] bytes = new double[last(nodes) + 1];
    for (Partition partition : partitions) {
      for (Node node : partition.nodes) {
        bytes[node.index] += partition.bytes;
      }
    }
    double share = Arrays.stream(bytes).sum() / nodes.size();
    double tooMany = 0;
    double tooFew = 0;
    for (Node node : nodes) {
      tooMany += Math.max(0, bytes[node.index] - (1 + EVEN_SIZE) * share);
      tooFew += Math.max(0, (1 - EVEN_SIZE) * share - bytes[node.index]);
    }
    return new Uneven(tooMany, Math.max(tooMany, tooFew));
  }

  private static int last(List<Node> nodes) {
    return nodes.stream().mapToInt(node -> node.index).max().orElse(0);
  }

  /**
   * First leaders go where there is less load, for nothing. What a node then has too much of must
   * leave it with copies, be they led there or not: those with the most load for their bytes, the
   * last one in part.
   */
  static double byLoad(List<Node> nodes, List<Partition> partitions) {
    double[] loads = new double[last(nodes) + 1];
    int[] leaders = new int[partitions.size()];
    for (int i = 0; i < leaders.length; i++) {
      Partition partition = partitions.get(i);
      leaders[i] = partition.nodes.getFirst().index;
      for (Node node : partition.nodes) {
        loads[node.index] += node.index == leaders[i] ? partition.leading() : partition.following();
      }
    }
    double most = (1 + EVEN_LOAD) * Arrays.stream(loads).sum() / nodes.size();
    boolean isMoving = true;
    for (int round = 0; round < LEADER_ROUNDS && isMoving; round++) {
      if (Arrays.stream(loads).allMatch(load -> load <= most)) {
        return 0;
      }
      isMoving = moveLeaders(partitions, leaders, loads);
    }
    Map<Node, List<Copy>> overloaded = new TreeMap<>(Comparator.comparingInt(node -> node.index));
    for (int i = 0; i < leaders.length; i++) {
      Partition partition = partitions.get(i);
      for (Node node : partition.nodes) {
        double load = node.index == leaders[i] ? partition.leading() : partition.following();
        if (loads[node.index] > most && load > 0) {
          overloaded
              .computeIfAbsent(node, one -> new ArrayList<>())
              .add(new Copy(partition.bytes, load));
        }
      }
    }
    double bytes = 0;
    for (Map.Entry<Node, List<Copy>> node : overloaded.entrySet()) {
      bytes += cheapest(node.getValue(), loads[node.getKey().index] - most);
    }
    return bytes;
  }

  /**
   * Has each partition led by the coolest of its nodes, if that helps; returns whether one did.
   *
   * @param leaders of each partition, the index of a node
   * @param loads by the index of a node
   */
  private static boolean moveLeaders(List<Partition> partitions, int[] leaders, double[] loads) {
    boolean hasMoved = false;
    for (int i = 0; i < leaders.length; i++) {
      Partition partition = partitions.get(i);
      double more = partition.leading() - partition.following();
      int coolest = leaders[i];
      for (Node node : partition.nodes) {
        coolest = loads[node.index] < loads[coolest] ? node.index : coolest;
      }
      if (loads[coolest] + more < loads[leaders[i]]) {
        loads[leaders[i]] -= more;
        loads[coolest] += more;
        leaders[i] = coolest;
        hasMoved = true;
      }
    }
    return hasMoved;
  }

  /** Bytes of the copies that carry so much load, the last one in part. */
  private static double cheapest(List<Copy> copies, double load) {
    copies.sort(Comparator.comparingDouble(copy -> copy.bytes() / copy.load()));
    double bytes = 0;
    double left = load;
    for (Copy copy : copies) {
      bytes += copy.bytes() * Math.clamp(left / copy.load(), 0.0, 1.0);
      left -= copy.load();
    }
    return bytes;
  }
}
