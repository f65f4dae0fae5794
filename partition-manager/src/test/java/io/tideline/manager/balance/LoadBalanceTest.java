package io.tideline.manager.balance;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.manager.PartitionDescriptor;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.NodeReport;
import io.tideline.proto.internal.v1.PartitionReport;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What moves because of load, and what stays. */
final class LoadBalanceTest {

  private static final long GIB = 1L << 30;

  private final Map<Long, Long> writes = new HashMap<>();
  private final Map<Long, Long> bytes = new HashMap<>();

  private void report(TestCluster cluster) {
    cluster.report(id -> bytes.getOrDefault(id, 0L), id -> writes.getOrDefault(id, 0L));
  }

  @Test
  void leadersGoFirstBecauseTheyCostNothing() {
    TestCluster cluster = new TestCluster("n1", "n2", "n3", "n4", "n5");
    cluster.create("chat", 3, 200);
    for (PartitionDescriptor partition : cluster.partitions("chat")) {
      writes.put(
          partition.partitionId(), partition.replicas().getFirst().equals("n1") ? 400L : 120L);
    }
    report(cluster);
    List<Decision> decisions = cluster.settle();
    assertThat(decisions).hasSizeGreaterThan(40);
    assertThat(decisions.subList(0, 40))
        .allMatch(Decision.Lead.class::isInstance)
        .allMatch(decision -> decision.reason().contains("and the mean is"));
    assertThat(imbalance(cluster)).isLessThan(1.11);
  }

  @Test
  void leadersWithLittleLoadGoBeforeAnyCopyDoes() {
    TestCluster cluster = withLoadThatOnlyTheFirstCanLead(12, 1_000);
    assertThat(pass(cluster, 120)).isNotEmpty().allMatch(Decision.Lead.class::isInstance);
    assertThat(imbalance(cluster)).isLessThan(1.11);
  }

  @Test
  void noCopyGoesBecauseOfLoadThatLeadersHaveTakenAway() {
    TestCluster cluster = withLoadThatOnlyTheFirstCanLead(50, 265);
    assertThat(pass(cluster, 120)).isNotEmpty().allMatch(Decision.Lead.class::isInstance);
    assertThat(imbalance(cluster)).as("too little for copies").isBetween(1.10, 1.13);
  }

  /** All have as many copies, and share 300 partitions with a load of 100 each. */
  private TestCluster withLoadThatOnlyTheFirstCanLead(int partitions, long each) {
    TestCluster cluster = new TestCluster("n1", "n2", "n3");
    cluster.create("chat", 3, 300);
    cluster.create("hot", 1, partitions, List.of("n1"));
    cluster.create("cold", 1, 2 * partitions, List.of("n2", "n3"));
    cluster.partitions("chat").forEach(one -> writes.put(one.partitionId(), 100L));
    cluster.partitions("hot").forEach(one -> writes.put(one.partitionId(), each));
    return cluster;
  }

  @Test
  void idleLeadersStayWithABusyPartitionThatCannotGo() {
    TestCluster cluster = new TestCluster("n1", "n2", "n3");
    cluster.create("chat", 3, 30);
    cluster.create("single", 1, 3);
    for (PartitionDescriptor one : cluster.partitions("single")) {
      writes.put(one.partitionId(), one.isOn("n1") ? 160_000L : 100_000L);
    }
    assertThat(pass(cluster, 60)).isEmpty();
  }

  @Test
  void copiesWithTheMostLoadForTheirBytesGoIfNobodyElseCanLead() {
    TestCluster cluster = new TestCluster("n1", "n2", "n3");
    cluster.create("hot", 1, 20, List.of("n1"));
    cluster.create("cold", 1, 40, List.of("n2", "n3"));
    for (long id = 1; id <= 60; id++) {
      writes.put(id, id <= 20 ? 1_000L : 0);
      bytes.put(id, id > 20 ? 10 * GIB : id % 2 == 0 ? GIB / 4 : 20 * GIB);
    }
    report(cluster);
    List<Decision> moves =
        TestCluster.moves(cluster.settle()).stream()
            .filter(move -> ((Decision.Move) move).due() == Due.LOAD)
            .toList();
    assertThat(moves).hasSizeGreaterThan(10);
    assertThat(moves.subList(0, 10)).as("small ones").allMatch(move -> move.partitionId() % 2 == 0);
  }

