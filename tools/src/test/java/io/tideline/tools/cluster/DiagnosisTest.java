package io.tideline.tools.cluster;

import static io.tideline.tools.cluster.Replicas.damaged;
import static io.tideline.tools.cluster.Replicas.failed;
import static io.tideline.tools.cluster.Replicas.follower;
import static io.tideline.tools.cluster.Replicas.followerOfNobody;
import static io.tideline.tools.cluster.Replicas.inRole;
import static io.tideline.tools.cluster.Replicas.leader;
import static io.tideline.tools.cluster.Replicas.leaderOfFew;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.NodeInfo;
import io.tideline.client.PartitionStatus;
import io.tideline.client.ReplicaListing;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DiagnosisTest {

  private static final long LAG_MAX = 50;

  private static NodeInfo node(String id, boolean alive) {
    return new NodeInfo(
        id,
        id + ":7420",
        id + ":7421",
        id + ":7422",
        alive,
        List.of(),
        false,
        0,
        0,
        0,
        "",
        "",
        List.of());
  }

  @Test
  void onlyLoopbackIsOffTheNetwork() {
    assertThat(List.of("127.0.0.2", "localhost", "[::1]"))
        .noneMatch(host -> Diagnosis.isOnNetwork(node(host, true)));
    assertThat(List.of("0.0.0.0", "10.0.0.1", "db1", "127.example.org"))
        .allMatch(host -> Diagnosis.isOnNetwork(node(host, true)));
  }

  private static List<Diagnosis.Problem> problems(PartitionStatus... replicas) {
    return Diagnosis.of(
        List.of(node("node-1", true), node("node-2", true), node("node-3", true)),
        PartitionView.of(new ReplicaListing(List.of(replicas), List.of())),
        LAG_MAX);
  }

  @Test
  void aClusterWhoseFollowersKeepUpIsHealthy() {
    List<Diagnosis.Problem> problems =
        problems(leader("node-1", 1, 100), follower("node-2", 50), follower("node-3", 100));

    assertThat(problems).isEmpty();
    assertThat(Diagnosis.state(problems)).isEqualTo(Diagnosis.State.HEALTHY);
  }

  @Test
  void aFollowerThatIsFartherBehindThanAllowedDegrades() {
    List<Diagnosis.Problem> problems =
        problems(leader("node-1", 1, 100), follower("node-2", 49), follower("node-3", 100));

    assertThat(problems)
        .extracting(Diagnosis.Problem::what)
        .containsExactly("partition 7 of chat on node-2 is 51 entries behind");
    assertThat(Diagnosis.state(problems)).isEqualTo(Diagnosis.State.DEGRADED);
  }

  @Test
  void aNodeThatDoesNotAnswerDegrades() {
    List<Diagnosis.Problem> problems =
        Diagnosis.of(List.of(node("node-1", true), node("node-2", false)), List.of(), LAG_MAX);

    assertThat(problems)
        .extracting(Diagnosis.Problem::what)
        .containsExactly("node node-2 does not answer on node-2:7420");
    assertThat(Diagnosis.state(problems)).isEqualTo(Diagnosis.State.DEGRADED);
  }

  @Test
  void whatANodeWarnsOfDegrades() {
    NodeInfo full =
        new NodeInfo(
            "node-1",
            "a:7420",
            "a:7421",
            "a:7422",
            true,
            List.of("refuses writes"),
            false,
            0,
            0,
            0,
            "",
            "",
            List.of());

    List<Diagnosis.Problem> problems = Diagnosis.of(List.of(full), List.of(), LAG_MAX);

    assertThat(problems)
        .extracting(Diagnosis.Problem::what)
        .containsExactly("node node-1: refuses writes");
    assertThat(Diagnosis.state(problems)).isEqualTo(Diagnosis.State.DEGRADED);
  }

  @Test
  void aFailedReplicaDegradesAndSaysWhy() {
    List<Diagnosis.Problem> problems =
        problems(leader("node-1", 1, 100), failed("node-2", "bad block"), follower("node-3", 100));

    assertThat(problems)
        .extracting(Diagnosis.Problem::what)
        .containsExactly("partition 7 of chat has failed on node-2: bad block");
    assertThat(Diagnosis.state(problems)).isEqualTo(Diagnosis.State.DEGRADED);
  }

  @Test
  void damagedTablesDegrade() {
    List<Diagnosis.Problem> problems =
        problems(leader("node-1", 1, 100), damaged("node-2", 3), follower("node-3", 100));

    assertThat(problems)
        .extracting(Diagnosis.Problem::what)
        .containsExactly("partition 7 of chat has 3 damaged tables on node-2");
  }

  @Test
  void aReplicaWithoutAVoteDegradesHoweverLittleItIsBehind() {
    List<Diagnosis.Problem> problems =
        problems(leader("node-1", 1, 100), inRole("node-2", "LEARNER"), follower("node-3", 100));

    assertThat(problems)
        .extracting(Diagnosis.Problem::what)
        .containsExactly("partition 7 of chat on node-2 has no vote until it has caught up");
    assertThat(problems.getFirst().advice()).contains("keep all other nodes");
    assertThat(Diagnosis.state(problems)).isEqualTo(Diagnosis.State.DEGRADED);
  }

  @Test
  void copiesThatAcknowledgeNoWritesDegradeHoweverLittleTheyAreBehind() {
    assertThat(
            problems(
                leader("node-1", 1, 100),
                inRole("node-2", "CATCHING_UP"),
                followerOfNobody("node-3")))
        .extracting(Diagnosis.Problem::what)
        .containsExactly(
            "partition 7 of chat on node-2 is catching up and acknowledges no writes yet",
            "partition 7 of chat on node-3 hears from no leader");
  }

  @ParameterizedTest
  @ValueSource(strings = {"STARTING", "STOPPED", "CANDIDATE"})
  void aReplicaThatDoesNotFollowDegrades(String role) {
    List<Diagnosis.Problem> problems =
        problems(leader("node-1", 1, 100), inRole("node-2", role), follower("node-3", 100));

    assertThat(problems)
        .extracting(Diagnosis.Problem::what)
        .containsExactly("partition 7 of chat on node-2 is " + role);
    assertThat(Diagnosis.state(problems)).isEqualTo(Diagnosis.State.DEGRADED);
  }

  @Test
  void aReplicaThatDoesNotRunOnANodeThatAnswersDegrades() {
    List<Diagnosis.Problem> problems = problems(leader("node-1", 1, 100), follower("node-2", 100));

    assertThat(problems)
        .extracting(Diagnosis.Problem::what)
        .containsExactly("partition 7 of chat does not run on node-3");
    assertThat(Diagnosis.state(problems)).isEqualTo(Diagnosis.State.DEGRADED);
  }

  @Test
  void fewerCopiesThanTheStoreAsksForDegrade() {
    List<Diagnosis.Problem> problems =
        problems(leaderOfFew("node-1", 5), follower("node-2", 100), follower("node-3", 100));

    assertThat(problems)
        .extracting(Diagnosis.Problem::what)
        .containsExactly("partition 7 of chat has 3 of the 5 copies that its store asks for");
    assertThat(Diagnosis.state(problems)).isEqualTo(Diagnosis.State.DEGRADED);
  }

  @Test
  void withoutALeaderThePartitionIsUnavailableWhateverElseHolds() {
    List<Diagnosis.Problem> problems = problems(follower("node-1", 100), damaged("node-2", 3));

    assertThat(Diagnosis.state(problems)).isEqualTo(Diagnosis.State.UNAVAILABLE);
    assertThat(problems.getFirst().what()).isEqualTo("partition 7 of chat has no leader");
    assertThat(problems.getFirst().advice()).contains("node-3");
  }
}
