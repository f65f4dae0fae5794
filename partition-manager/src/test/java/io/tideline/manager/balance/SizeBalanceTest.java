package io.tideline.manager.balance;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.manager.NodePlace;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.proto.v1.StorageType;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Data, disks, zones. */
final class SizeBalanceTest {

  private static final long GIB = 1L << 30;

  @Test
  void newNodesGetTheirShareOfTheDataAndNotMuchMoreMoves() {
    TestCluster cluster = new TestCluster("n1", "n2", "n3", "n4", "n5");
    cluster.create("chat", 3, 60, cluster.nodes.subList(0, 4));
    cluster.report(id -> id % 3 * GIB, id -> 0);
    List<Decision> moves = TestCluster.moves(cluster.settle());
    long[] sizes =
        cluster.nodes.stream()
            .mapToLong(
                node ->
                    Emptying.left(cluster.image, node).stream()
                        .mapToLong(partition -> partition.partitionId() % 3 * GIB)
                        .sum())
            .sorted()
            .toArray();
    assertThat(sizes[4]).isLessThanOrEqualTo((long) (1.16 * sizes[0]));
    long moved = moves.stream().mapToLong(move -> move.partitionId() % 3 * GIB).sum();
    assertThat(moved).as("of a fifth").isLessThanOrEqualTo((long) (1.1 * 180 * GIB / 5));
  }

  @Test
  void aNodeGetsOneCopyAtATimeIfNobodyWaitsForIt() {
    TestCluster cluster = new TestCluster("n1", "n2", "n3", "n4");
    cluster.create("chat", 1, 60, cluster.nodes.subList(0, 2));
    List<Decision> moves = cluster.lookUntilReady().decisions();
    assertThat(moves)
        .extracting(decision -> ((Decision.Move) decision).to())
        .containsExactlyInAnyOrder("n3", "n4");
    moves.forEach(cluster::begin);
    assertThat(TestCluster.moves(cluster.look().decisions())).isEmpty();
    cluster.end(moves.getFirst());
    assertThat(TestCluster.moves(cluster.look().decisions())).hasSize(1);
  }

  /** As after a change of the catalog's leader: nodes do not all report in the same second. */
  @Test
  void aNodeThatHasYetToReportIsNotTakenForEmpty() {
    TestCluster cluster =
        new TestCluster(IntStream.range(0, 12).mapToObj("n%02d"::formatted).toArray(String[]::new));
    cluster.create("chat", 3, 120);
    cluster.alive.remove("n00");
    cluster.report(id -> GIB, id -> 0);
    cluster.alive.add("n00");
    assertThat(cluster.look().decisions()).isEmpty();
    cluster.report(id -> GIB, id -> 0);
    assertThat(cluster.settle()).isEmpty();
  }

  /** A large cluster does not wait for its few fullest nodes. */
  @Test
  void allNodesWithTooMuchGiveCopiesAtTheSameTime() {
    TestCluster cluster =
        new TestCluster(IntStream.range(0, 60).mapToObj("n%02d"::formatted).toArray(String[]::new));
    cluster.create("chat", 1, 600, cluster.nodes.subList(0, 30));
    assertThat(cluster.lookUntilReady().decisions())
        .extracting(decision -> ((Decision.Move) decision).to())
        .doesNotHaveDuplicates()
        .hasSize(30);
  }

  @Test
  void aDiskThatIsNearlyFullGivesCopiesToThoseWithRoomAndGetsNone() {
    TestCluster cluster = new TestCluster("n1", "n2", "n3", "n4");
    cluster.create("chat", 1, 40);
    cluster.free.put("n1", TestCluster.DISK_BYTES / 10);
    cluster.free.put("n2", TestCluster.DISK_BYTES * 11 / 50);
    cluster.report(id -> 10 * GIB, id -> 0);
    List<Decision> decisions = cluster.look().decisions();
    assertThat(decisions).isNotEmpty();
    for (Decision decision : decisions) {
      Decision.Move move = (Decision.Move) decision;
      assertThat(move.from()).isEqualTo("n1");
      assertThat(move.to()).isIn("n3", "n4");
      assertThat(move.reason()).contains("n1 has 10 % of its disk free");
    }
  }