  @Test
  void aPartitionThatIsNearlyAllTheLoadStaysAndThatIsSaid() {
    TestCluster cluster = new TestCluster("n1", "n2", "n3", "n4", "n5");
    cluster.create("chat", 3, 5);
    writes.put(1L, 100_000L);
    cluster.remarks.put(
        1L, PartitionReport.newBuilder().setHotTimeline("(7)").setHotTimelinePercent(83).build());
    report(cluster);
    Plan plan = cluster.look();
    for (int i = 0; i < 60 && plan.notes().isEmpty(); i++) {
      plan = cluster.look();
      assertThat(TestCluster.moves(plan.decisions())).isEmpty();
    }
    String leader = cluster.partition(1).replicas().getFirst();
    assertThat(plan.notes()).anyMatch(note -> note.startsWith(leader + " serves a load of"));
    assertThat(plan.notes())
        .contains(
            "timeline (7) of store chat has 83 % of the load of partition 1, and is never divided");
  }

  @Test
  void aCopyThatDoesNotAnswerItsLeaderIsNotAskedToLeadThoughItsNodeIsWell() {
    TestCluster cluster = new TestCluster("n1", "n2", "n3");
    cluster.create("chat", 3, 6);
    for (long id : ledBy(cluster, "n1")) {
      writes.put(id, 10_000L);
      cluster.remarks.put(
          id, PartitionReport.newBuilder().addAbsentMembers("n2").addAbsentMembers("n3").build());
    }
    assertThat(pass(cluster, 10)).isEmpty();
    assertThat(cluster.look().notes())
        .anyMatch(note -> note.startsWith("n2 cannot lead partition"));

    cluster.remarks.replaceAll(
        (id, before) -> PartitionReport.newBuilder().addAbsentMembers("n2").build());
    assertThat(pass(cluster, 3))
        .singleElement()
        .matches(decision -> decision instanceof Decision.Lead lead && lead.to().equals("n3"));
  }

  @Test
  void ofTwoHotPartitionsOnOneNodeOneGoes() {
    TestCluster cluster = new TestCluster("n1", "n2");
    cluster.create("single", 1, 2, List.of("n1"));
    writes.put(1L, 50_000L);
    writes.put(2L, 50_000L);
    report(cluster);
    assertThat(TestCluster.moves(cluster.settle())).hasSize(1);
  }

  /** Though one node has nearly all of it. */
  @Test
  void aFewCallsASecondMoveNothing() {
    for (int replicas : new int[] {1, 3}) {
      TestCluster cluster = new TestCluster("n1", "n2", "n3");
      cluster.create("chat", replicas, 300);
      cluster.partitions("chat").stream()
          .filter(one -> one.replicas().getFirst().equals("n1"))
          .limit(2)
          .forEach(one -> writes.put(one.partitionId(), 20L));
      report(cluster);
      assertThat(cluster.settle()).isEmpty();
    }
  }

  /** The floor is for the difference to the mean, not for all that a node serves. */
  @Test
  void aNodeThatServesJustMoreThanTheFloorAboveTheMeanIsRelieved() {
    TestCluster cluster = new TestCluster("n1", "n2", "n3");
    cluster.create("chat", 3, 30);
    ledBy(cluster, "n1").subList(0, 2).forEach(id -> writes.put(id, 60L));
    writes.put(ledBy(cluster, "n2").getFirst(), 60L);
    assertThat(pass(cluster, 3))
        .singleElement()
        .matches(decision -> decision instanceof Decision.Lead lead && lead.to().equals("n3"));
  }

