package io.tideline.server.health;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import com.google.common.collect.Sets;
import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.proto.v1.NodeHealth;
import io.tideline.proto.v1.PartitionDescriptor;
import io.tideline.proto.v1.ReplicaState;
import io.tideline.proto.v1.ZoneLoss;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Gives the followers of a partition every combination of conditions, and compares what health says
 * of a further loss with a search through all quorums.
 */
class ZoneLossesTest {

  private static final long LAG_MAX = 100;
  private static final long APPLIED = 1_000;
  private static final List<String> ZONES = List.of("a", "b", "c");

  private enum Condition {
    CURRENT(true, true),
    LAGGING(true, false),
    CATCHING_UP(true, false),
    DAMAGED(true, false),
    DEAD(false, false),
    FAILED(false, false),
    REJOINING(false, false),
    CUT_OFF(false, false);

    final boolean votes;
    final boolean acknowledges;

    Condition(boolean votes, boolean acknowledges) {
      this.votes = votes;
      this.acknowledges = acknowledges;
    }
  }

  /** Node i has a vote, and is in the zone that letter i of the layout names. Node 0 leads. */
  private record Group(String layout, List<Condition> conditions) {

    Set<Integer> nodes(IntPredicate which) {
      return IntStream.range(0, layout.length()).filter(which).boxed().collect(Collectors.toSet());
    }

    boolean hasQuorum(IntPredicate takesPart) {
      return Sets.powerSet(nodes(_ -> true)).stream()
          .filter(some -> some.size() > layout.length() - some.size())
          .anyMatch(quorum -> quorum.stream().allMatch(takesPart::test));
    }

    boolean writesWithout(Set<Integer> lost) {
      return hasQuorum(i -> !lost.contains(i) && conditions.get(i).acknowledges);
    }

    boolean electsWithout(Set<Integer> lost) {
      return hasQuorum(i -> !lost.contains(i) && conditions.get(i).votes);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "aaa", "abc", "aab", "baa", "abca", "aabbc", "aaabb"})
  void theCostOfAZoneCountsWhatIsDownOrBehind(String layout) {
    for (Group group : groups(layout)) {
      List<ZoneLoss> losses = new ZoneLosses(places(layout)).of(List.of(state(group)), LAG_MAX);

      assertThat(losses).extracting(ZoneLoss::getZone).isEqualTo(ZONES);
      for (ZoneLoss loss : losses) {
        Set<Integer> lost = group.nodes(i -> layout.startsWith(loss.getZone(), i));
        boolean stops = !lost.isEmpty() && !group.writesWithout(lost);
        boolean isGone = lost.size() == layout.length();
        boolean elects = group.electsWithout(lost);
        assertThat(
                List.of(
                    loss.getLostPartitions(),
                    loss.getRecoveredPartitions(),
                    loss.getPausedPartitions()))
            .as("%s without %s", group, loss.getZone())
            .containsExactly(
                isGone ? 1 : 0, stops && !isGone && !elects ? 1 : 0, stops && elects ? 1 : 0);
        assertThat(loss.getUnreadyNodeIdsList())
            .as("%s without %s", group, loss.getZone())
            .containsExactlyInAnyOrderElementsOf(
                group
                    .nodes(i -> stops && !lost.contains(i) && !group.conditions.get(i).acknowledges)
                    .stream()
                    .map(ZoneLossesTest::id)
                    .toList());
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"abc", "aabbc"})
  void aNodeMayStopOnlyIfWritesGoOn(String layout) {
    int allowed = 0;
    for (Group group : groups(layout)) {
      List<NodeHealth> nodes = new ArrayList<>();
      for (int i = 0; i < layout.length(); i++) {
        boolean isAlive = group.conditions.get(i) != Condition.DEAD;
        nodes.add(NodeHealth.newBuilder().setNodeId(id(i)).setAlive(isAlive).build());
      }
      for (int i = 0; i < layout.length(); i++) {
        if (Diagnosis.againstStopping(id(i), nodes, List.of(state(group)), LAG_MAX).isEmpty()) {
          allowed++;
          assertThat(group.writesWithout(Set.of(i))).as("%s without %d", group, i).isTrue();
        }
      }
    }
    assertThat(allowed).isGreaterThanOrEqualTo(layout.length());
  }

  private static List<Group> groups(String layout) {
    List<List<Condition>> choices = new ArrayList<>(List.of(List.of(Condition.CURRENT)));
    choices.addAll(Collections.nCopies(layout.length() - 1, List.of(Condition.values())));
    return Lists.cartesianProduct(choices).stream().map(one -> new Group(layout, one)).toList();
  }

  /** Each zone also has a node without a replica. */
  private static ClusterNodes places(String layout) {
    ClusterNodes.Builder nodes = ClusterNodes.newBuilder();
    String all = layout + String.join("", ZONES);
    for (int i = 0; i < all.length(); i++) {
      nodes.addNodesBuilder().setNodeId(id(i)).setZone(all.substring(i, i + 1));
    }
    return nodes.build();
  }

  private static PartitionState state(Group group) {
    PartitionDescriptor.Builder partition = PartitionDescriptor.newBuilder().setPartitionId(1);
    List<ReplicaState> told = new ArrayList<>();
    for (int i = 0; i < group.layout.length(); i++) {
      partition.addReplicasBuilder().setNodeId(id(i));
      ReplicaState.Builder replica =
          ReplicaState.newBuilder()
              .setNodeId(id(i))
              .setRole(i == 0 ? "LEADER" : "FOLLOWER")
              .setAppliedIndex(APPLIED)
              .setKnowsLeader(true);
      switch (group.conditions.get(i)) {
        case DEAD -> {}
        case CURRENT -> told.add(replica.build());
        case LAGGING -> told.add(replica.setAppliedIndex(APPLIED - LAG_MAX - 1).build());
        case CATCHING_UP -> told.add(replica.setRole("CATCHING_UP").build());
        case DAMAGED -> told.add(replica.setDamagedTableCount(1).build());
        case FAILED -> told.add(replica.setRole("FAILED").build());
        case REJOINING -> told.add(replica.setRole("LEARNER").build());
        case CUT_OFF -> told.add(replica.setKnowsLeader(false).build());
      }
    }
    return new PartitionState(partition.build(), told);
  }

  private static String id(int node) {
    return "n" + node;
  }
}
