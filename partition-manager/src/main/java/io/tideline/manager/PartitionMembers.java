package io.tideline.manager;

import io.tideline.proto.internal.v1.Incarnation;
import io.tideline.proto.internal.v1.MoveStage;
import io.tideline.proto.internal.v1.PartitionRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * On which nodes the copies of a partition are, and how that is being changed. Immutable.
 *
 * @param nodes ids of the nodes that serve a copy, the one that should lead first; empty for every
 *     node of the cluster
 * @param incarnations by node, where it is not the first: a copy that comes to a node by a move, or
 *     to a new disk, is another member of the replication group than one that the node had before
 * @param version rises with every change, from 1
 * @param move null unless a copy is being moved
 * @param left nodes whose copy was moved away and may not be deleted yet
 * @param renewing nodes that have lost their disk, and whose new member is not known to vote yet:
 *     the group may still count an earlier incarnation
 */
public record PartitionMembers(
    List<String> nodes,
    SortedMap<String, Integer> incarnations,
    long version,
    @Nullable ReplicaMove move,
    List<String> left,
    List<String> renewing) {

  /** Of a copy that has been on its node since the partition began. */
  public static final int FIRST_INCARNATION = 1;

  private static final SortedMap<String, Integer> NEVER_MOVED =
      Collections.unmodifiableSortedMap(new TreeMap<>());

  public PartitionMembers {
    nodes = List.copyOf(nodes);
    // Nearly all are empty, and there may be a million of them.
    incarnations = incarnations.isEmpty() ? NEVER_MOVED : new TreeMap<>(incarnations);
    left = List.copyOf(left);
    renewing = List.copyOf(renewing);
    if (version < 1) {
      throw new IllegalArgumentException("membership versions start at 1, not at " + version);
    }
  }

  /** Copies that were never moved. */
  static PartitionMembers of(List<String> nodes, long version) {
    return new PartitionMembers(nodes, NEVER_MOVED, version, null, List.of(), List.of());
  }

  static PartitionMembers of(PartitionRecord record) {
    SortedMap<String, Integer> incarnations = new TreeMap<>();
    record
        .getIncarnationsList()
        .forEach(one -> incarnations.put(one.getNodeId(), one.getIncarnation()));
    return new PartitionMembers(
        record.getReplicasList(),
        incarnations,
        record.getMembershipVersion(),
        record.hasMove()
            ? new ReplicaMove(
                record.getMove().getFrom(), record.getMove().getTo(), record.getMove().getStage())
            : null,
        record.getLeftNodesList(),
        record.getRenewingNodesList());
  }

  void writeTo(PartitionRecord.Builder record) {
    record.addAllReplicas(nodes).setMembershipVersion(version).addAllLeftNodes(left);
    record.addAllRenewingNodes(renewing);
    incarnations.forEach(
        (node, incarnation) ->
            record.addIncarnations(
                Incarnation.newBuilder().setNodeId(node).setIncarnation(incarnation)));
    ReplicaMove present = move;
    if (present != null) {
      record.getMoveBuilder().setFrom(present.from()).setTo(present.to()).setStage(present.stage());
    }
  }

  /** Which of the copies a node has had it has now, or is getting. */
  public int incarnation(String nodeId) {
    return incarnations.getOrDefault(nodeId, FIRST_INCARNATION);
  }

  /**
   * Tells a move from others between the same nodes: by the copy that comes, or else the one that
   * goes.
   */
  public int incarnation(ReplicaMove of) {
    return incarnation(of.to().isEmpty() ? of.from() : of.to());
  }

  /** Whether a node serves a copy. */
  public boolean isOn(String nodeId) {
    return nodes.isEmpty() || nodes.contains(nodeId);
  }

  /** Whether a node is to run a copy, be it one that is still being made, or is leaving. */
  public boolean isPlacedOn(String nodeId) {
    return nodes.isEmpty() || placed().contains(nodeId);
  }

  /** Ids of the nodes that are to run one; empty for every node. */
  Collection<String> placed() {
    ReplicaMove present = move;
    if (present == null) {
      return nodes;
    }
    TreeSet<String> placed = new TreeSet<>(nodes);
    placed.add(present.from());
    placed.add(present.to());
    placed.remove("");
    return placed;
  }

  /** Whether a node's new copy is to be given up, unless it votes already. */
  public boolean isGivenUpOn(String nodeId) {
    ReplicaMove present = move;
    return present != null && present.stage() == MoveStage.CANCELLED && present.to().equals(nodeId);
  }

  /**
   * Whether a new copy has surely never had a vote: it is being made, or was when its move was
   * cancelled. Each step of a move counts the version up, from the copy's incarnation.
   */
  public boolean isNewCopyWithoutVote() {
    ReplicaMove present = move;
    return present != null
        && !present.to().isEmpty()
        && (present.stage() == MoveStage.COPYING
            || (present.stage() == MoveStage.CANCELLED && version == incarnation(present) + 1L));
  }

  /** Whether a node may have files of the partition. */
  public boolean mayBeOn(String nodeId) {
    return isPlacedOn(nodeId) || left.contains(nodeId);
  }

  /** Whether a node gets a copy that has never been a member of the group. */
  public boolean isArrivingOn(String nodeId) {
    ReplicaMove present = move;
    return present != null && present.stage() != MoveStage.SERVING && present.to().equals(nodeId);
  }

  /**
   * Those of a partition that takes the place of this one, on the same nodes. Each should be led by
   * another of them, and asked there first.
   *
   * @param place of the successor among all, from 0
   */
  public PartitionMembers ofSuccessor(int place) {
    List<String> rotated = new ArrayList<>(nodes);
    Collections.rotate(rotated, -place);
    return new PartitionMembers(rotated, incarnations, version, null, List.of(), List.of());
  }

  /**
   * @param from empty for a copy more
   * @param to empty for a copy less
   */
  PartitionMembers beginMove(String from, String to) {
    SortedMap<String, Integer> changed = new TreeMap<>(incarnations);
    if (!to.isEmpty()) {
      // Versions only rise, so no node gets the same number twice.
      changed.put(to, Math.toIntExact(version + 1));
    }
    ReplicaMove begun = new ReplicaMove(from, to, MoveStage.COPYING);
    PartitionMembers members =
        new PartitionMembers(nodes, changed, version + 1, begun, left, renewing);
    return to.isEmpty() ? members.serving(begun) : members;
  }

  /** The new copy serves in the place of the old one. */
  PartitionMembers serving(ReplicaMove present) {
    return new PartitionMembers(
        exchanged(present.from(), present.to()),
        incarnations,
        version + 1,
        present.at(MoveStage.SERVING),
        left,
        renewing);
  }

  /** The old copy serves again, and the new one is to be given up. */
  PartitionMembers cancelled(ReplicaMove present) {
    return new PartitionMembers(
        exchanged(present.to(), present.from()),
        incarnations,
        version + 1,
        present.at(MoveStage.CANCELLED),
        left,
        renewing);
  }

  /** One node in the place of another; without one of them, a node more or less. */
  private List<String> exchanged(String out, String in) {
    Stream<String> changed = nodes.stream().map(node -> node.equals(out) ? in : node);
    return (out.isEmpty() ? Stream.concat(changed, Stream.of(in)) : changed)
        .filter(node -> !node.isEmpty())
        .distinct()
        .toList();
  }

  /**
   * The move is over, and one of the two nodes has a copy that nobody needs; neither if it was
   * about a copy more.
   */
  PartitionMembers ended(String unneeded) {
    SortedMap<String, Integer> changed = new TreeMap<>(incarnations);
    changed.remove(unneeded);
    List<String> toDelete = new ArrayList<>(left);
    if (!unneeded.isEmpty()) {
      toDelete.add(unneeded);
    }
    return new PartitionMembers(
        nodes, changed, version + 1, null, toDelete, without(renewing, unneeded));
  }

  /** The same copies, of which another one should lead. */
  PartitionMembers ledBy(String node) {
    List<String> order = new ArrayList<>(nodes);
    order.remove(node);
    order.addFirst(node);
    return new PartitionMembers(order, incarnations, version + 1, move, left, renewing);
  }

  /** Ids of the nodes that will serve a copy when a move under way is over, as {@link #nodes}. */
  public List<String> afterMove() {
    ReplicaMove present = move;
    return present != null && present.stage() == MoveStage.COPYING
        ? exchanged(present.from(), present.to())
        : nodes;
  }

  PartitionMembers deletedOn(String nodeId) {
    return new PartitionMembers(
        nodes, incarnations, version, move, without(left, nodeId), renewing);
  }

  /** A node's copy is another member from now on, which has yet to get the vote of the lost one. */
  PartitionMembers beginRenewal(String nodeId) {
    SortedMap<String, Integer> changed = new TreeMap<>(incarnations);
    changed.put(nodeId, Math.toIntExact(version + 1));
    List<String> all = Stream.concat(renewing.stream(), Stream.of(nodeId)).distinct().toList();
    return new PartitionMembers(nodes, changed, version + 1, move, left, all);
  }

  /** A node's new member votes. The version stays: it tells the steps of a move. */
  PartitionMembers renewed(String nodeId) {
    return new PartitionMembers(
        nodes, incarnations, version, move, left, without(renewing, nodeId));
  }

  private static List<String> without(List<String> nodeIds, String nodeId) {
    return nodeIds.stream().filter(node -> !node.equals(nodeId)).toList();
  }
}