  private static List<Long> ledBy(TestCluster cluster, String node) {
    return cluster.partitions("chat").stream()
        .filter(one -> one.replicas().getFirst().equals(node))
        .map(PartitionDescriptor::partitionId)
        .toList();
  }

  /** Nodes tell and the balancer looks for so many seconds; returns what it has decided. */
  private List<Decision> pass(TestCluster cluster, int seconds) {
    List<Decision> all = new ArrayList<>();
    for (int i = 0; i < seconds; i++) {
      report(cluster);
      List<Decision> decisions = cluster.look().decisions();
      decisions.forEach(cluster::begin);
      decisions.forEach(cluster::end);
      all.addAll(decisions);
    }
    return all;
  }

  @Test
  void smallDifferencesAreEvenedOutOnlyWhenLoadIsSteady() {
    TestCluster cluster = new TestCluster("n1", "n2", "n3");
    cluster.create("chat", 3, 60);
    assertThat(pass(cluster, 20)).isEmpty();
    cluster.partitions("chat").forEach(one -> writes.put(one.partitionId(), 1_000L));
    ledBy(cluster, "n1").forEach(id -> writes.put(id, 1_550L));
    assertThat(pass(cluster, 15)).isEmpty();
    assertThat(pass(cluster, 2)).isNotEmpty();
  }

  @Test
  void aLeaderGoesBackForNewLoadButNotForLoadThatFlips() {
    TestCluster cluster = new TestCluster("n1", "n2");
    cluster.create("chat", 2, 4);
    long shared = ledBy(cluster, "n1").getFirst();
    long ofFirst = ledBy(cluster, "n1").getLast();
    long ofSecond = ledBy(cluster, "n2").getFirst();
    // Only the shared one helps, and whoever leads it has too much half of the time.
    writes.put(shared, 1_000L);
    List<Decision> flipping = new ArrayList<>();
    for (int turn = 0; turn < 40; turn++) {
      writes.put(ofFirst, turn % 2 == 0 ? 3_000L : 0);
      writes.put(ofSecond, turn % 2 == 0 ? 0 : 3_000L);
      List<Decision> decisions = pass(cluster, 5);
      flipping.addAll(turn < 4 ? List.of() : decisions);
    }
    assertThat(flipping).isEmpty();

    writes.put(ofFirst, 0L);
    writes.put(ofSecond, 0L);
    assertThat(pass(cluster, 20)).isEmpty();
    String leader = cluster.partition(shared).replicas().getFirst();
    writes.put(leader.equals("n1") ? ofFirst : ofSecond, 3_000L);
    assertThat(pass(cluster, 3)).singleElement().matches(one -> one.partitionId() == shared);
  }

  /** If the node that should lead a part is late, the one that led the whole does. */
  @Test
  void aBusyPartThatIsNotTakenOverCountsWhereItIsLed() {
    TestCluster cluster = new TestCluster("n1", "n2", "n3");
    cluster.create("chat", 3, 1);
    List<String> whole = cluster.partition(1).replicas();
    String leader = whole.getFirst();
    writes.putAll(Map.of(1L, 2_000L, 2L, 1_000L, 3L, 1_000L));
    assertThat(pass(cluster, 1)).isEmpty();
    cluster.split(1, "00000x");
    cluster.stubborn.put(3L, leader);
    assertThat(pass(cluster, 4)).as("it may be about to").isEmpty();
    assertThat(pass(cluster, 1))
        .anyMatch(one -> one.partitionId() == 3 && one.reason().contains("does not take over"));
    assertThat(cluster.partition(2).replicas().getFirst())
        .as("the other part goes instead, and not to the node that did not take over")
        .isEqualTo(whole.getLast());
  }

