package io.tideline.server.recovery;

import io.tideline.proto.internal.v1.GroupCopy;
import io.tideline.proto.internal.v1.Incarnation;
import io.tideline.proto.internal.v1.LostSplit;
import io.tideline.proto.internal.v1.NodeCopies;
import io.tideline.server.partition.PartitionHost;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;

/** The nodes that answer, and what they have of each group. Immutable. */
final class Survivors {

  /** A node's copy of a group. */
  record Copy(String nodeId, GroupCopy state) {}

  /** Raft's order of logs, the most advanced first. */
  private static final Comparator<Copy> ADVANCED_FIRST =
      Comparator.comparingLong((Copy copy) -> copy.state().getLastTerm())
          .thenComparingLong(copy -> copy.state().getLastIndex())
          .reversed();

  /** Above every term that lost members can have reached. */
  private static final long TERMS_SKIPPED = 1L << 20;

  private final SortedMap<String, NodeCopies> nodes = new TreeMap<>();
  private final Map<Long, List<Copy>> groups = new HashMap<>();

  Survivors(Collection<NodeCopies> reports) {
    for (NodeCopies node : reports) {
      nodes.put(node.getNodeId(), node);
      for (GroupCopy copy : node.getCopiesList()) {
        groups
            .computeIfAbsent(copy.getPartitionId(), _ -> new ArrayList<>())
            .add(new Copy(node.getNodeId(), copy));
      }
    }
  }

  Collection<NodeCopies> nodes() {
    return nodes.values();
  }

  Optional<NodeCopies> node(String nodeId) {
    return Optional.ofNullable(nodes.get(nodeId));
  }

  /** Whether a node answers on another disk than an empty one. */
  boolean hasData(String nodeId) {
    return node(nodeId).filter(node -> node.getCopiesCount() > 0).isPresent();
  }

  /**
   * The copies of a group, the one to go on from first. A damaged one comes last, because no other
   * could repair it.
   */
  List<Copy> copies(long partitionId) {
    return groups.getOrDefault(partitionId, List.of()).stream()
        .sorted(
            Comparator.comparing((Copy copy) -> copy.state().getDamaged())
                .thenComparing(ADVANCED_FIRST)
                .thenComparing(Copy::nodeId))
        .toList();
  }

  /** The ids of all groups that have a copy, ascending. */
  List<Long> groupIds() {
    return groups.keySet().stream().sorted().toList();
  }

  /** The splits in the copies' logs whose successors have ids from one on, oldest first. */
  List<LostSplit> splitsFrom(long partitionId) {
    SortedMap<Long, LostSplit> splits = new TreeMap<>();
    for (NodeCopies node : nodes.values()) {
      for (GroupCopy copy : node.getCopiesList()) {
        if (copy.hasSplit()) {
          splits.putIfAbsent(
              copy.getSplit().getFirstPartitionId(),
              LostSplit.newBuilder()
                  .setPartitionId(copy.getPartitionId())
                  .setSplit(copy.getSplit())
                  .build());
        }
      }
    }
    return List.copyOf(splits.tailMap(partitionId).values());
  }

  /** The term in which a group goes on if it is forced. */
  long nextTerm(long partitionId) {
    return TERMS_SKIPPED
        + copies(partitionId).stream().mapToLong(copy -> copy.state().getTerm()).max().orElse(0);
  }

  boolean isLed(long partitionId) {
    return copies(partitionId).stream().anyMatch(copy -> copy.state().getLeads());
  }

  boolean catalogHasMajority() {
    return hasMajority(
        PartitionHost.CATALOG_PARTITION,
        nodeId -> node(nodeId).map(NodeCopies::getIncarnation).orElse(0));
  }

  /**
   * Whether the survivors can elect a leader of a group, or have one. Such a group is never forced:
   * it may acknowledge writes that the chosen copy lacks.
   *
   * @param incarnations under which a node opens its copy
   */
  boolean hasMajority(long partitionId, ToIntFunction<String> incarnations) {
    List<Copy> copies = copies(partitionId);
    for (Copy copy : copies) {
      // Its other members may be without any entry yet.
      if (copy.state().getLeads()
          && isMajority(copy.state(), voter -> nodes.containsKey(voter.getNodeId()))) {
        return true;
      }
    }
    Predicate<Incarnation> votes =
        voter ->
            incarnations.applyAsInt(voter.getNodeId()) == voter.getIncarnation()
                && copies.stream()
                    .anyMatch(
                        copy ->
                            copy.nodeId().equals(voter.getNodeId())
                                && !copy.state().getRejoining());
    return copies.stream()
        .min(ADVANCED_FIRST)
        .filter(newest -> isMajority(newest.state(), votes))
        .isPresent();
  }

  private static boolean isMajority(GroupCopy group, Predicate<Incarnation> votes) {
    return isMajority(group.getVotersList(), votes)
        && (group.getOldVotersCount() == 0 || isMajority(group.getOldVotersList(), votes));
  }

  private static boolean isMajority(List<Incarnation> voters, Predicate<Incarnation> votes) {
    return 2 * voters.stream().filter(votes).count() > voters.size();
  }
}
