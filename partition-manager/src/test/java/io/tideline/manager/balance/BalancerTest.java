package io.tideline.manager.balance;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.manager.PartitionDescriptor;
import io.tideline.proto.internal.v1.AlterStore;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.CatalogOutcome.OutcomeCase;
import io.tideline.proto.internal.v1.DropStore;
import io.tideline.proto.v1.StoreOptions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What must be, whatever the load is, and even numbers while there is none. */
final class BalancerTest {

  private final TestCluster cluster = new TestCluster("n1", "n2", "n3", "n4", "n5");

  @Test
  void aDrainedNodeIsEmptiedAFewCopiesAtATimeAndTheOthersShareThemEvenly() {
    cluster.create("chat", 3, 40);
    cluster.lookUntilReady();
    cluster.drain("n2", true);
    int moved = 0;
    while (true) {
      List<Decision> moves = TestCluster.moves(cluster.look().decisions());
      if (moves.isEmpty()) {
        break;
      }
      assertThat(moves)
          .allMatch(decision -> ((Decision.Move) decision).from().equals("n2"))
          .allMatch(decision -> decision.reason().equals("n2 is drained"));
      moves.forEach(cluster::begin);
      assertThat(cluster.look().decisions())
          .as("others are on")
          .noneMatch(Decision.Move.class::isInstance);
      assertThat(cluster.nodes)
          .allMatch(
              node ->
                  moves.stream().filter(move -> ((Decision.Move) move).to().equals(node)).count()
                      <= 2);
      moves.forEach(cluster::end);
      moved += moves.size();
    }
    assertThat(moved).isEqualTo(24);
    assertThat(cluster.copies("n2")).isZero();
    assertThat(Emptying.blocked(cluster.image, "n2", cluster.nodes)).isEmpty();
    assertThat(TestCluster.moves(cluster.settle())).as("what was in the way").hasSizeLessThan(4);
    assertThat(cluster.nodes.stream().filter(node -> !node.equals("n2")).map(cluster::copies))
        .containsOnly(30);
  }

  @Test
  void whatCannotGoIsToldWithAWayOut() {
    cluster.create("chat", 3, 1);
    cluster.drain("n2", true);
    cluster.alive.removeAll(List.of("n3", "n4"));
    Plan plan = cluster.lookUntilReady();
    assertThat(plan.decisions()).isEmpty();
    assertThat(plan.waiting())
        .filteredOn(waiting -> waiting.partitionId() != Plan.Waiting.ALL)
        .singleElement()
        .matches(Plan.Waiting::isBlocked)
        .extracting(Plan.Waiting::reason)
        .asString()
        .contains("lacks a majority");
    assertThat(Emptying.blocked(cluster.image, "n2", cluster.alive).values())
        .singleElement()
        .asString()
        .contains("lacks a majority");
  }

  @Test
  void aNodeThatAStoreNeedsIsNotDrained() {
    cluster.create("chat", 5, 1);
    assertThat(cluster.drain("n1", true)).isEqualTo(OutcomeCase.INVALID);
    assertThat(cluster.image.drained()).isEmpty();
    assertThat(cluster.drain("n1", false)).isEqualTo(OutcomeCase.DRAINED);
  }

  @Test
  void nodesThatHaveJoinedGetTheirShareOfEachStoreAndThenNothingMoves() {
    List<String> first = cluster.nodes.subList(0, 3);
    cluster.create("chat", 3, 10, first);
    cluster.create("inbox", 3, 30, first);
    cluster.create("single", 1, 5, first);
    cluster.apply(CatalogChange.newBuilder().setBalance(false));
    Plan off = cluster.lookUntilReady();
    assertThat(off.decisions()).as("switched off").isEmpty();
    assertThat(off.notes()).singleElement().asString().contains("switched off");
    cluster.apply(CatalogChange.newBuilder().setBalance(true));
    List<Decision> decisions = cluster.settle();
    assertThat(TestCluster.moves(decisions)).as("as few as can be").hasSize(2 * 25);
    assertThat(cluster.nodes.stream().map(cluster::copies)).containsOnly(25);
    assertThat(cluster.nodes.stream().map(cluster::led))
        .as("of 45")
        .allMatch(n -> n >= 7 && n <= 11);
    assertThat(cluster.nodes.stream().map(node -> cluster.copies("chat", node)))
        .allMatch(n -> n >= 5 && n <= 7);
  }

  @Test
  void aStoreGetsAsManyCopiesAsItAsksFor() {
    cluster.label("a");
    cluster.create("chat", 1, 4);
    for (int replicas : new int[] {3, 5, 1}) {
      askFor(replicas);
      cluster.settle();
      assertThat(cluster.partitions("chat"))
          .allMatch(partition -> partition.replicas().size() == replicas)
          .allMatch(partition -> partition.members().left().isEmpty());
    }
    assertThat(cluster.nodes).allMatch(node -> cluster.copies("chat", node) <= 1);
  }