  @Test
  void aPartThatHasJustMovedIsNotTakenBack() {
    TestCluster cluster = new TestCluster("n1", "n2", "n3", "n4");
    cluster.create("chat", 3, 1, List.of("n1", "n2", "n3"));
    writes.putAll(Map.of(1L, 2_000L, 2L, 1_000L, 3L, 1_000L));
    assertThat(pass(cluster, 1)).isEmpty();
    cluster.split(1, "00000x");
    cluster.apply(CatalogChange.newBuilder().setForgetPartition(1));
    List<String> nodes = cluster.partition(3).replicas();
    Decision move = new Decision.Move(3, nodes.getFirst(), "n4", Due.LOAD, "");
    cluster.begin(move);
    cluster.stubborn.put(3L, nodes.getLast());
    var _ = pass(cluster, 4);
    cluster.end(move);
    assertThat(pass(cluster, 2)).noneMatch(one -> one.reason().contains("does not take over"));
  }

  @Test
  void aPartIsNotTakenForEmptyBeforeItsLeaderHasReported() {
    TestCluster cluster = new TestCluster("n1", "n2", "n3");
    cluster.create("chat", 3, 1);
    ClusterState state = new ClusterState(0);
    bytes.put(1L, 8 * GIB);
    report(cluster);
    update(state, cluster);
    cluster.split(1, "00000x");
    update(state, cluster);
    assertThat(state.node("n1").size).isGreaterThanOrEqualTo(8 * GIB);
  }

  @Test
  void aSwampedNodeSendsNoCopyWhoseLeaderCouldGo() {
    TestCluster cluster = new TestCluster("n1", "n2", "n3", "n4", "n5");
    cluster.create("chat", 3, 50);
    cluster.partitions("chat").forEach(one -> writes.put(one.partitionId(), 800L));
    writes.put(ledBy(cluster, "n1").getFirst(), 10_000L);
    assertThat(pass(cluster, 3)).isNotEmpty().allMatch(Decision.Lead.class::isInstance);
  }

  @Test
  void loadThatEndsWhileItIsHandedOverIsSoonForgotten() {
    TestCluster cluster = new TestCluster("n1", "n2", "n3");
    cluster.create("chat", 3, 1);
    ClusterState state = new ClusterState(0);
    writes.put(1L, 5_000L);
    report(cluster);
    update(state, cluster);
    List<String> nodes = cluster.partition(1).replicas();
    cluster.begin(new Decision.Lead(1, nodes.getFirst(), nodes.getLast(), ""));
    writes.put(1L, 0L);
    report(cluster);
    update(state, cluster);
    assertThat(state.node(nodes.getLast()).served).isEqualTo(5_000);
    cluster.nowMillis += 2_000;
    report(cluster);
    update(state, cluster);
    assertThat(state.node(nodes.getLast()).served).isZero();
  }

  /** A new leader measures for some seconds before it knows the load. */
  @Test
  void aPartitionThatWasJustHandedOverIsNotTakenForIdle() {
    TestCluster cluster = new TestCluster("n1", "n2", "n3");
    cluster.create("chat", 3, 12);
    String hot = cluster.partition(1).replicas().getFirst();
    cluster
        .partitions("chat")
        .forEach(one -> writes.put(one.partitionId(), one.replicas().contains(hot) ? 1_000L : 0L));
    cluster
        .partitions("chat")
        .forEach(
            one ->
                writes.put(
                    one.partitionId(), one.replicas().getFirst().equals(hot) ? 5_000L : 1_000L));
    report(cluster);
    List<Decision> given = List.of();
    while (given.isEmpty()) {
      given = cluster.look().decisions();
    }
    given.forEach(cluster::begin);
    given.forEach(decision -> writes.put(decision.partitionId(), 0L));
    report(cluster);
    for (int i = 0; i < 3; i++) {
      assertThat(cluster.look().decisions()).isEmpty();
    }
  }