  @Test
  void aFullClusterSaysThatItNeedsMoreRoom() {
    TestCluster cluster = new TestCluster("n1", "n2");
    cluster.create("chat", 1, 10);
    cluster.nodes.forEach(node -> cluster.free.put(node, TestCluster.DISK_BYTES / 10));
    cluster.report(id -> 10 * GIB, id -> 0);
    Plan plan = cluster.look();
    assertThat(plan.decisions()).isEmpty();
    assertThat(plan.notes()).anyMatch(note -> note.contains("add a node"));
  }

  @Test
  void aDiskWhoseCopiesWaitForOthersAsksForNoNode() {
    TestCluster cluster = new TestCluster("n1", "n2");
    cluster.create("chat", 1, 20);
    cluster.free.put("n1", TestCluster.DISK_BYTES / 10);
    cluster.report(id -> GIB, id -> 0);
    for (int i = 0; i < 2; i++) {
      assertThat(cluster.look().decisions()).hasSize(1).allSatisfy(cluster::begin);
    }
    Plan plan = cluster.look();
    assertThat(plan.decisions()).isEmpty();
    assertThat(plan.notes())
        .singleElement()
        .asString()
        .contains("n1", "wait")
        .doesNotContain("add");
  }

  @Test
  void aDiskThatIsRelievedOfTypedStoresAsksForNoNode() {
    TestCluster cluster = new TestCluster("n1", "n2");
    cluster.create("chat", 1, 20);
    cluster.alter("chat", StorageType.STORAGE_TYPE_SSD);
    cluster.free.put("n1", TestCluster.DISK_BYTES / 10);
    cluster.report(id -> GIB, id -> 0);
    Plan plan = cluster.look();
    assertThat(plan.decisions()).isNotEmpty();
    assertThat(plan.notes()).isEmpty();

    cluster.free.put("n2", TestCluster.DISK_BYTES / 10);
    cluster.report(id -> GIB, id -> 0);
    assertThat(cluster.lookUntilReady().notes())
        .hasSize(2)
        .allMatch(note -> note.contains("add a node"));
  }

  @Test
  void aDiskThatIsFullOfSomethingElseAsksForNoNode() {
    TestCluster cluster = new TestCluster("n1", "n2");
    cluster.create("chat", 1, 20);
    cluster.free.put("n1", TestCluster.DISK_BYTES / 10);
    cluster.report(id -> 0, id -> 0);
    assertThat(cluster.look().notes()).singleElement().asString().contains("what else fills it");
  }

  @ParameterizedTest
  @EnumSource(names = {"SPACE", "SIZE"})
  void partitionsThatNobodyLeadsStayUntilSomebodyDoes(Due due) {
    TestCluster cluster = new TestCluster("n1", "n2", "n3", "n4");
    cluster.create("chat", 3, 12, cluster.nodes.subList(0, 3));
    if (due == Due.SPACE) {
      cluster.free.put("n1", TestCluster.DISK_BYTES / 10);
    }
    cluster.report(id -> GIB, id -> 0);
    cluster.look(); // Their sizes are known, and nothing is begun.
    cluster.partitions("chat").forEach(one -> cluster.stubborn.put(one.partitionId(), "nobody"));
    cluster.report(id -> GIB, id -> 0);
    cluster.nowMillis += 3_600_000;
    cluster.report(id -> GIB, id -> 0);
    assertThat(TestCluster.moves(cluster.lookUntilReady().decisions())).isEmpty();

    cluster.stubborn.clear();
    cluster.nowMillis += 3_600_000;
    cluster.report(id -> GIB, id -> 0);
    assertThat(cluster.look().decisions())
        .anyMatch(decision -> decision instanceof Decision.Move move && move.due() == due);
  }

  @Test
  void copiesAreInDifferentZonesAndStayThere() {
    TestCluster cluster = new TestCluster("a1", "b1", "c1", "a2", "b2", "c2");
    cluster.label("a", "b", "c");
    cluster.create("chat", 3, 30);
    assertThat(cluster.partitions("chat")).allMatch(partition -> zones(partition).size() == 3);
    assertThat(cluster.nodes).allMatch(node -> Math.abs(cluster.copies(node) - 15) <= 1);
    assertThat(cluster.nodes).allMatch(node -> cluster.led(node) == 5);

    cluster.drain("a1", true);
    cluster.settle();
    assertThat(cluster.copies("a2")).isEqualTo(30);
    assertThat(cluster.partitions("chat")).allMatch(partition -> zones(partition).size() == 3);
  }

