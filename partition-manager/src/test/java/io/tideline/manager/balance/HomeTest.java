package io.tideline.manager.balance;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.manager.CatalogVoters;
import io.tideline.manager.NodePlace;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.CatalogOutcome;
import io.tideline.proto.internal.v1.HomeZones;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.LongUnaryOperator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The balancer in a cluster with a home. A node's zone is the first letter of its id. */
final class HomeTest {

  private static TestCluster cluster(String nodes) {
    TestCluster cluster = new TestCluster(nodes.split(" "));
    cluster.label(cluster.nodes.stream().map(id -> id.substring(0, 1)).toArray(String[]::new));
    return cluster;
  }

  private static CatalogChange home(String... zones) {
    return CatalogChange.newBuilder()
        .setHome(HomeZones.newBuilder().addAllZones(List.of(zones)))
        .build();
  }

  private static void settle(TestCluster cluster, LongUnaryOperator load) {
    for (int round = 0; round < 6; round++) {
      cluster.report(id -> (id % 7) << 27, load);
      cluster.settle();
    }
  }

  /** The zones of the replicas in order, then that of the leader. */
  private static Set<String> layouts(TestCluster cluster) {
    return cluster.partitions("chat").stream()
        .map(partition -> partition.replicas().stream().map(id -> id.substring(0, 1)).toList())
        .map(zones -> String.join("", zones.stream().sorted().toList()) + ">" + zones.getFirst())
        .collect(Collectors.toSet());
  }

  @ParameterizedTest
  @CsvSource({
    "e1 e2 e3 w1 w2 w3, 3, eew>e, eww>w",
    "e1 e2 e3 e4 w1 w2 w3, 5, eeeww>e, eewww>w",
    "e1 e2 e3 n1 n2 w1 w2, 5, eenww>e, eenww>w",
    "e1 e2 n1 n2 w1 w2, 3, enw>e, enw>w",
  })
  void layoutsAndLeadersHoldThroughSplitsLoadADrainAndASwitch(
      String nodes, int replicas, String layout, String switched) {
    TestCluster cluster = cluster(nodes);
    cluster.apply(home("e", "w"));
    cluster.create("chat", replicas, 24);
    assertThat(layouts(cluster)).as("as created").containsExactly(layout);

    settle(cluster, _ -> 100);
    for (PartitionDescriptor partition : cluster.partitions("chat").subList(1, 9)) {
      cluster.splitAtOnce(
          partition.partitionId(), new String(partition.start(), StandardCharsets.UTF_8) + "5");
    }
    Random random = new Random(79);
    Map<Long, Long> loads = new HashMap<>();
    LongUnaryOperator uneven =
        id -> loads.computeIfAbsent(id, _ -> random.nextInt(10) == 0 ? 5_000L : 200L);
    settle(cluster, uneven);
    assertThat(layouts(cluster)).containsExactly(layout);
    assertThat(cluster.nodes)
        .filteredOn(id -> id.startsWith("e"))
        .allMatch(id -> cluster.led(id) > 0);

    cluster.drain("e1", true);
    settle(cluster, uneven);
    assertThat(cluster.copies("e1")).isZero();
    assertThat(layouts(cluster)).containsExactly(layout);

    cluster.drain("e1", false);
    cluster.apply(home("w", "e"));
    settle(cluster, uneven);
    assertThat(layouts(cluster)).containsExactly(switched);
  }

  @Test
  void aZoneThatIsSilentForAnHourKeepsItsReplicasUntilItIsDrained() {
    TestCluster cluster = cluster("e1 e2 e3 w1 w2");
    cluster.apply(home("e", "w"));
    cluster.create("chat", 3, 12);
    settle(cluster, _ -> 100);

    cluster.alive.removeAll(List.of("w1", "w2"));
    for (int second = 0; second < 3_600; second++) {
      assertThat(TestCluster.moves(cluster.look().decisions())).isEmpty();
    }
    assertThat(cluster.balancer.lost()).isEmpty();
    assertThat(cluster.look().waiting().getFirst().reason()).contains("like all of zone w");

    cluster.alive.add("w1");
    for (int second = 0; second < 200; second++) {
      assertThat(TestCluster.moves(cluster.look().decisions()))
          .as("w2 has its time to follow")
          .isEmpty();
    }

    cluster.alive.remove("w1");
    cluster.drain("w1", true);
    cluster.drain("w2", true);
    settle(cluster, _ -> 100);
    assertThat(layouts(cluster)).containsExactly("eee>e");
  }

  @Test
  void leadersGoHomeWhileBalancingIsOff() {
    TestCluster cluster = cluster("e1 n1 w1");
    cluster.create("chat", 3, 9);
    cluster.apply(CatalogChange.newBuilder().setBalance(false));
    cluster.apply(home("w"));

    settle(cluster, _ -> 100);

    assertThat(layouts(cluster)).containsExactly("enw>w");
  }

  @Test
  void spareVotesOfTheCatalogGoHome() {
    TestCluster cluster = cluster("e1 e2 w1 w2");
    cluster.apply(home("w", "e"));

    assertThat(
            CatalogVoters.choose(
                cluster.nodes,
                List.of("e1", "e2", "w1"),
                Set.of(),
                NodePlace.of(cluster.image.nodes())))
        .containsExactlyInAnyOrder("e1", "w1", "w2");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {"e,s|names 's', but the nodes are in the zones [e, w]", "e,w,e|names 'e' twice"})
  void aWrongListIsRefused(String zones, String problem) {
    CatalogOutcome outcome = cluster("e1 w1").image.apply(home(zones.split(",", -1)), 0).outcome();

    assertThat(outcome.getInvalid().getProblem()).startsWith(problem);
  }

  @Test
  void evenLoadAtHomeIsNoOverload() {
    TestCluster cluster = cluster("e1 e2 w1 w2");
    cluster.apply(home("e", "w"));
    cluster.create("chat", 3, 24);

    settle(cluster, _ -> 1_000);

    assertThat(cluster.look().notes()).isEmpty();
    assertThat(cluster.led("e1")).isEqualTo(cluster.led("e2")).isEqualTo(12);
  }
}