  /** The parts have no leaders at first, and then those measure for some seconds. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void partsOfASplitPartitionAreNotTakenForIdle(boolean isQuickerThanALook) {
    TestCluster cluster = new TestCluster("n1", "n2", "n3");
    cluster.create("chat", 3, 12);
    for (PartitionDescriptor partition : cluster.partitions("chat")) {
      writes.put(partition.partitionId(), 1_000L);
    }
    writes.put(1L, 4_000L);
    writes.put(2L, 4_000L);
    writes.put(3L, 4_000L);
    report(cluster);
    assertThat(cluster.settle()).as("each node has one of the hot ones").isEmpty();
    if (isQuickerThanALook) {
      cluster.splitAtOnce(1, "00000x");
    } else {
      cluster.split(1, "00000x");
    }
    List<Decision> given = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      List<Decision> decisions = cluster.look().decisions();
      decisions.forEach(cluster::begin);
      given.addAll(decisions);
    }
    assertThat(given)
        .singleElement()
        .as("one of the two parts, which leaves each node with as much")
        .matches(decision -> decision.partitionId() > 12);
  }

  /** A successor may lead, and tell so, before the catalog says that the split is over. */
  @Test
  void whatLeadersTellTooEarlyIsNotForgotten() {
    TestCluster cluster = new TestCluster("n1", "n2", "n3");
    cluster.create("chat", 3, 1);
    report(cluster);
    ClusterState state = new ClusterState(0);
    String leader = cluster.partition(1).replicas().getFirst();
    var report =
        NodeReport.newBuilder()
            .setNodeId(leader)
            .setBoot(2)
            .setSequence(1)
            .setFull(true)
            .addPartitions(PartitionReport.newBuilder().setPartitionId(2).setWriteLoad(5_000));
    cluster.load.accept(report.build(), cluster.nowMillis);
    update(state, cluster);
    cluster.split(1, "00000x");
    update(state, cluster);
    assertThat(state.node(leader).load).isGreaterThanOrEqualTo(5_000);
  }

  private static void update(ClusterState state, TestCluster cluster) {
    state.update(
        cluster.image,
        cluster.load,
        Set.copyOf(cluster.nodes),
        Set.copyOf(cluster.alive),
        cluster.nowMillis);
  }

  /** As with a copy that is damaged: its node answers, but refuses to lead. */
  @Test
  void aPartitionThatIsNotTakenOverStaysWhereItIsLed() {
    TestCluster cluster = new TestCluster("n1", "n2", "n3");
    cluster.create("chat", 3, 12);
    String hot = cluster.partition(1).replicas().getFirst();
    for (PartitionDescriptor partition : cluster.partitions("chat")) {
      boolean isHot = partition.replicas().getFirst().equals(hot);
      writes.put(partition.partitionId(), isHot ? 2_000L : 500L);
      if (isHot) {
        cluster.stubborn.put(partition.partitionId(), hot);
      }
    }
    List<Decision> given = new ArrayList<>();
    for (int i = 0; i < 300; i++) {
      report(cluster);
      List<Decision> decisions = cluster.look().decisions();
      decisions.forEach(cluster::begin);
      given.addAll(decisions);
    }
    assertThat(given).anyMatch(decision -> decision.reason().contains("does not take over"));
    assertThat(cluster.led(hot)).as("as it is").isEqualTo(4);
  }

  @Test
  void anEarlierDecisionDoesNotTakeBackALaterOneForTheSameNode() {
    TestCluster cluster = new TestCluster("n1", "n2");
    cluster.create("chat", 2, 4);
    long shared = ledBy(cluster, "n1").getFirst();
    long ofFirst = ledBy(cluster, "n1").getLast();
    long ofSecond = ledBy(cluster, "n2").getFirst();
    writes.putAll(Map.of(shared, 1_000L, ofFirst, 3_000L));
    assertThat(pass(cluster, 60)).hasSize(1);
    writes.putAll(Map.of(ofFirst, 0L, ofSecond, 3_000L));
    assertThat(pass(cluster, 59)).hasSize(1);
    // It goes to n2 once more, a moment before the first time is two minutes ago.
    writes.putAll(Map.of(ofFirst, 3_000L, ofSecond, 0L));
    cluster.stubborn.put(shared, "n1");
    assertThat(pass(cluster, 10)).hasSize(1);
  }