  private void askFor(int replicas) {
    cluster.apply(
        CatalogChange.newBuilder()
            .setAlterStore(
                AlterStore.newBuilder()
                    .setName("chat")
                    .setOptions(StoreOptions.newBuilder().setReplicas(replicas))
                    .addUpdateFields("replicas")));
  }

  /** The leader lets the fourth copy go only when the three others are complete. */
  @Test
  void aCopyTooManyStaysInThePlaceOfOneThatFallsSilent() {
    cluster.create("chat", 5, 1);
    cluster.lookUntilReady();
    askFor(3);
    Decision fifth = TestCluster.moves(cluster.look().decisions()).getFirst();
    cluster.begin(fifth);
    cluster.end(fifth);
    Decision.Move fourth = (Decision.Move) TestCluster.moves(cluster.look().decisions()).getFirst();
    cluster.begin(fourth);
    String silent = cluster.partition(1).replicas().getLast();
    assertThat(silent).isNotEqualTo(fourth.from());
    cluster.alive.remove(silent);
    assertThat(cluster.look().decisions()).as("it may be back in a moment").isEmpty();
    cluster.nowMillis += TestCluster.REPLACE_MILLIS;

    assertThat(cluster.look().decisions()).singleElement().isInstanceOf(Decision.Cancel.class);
    cluster.giveUp(fourth);
    cluster.settle();
    assertThat(cluster.partition(1).replicas())
        .hasSize(3)
        .contains(fourth.from())
        .doesNotContain(silent);
  }

  @Test
  void copiesOfASilentNodeAreMadeElsewhereAfterItsTimeAndNoneComeToIt() {
    cluster.create("chat", 3, 10);
    cluster.lookUntilReady();
    cluster.alive.remove("n3");
    cluster.alive.remove("n4");
    assertThat(cluster.look().decisions()).as("they may be back in a moment").isEmpty();
    cluster.alive.add("n4");
    cluster.look();
    cluster.nowMillis += 30_000;
    cluster.look();
    cluster.alive.remove("n4");
    cluster.nowMillis += TestCluster.REPLACE_MILLIS - 44_000;
    assertThat(cluster.look().decisions()).isEmpty();
    cluster.nowMillis += 9_000;
    List<Decision> moves = cluster.look().decisions();
    assertThat(moves)
        .isNotEmpty()
        .allMatch(decision -> decision.reason().equals("n3 does not answer"))
        .noneMatch(decision -> List.of("n3", "n4").contains(((Decision.Move) decision).to()));
  }

  @Test
  void aMoveIsGivenUpWhoseTargetHasGoneAndAnotherOneIsFound() {
    cluster.create("chat", 3, 1);
    cluster.lookUntilReady();
    String drained = cluster.partition(1).replicas().getFirst();
    cluster.drain(drained, true);
    Decision.Move move = (Decision.Move) cluster.look().decisions().getFirst();
    cluster.begin(move);
    cluster.alive.remove(move.to());
    assertThat(cluster.look().decisions()).isEmpty();
    cluster.nowMillis += 60_000;
    List<Decision> cancelled = cluster.look().decisions();
    assertThat(cancelled).singleElement().isInstanceOf(Decision.Cancel.class);
    cluster.begin(cancelled.getFirst());
    PartitionDescriptor partition = cluster.partition(1);
    assertThat(partition.isOn(drained)).isTrue();
    assertThat(partition.members().isGivenUpOn(move.to())).isTrue();
  }

  @Test
  void aNodeThatStopsAgainAndAgainCountsAsSilentAndGetsNothing() {
    cluster.create("chat", 3, 10);
    cluster.lookUntilReady();
    List<Decision> decisions = List.of();
    for (int i = 0; decisions.isEmpty() && i < 320; i++) {
      // It answers for ten seconds in each minute.
      if (i % 60 < 50) {
        cluster.alive.remove("n3");
      } else {
        cluster.alive.add("n3");
      }
      decisions = TestCluster.moves(cluster.look().decisions());
    }
    assertThat(decisions)
        .isNotEmpty()
        .allMatch(decision -> ((Decision.Move) decision).from().equals("n3"));

    cluster.alive.add("n3");
    for (int i = 0; i < 30; i++) {
      assertThat(cluster.look().decisions())
          .noneMatch(decision -> decision instanceof Decision.Move move && move.to().equals("n3"));
    }
    assertThat(cluster.look().waiting()).as("it is well again").isEmpty();
  }

