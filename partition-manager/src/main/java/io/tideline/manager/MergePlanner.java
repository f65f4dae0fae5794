package io.tideline.manager;

import io.tideline.proto.internal.v1.BeginMove;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;

/** Brings the copies of two neighbours to the same nodes, so that they can be merged. */
public final class MergePlanner {

  private MergePlanner() {}

  /** Whether the copies of both are on the same nodes, and stay there. */
  public static boolean isAligned(PartitionDescriptor left, PartitionDescriptor right) {
    return left.members().move() == null
        && right.members().move() == null
        && missing(left, right).isEmpty()
        && missing(right, left).isEmpty();
  }

  /**
   * The next move towards that. Copies go one at a time, so this is to be asked again when a move
   * is over.
   *
   * @param moving whose copies go, where they can
   * @param usable ids of the nodes that may have copies and answer
   * @param hasRoom whether a copy of a partition fits on a node, by the node's id
   * @param places by node id, of the nodes that have labels
   * @return empty while a move is under way, or if none can be made
   */
  public static Optional<BeginMove> nextMove(
      PartitionDescriptor moving,
      PartitionDescriptor staying,
      Collection<String> usable,
      BiPredicate<PartitionDescriptor, String> hasRoom,
      Map<String, NodePlace> places) {
    if (moving.members().move() != null || staying.members().move() != null) {
      return Optional.empty();
    }
    return move(moving, staying, usable, hasRoom, places)
        .or(() -> move(staying, moving, usable, hasRoom, places));
  }

  /**
   * The move that leaves the copies spread best. None that spreads them worse than those of both
   * partitions are: while all nodes are usable and have room, there is always another one.
   */
  private static Optional<BeginMove> move(
      PartitionDescriptor moving,
      PartitionDescriptor staying,
      Collection<String> usable,
      BiPredicate<PartitionDescriptor, String> hasRoom,
      Map<String, NodePlace> places) {
    BeginMove best = null;
    long toBeat =
        Math.min(spread(moving.replicas(), places), spread(staying.replicas(), places)) - 1;
    for (String to : missing(moving, staying)) {
      // A node that has yet to delete an old copy gets no new one.
      if (!usable.contains(to) || moving.members().mayBeOn(to) || !hasRoom.test(moving, to)) {
        continue;
      }
      for (String from : missing(staying, moving)) {
        long spread =
            spread(
                moving.replicas().stream().map(node -> node.equals(from) ? to : node).toList(),
                places);
        if (spread > toBeat) {
          toBeat = spread;
          best =
              BeginMove.newBuilder()
                  .setPartitionId(moving.partitionId())
                  .setFrom(from)
                  .setTo(to)
                  .build();
        }
      }
    }
    return Optional.ofNullable(best);
  }

  private static long spread(List<String> nodes, Map<String, NodePlace> places) {
    return NodePlace.spread(
        nodes.stream().map(node -> places.getOrDefault(node, NodePlace.UNKNOWN)).toList());
  }

  /** Nodes with a copy of the other partition and none of this one. */
  private static List<String> missing(PartitionDescriptor of, PartitionDescriptor other) {
    return other.replicas().stream().filter(node -> !of.isOn(node)).toList();
  }
}