  @Test
  void withoutAZoneCopiesAreMadeInOthersAndComeBackWithIt() {
    TestCluster cluster = new TestCluster("a1", "b1", "c1", "a2", "b2", "c2");
    cluster.label("a", "b", "c");
    cluster.create("chat", 3, 12);
    cluster.settle();
    cluster.alive.removeAll(List.of("a1", "a2"));
    cluster.look();
    cluster.nowMillis += TestCluster.REPLACE_MILLIS;
    List<Decision> repairs = cluster.settle();
    assertThat(TestCluster.moves(repairs))
        .hasSizeGreaterThanOrEqualTo(12)
        .anyMatch(decision -> decision.reason().contains("no node as far from the other copies"));
    assertThat(cluster.partitions("chat"))
        .allMatch(partition -> partition.replicas().size() == 3)
        .allMatch(partition -> zones(partition).equals(Set.of("b", "c")));

    cluster.alive.addAll(List.of("a1", "a2"));
    cluster.settle();
    assertThat(cluster.partitions("chat")).allMatch(partition -> zones(partition).size() == 3);
  }

  @Test
  void copiesFollowNoLabelsBeforeAllNodesHaveOne() {
    TestCluster cluster = new TestCluster("n1", "n2", "n3", "n4", "n5");
    cluster.create("chat", 3, 10);
    cluster.settle();
    cluster.label("", "", "", "", "b");
    assertThat(TestCluster.moves(cluster.settle())).isEmpty();
    assertThat(cluster.look().notes()).anyMatch(note -> note.contains("set node.zone on all"));
  }

  @Test
  void aZoneWithoutRoomForACopyOfEverythingGetsNoMoreThanItsShare() {
    TestCluster cluster = new TestCluster("a1", "a2", "a3", "a4", "b1");
    cluster.create("chat", 3, 40);
    cluster.report(id -> 25 * GIB, id -> 0);
    cluster.settle();
    cluster.label("a", "a", "a", "a", "b");
    assertThat(spreading(cluster)).as("1,000 of 1,024 GiB").isEmpty();
    cluster.report(id -> 10 * GIB, id -> 0);
    cluster.settle();
    assertThat(cluster.copies("b1")).isEqualTo(40);
  }

  private static List<Decision> spreading(TestCluster cluster) {
    return cluster.settle().stream()
        .filter(decision -> decision instanceof Decision.Move move && move.due() == Due.SPREAD)
        .toList();
  }

  @Test
  void nodesThatTakeOverWhatALostOneHadKeepRoomForWrites() {
    TestCluster cluster = new TestCluster("n1", "n2", "n3", "n4");
    cluster.create("chat", 3, 1);
    cluster.nodes.forEach(node -> cluster.free.put(node, TestCluster.DISK_BYTES / 10));
    cluster.report(id -> GIB, id -> 0);
    cluster.lookUntilReady();
    cluster.alive.remove(cluster.partition(1).replicas().getLast());
    cluster.look();
    cluster.nowMillis += TestCluster.REPLACE_MILLIS;
    assertThat(cluster.look().decisions()).isEmpty();
    cluster.nodes.forEach(node -> cluster.free.put(node, TestCluster.DISK_BYTES / 5));
    cluster.report(id -> GIB, id -> 0);
    for (int i = 0; i < 10; i++) {
      cluster.look(); // Disks are not looked at each time.
    }
    assertThat(TestCluster.moves(cluster.look().decisions())).hasSize(1);
  }

  private static Set<String> zones(PartitionDescriptor partition) {
    return partition.replicas().stream()
        .map(node -> node.substring(0, 1))
        .collect(Collectors.toSet());
  }

  @Test
  void aSpreadIsBestIfPlacesAreUsedEvenly() {
    NodePlace a = new NodePlace("a", "1");
    NodePlace other = new NodePlace("a", "2");
    NodePlace b = new NodePlace("b", "1");
    assertThat(NodePlace.spread(List.of(a, b, a)))
        .isGreaterThan(NodePlace.spread(List.of(a, other, a)))
        .isLessThan(NodePlace.spread(List.of(a, b, other)));
    assertThat(NodePlace.spread(List.of(a, a, b, b)))
        .isGreaterThan(NodePlace.spread(List.of(a, a, a, b)));
  }
}