  /**
   * It is back so soon that it never seems to be silent; but each time it tells of another start.
   */
  @Test
  void aNodeThatIsStartedAgainAndAgainIsNoBetter() {
    cluster.create("chat", 3, 10);
    List<Decision> decisions = List.of();
    for (int i = 0; decisions.isEmpty() && i < 375; i++) {
      cluster.boots.put("n3", i / 20L);
      cluster.report(id -> 0, id -> 0);
      decisions = TestCluster.moves(cluster.look().decisions());
    }
    assertThat(decisions)
        .isNotEmpty()
        .allMatch(decision -> ((Decision.Move) decision).from().equals("n3"));
  }

  /** One node is lost, and another one answers, but its copies do not work. */
  @Test
  void noCopyIsMadeOfAPartitionThatNobodyLeads() {
    cluster.create("chat", 3, 20);
    cluster.report(id -> 0, id -> 0);
    cluster.lookUntilReady();
    cluster.alive.remove("n1");
    cluster.look();
    cluster.nowMillis += TestCluster.REPLACE_MILLIS;
    Plan plan = cluster.look();
    assertThat(plan.decisions())
        .isNotEmpty()
        .noneMatch(decision -> isLedBy("n1", decision.partitionId()));
    assertThat(plan.waiting())
        .filteredOn(waiting -> isLedBy("n1", waiting.partitionId()))
        .isNotEmpty()
        .allMatch(waiting -> waiting.reason().startsWith("is led by no node"));
  }

  private boolean isLedBy(String node, long partition) {
    return cluster
        .image
        .partition(partition)
        .filter(found -> found.replicas().getFirst().equals(node))
        .isPresent();
  }

  @Test
  void aCopyIsGivenUpIfNobodyLeadsThePartitionAnyMore() {
    cluster.create("chat", 3, 1);
    cluster.report(id -> 0, id -> 0);
    cluster.lookUntilReady();
    List<String> nodes = cluster.partition(1).replicas();
    cluster.drain(nodes.getLast(), true);
    cluster.begin(cluster.look().decisions().getFirst());
    cluster.alive.remove(nodes.getFirst());
    assertThat(cluster.look().decisions()).isEmpty();
    cluster.nowMillis += 60_000;
    assertThat(cluster.look().decisions())
        .singleElement()
        .isInstanceOf(Decision.Cancel.class)
        .extracting(Decision::reason)
        .isEqualTo("it is led by no node");
  }

  /** Its disk is too small, say, or the copy fails there: the partition's leader gives it up. */
  @Test
  void aNodeThatCouldNotTakeACopyIsLeftOutForAWhile() {
    cluster.create("chat", 3, 1);
    cluster.lookUntilReady();
    String drained = cluster.partition(1).replicas().getFirst();
    cluster.drain(drained, true);
    List<String> tried = new ArrayList<>();
    for (int i = 0; i < 2; i++) {
      Decision.Move move = (Decision.Move) cluster.look().decisions().getFirst();
      cluster.begin(move);
      tried.add(move.to());
      cluster.giveUp(move);
    }
    assertThat(tried).doesNotHaveDuplicates();
    Plan plan = cluster.look();
    assertThat(plan.decisions()).isEmpty();
    assertThat(plan.waiting())
        .singleElement()
        .extracting(Plan.Waiting::reason)
        .asString()
        .contains("a copy was given up on " + tried.stream().sorted().toList());
    cluster.nowMillis += 30 * 60_000;
    assertThat(cluster.look().decisions()).as("it may have room by now").isNotEmpty();
  }

  @Test
  void silentNodesAreToldOfWithWhatBecomesOfTheirCopies() {
    cluster.create("chat", 3, 4);
    cluster.create("wide", 5, 1);
    cluster.lookUntilReady();
    cluster.alive.remove("n5");
    assertThat(told("n5")).contains("no other node may have all its copies");
    cluster.apply(CatalogChange.newBuilder().setDropStore(DropStore.newBuilder().setName("wide")));
    assertThat(told("n5")).containsPattern("made on other nodes in 2[0-9]{2} s");
    cluster.nowMillis += TestCluster.REPLACE_MILLIS;
    assertThat(told("n5")).endsWith("its copies are made on other nodes");
    assertThat(cluster.balancer.lost()).containsExactly("n5");

    cluster.balancer = new Balancer(0);
    cluster.look();
    assertThat(told("n5")).endsWith("its copies stay where they are: start it, or drain it");
    assertThat(cluster.balancer.lost()).isEmpty();
    cluster.drain("n5", true);
    cluster.nowMillis += 60_000;
    cluster.look();
    assertThat(cluster.balancer.lost()).containsExactly("n5");
  }

  private String told(String node) {
    return cluster.look().waiting().stream()
        .filter(waiting -> waiting.partitionId() == Plan.Waiting.ALL && waiting.from().equals(node))
        .findFirst()
        .orElseThrow()
        .reason();
  }
}