  @Test
  void nothingIsEvenedOutBeforeNodesHaveToldTheirLoad() {
    TestCluster cluster = new TestCluster("n1", "n2", "n3");
    cluster.create("single", 1, 20, List.of("n1"));
    for (int i = 0; i < 30; i++) {
      Plan plan = cluster.look();
      assertThat(plan.decisions()).isEmpty();
      assertThat(plan.notes()).singleElement().asString().contains("0 %");
    }
    assertThat(cluster.look().decisions()).as("they may be silent for long").isNotEmpty();

    cluster.balancer = new Balancer(TestCluster.REPLACE_MILLIS);
    assertThat(cluster.look().decisions()).as("another node leads the catalog").isEmpty();
    report(cluster);
    assertThat(cluster.look().decisions()).isNotEmpty();
  }

  /**
   * Each decision because of load lowers the sum of the squares, so there is a last one, whatever
   * the loads are.
   */
  @Test
  void eachDecisionHelpsAndThereIsALastOne() {
    SplittableRandom random = new SplittableRandom(7);
    for (int run = 0; run < 10; run++) {
      TestCluster cluster = new TestCluster("n1", "n2", "n3", "n4", "n5", "n6", "n7");
      cluster.create("chat", 3, 100);
      cluster.create("few", 2, 40, List.of("n1", "n2", "n3"));
      for (long id = 1; id <= 140; id++) {
        writes.put(id, (long) Math.min(2_000, Math.exp(5 + 1.5 * random.nextGaussian())));
        bytes.put(id, random.nextLong(GIB));
      }
      report(cluster);
      int quiet = 0;
      int decided = 0;
      while (quiet < 100) {
        List<Decision> decisions = cluster.look().decisions();
        quiet = decisions.isEmpty() ? quiet + 1 : 0;
        double before = squares(cluster);
        for (Decision decision : decisions) {
          cluster.begin(decision);
          cluster.end(decision);
        }
        if (!decisions.isEmpty()
            && decisions.stream()
                .allMatch(one -> !(one instanceof Decision.Move move) || move.due() == Due.LOAD)) {
          assertThat(squares(cluster)).as("%s", decisions).isLessThan(before);
        }
        decided += decisions.size();
        assertThat(decided).isLessThan(5_000);
      }
      assertThat(imbalance(cluster)).as("run %s", run).isLessThan(1.2);
    }
  }

  /** Burdens of the nodes, as the balancer counts them. */
  private Map<String, Double> burdens(TestCluster cluster) {
    Map<String, Double> loads = new TreeMap<>();
    Map<String, Double> served = new TreeMap<>();
    cluster.nodes.forEach(node -> loads.put(node, 0.0));
    cluster.nodes.forEach(node -> served.put(node, 0.0));
    for (var store : cluster.image.stores()) {
      for (PartitionDescriptor partition : store.partitions()) {
        PartitionState state = new PartitionState(partition);
        state.writes = writes.getOrDefault(partition.partitionId(), 0L);
        for (String node : partition.replicas()) {
          boolean leads = partition.replicas().getFirst().equals(node);
          loads.merge(node, (double) (leads ? state.leading() : state.following()), Double::sum);
          served.merge(node, (double) (leads ? state.served() : 0), Double::sum);
        }
      }
    }
    Mean mean = new Mean(0, mean(loads), mean(served));
    loads.replaceAll((node, load) -> mean.burden(load, served.get(node)));
    return loads;
  }

  private static double mean(Map<String, Double> of) {
    return of.values().stream().mapToDouble(each -> each).average().orElseThrow();
  }

  private double squares(TestCluster cluster) {
    return burdens(cluster).values().stream().mapToDouble(load -> load * load).sum();
  }

  private double imbalance(TestCluster cluster) {
    var loads = burdens(cluster).values().stream().mapToDouble(load -> load).summaryStatistics();
    return loads.getMax() / loads.getAverage();
  }
}
