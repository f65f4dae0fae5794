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
import io.tideline.proto.v1.HealthProblem;
import io.tideline.proto.v1.HealthState;
import io.tideline.server.health.Diagnosis;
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
        .noneMatch(host -> ClusterCommands.Health.isOnNetwork(host + ":7420"));
    assertThat(List.of("0.0.0.0", "10.0.0.1", "db1", "127.example.org"))
        .allMatch(host -> ClusterCommands.Health.isOnNetwork(host + ":7420"));
  }

  private record Verdict(HealthState state, List<HealthProblem> problems) {}

  private static Verdict judge(List<NodeInfo> nodes, List<PartitionView> partitions) {
    Findings found = new Findings(nodes, partitions);
    List<HealthProblem> problems =
        Diagnosis.of(found.nodeStates(), found.partitionStates(), LAG_MAX);
    return new Verdict(Diagnosis.state(problems), problems);
  }

  private static Verdict health(PartitionStatus... replicas) {
    return judge(
        List.of(node("node-1", true), node("node-2", true), node("node-3", true)),
        PartitionView.of(new ReplicaListing(List.of(replicas), List.of())));
  }

  @Test
  void aClusterWhoseFollowersKeepUpIsHealthy() {
    Verdict health =
        health(leader("node-1", 1, 100), follower("node-2", 50), follower("node-3", 100));

    assertThat(health.problems()).isEmpty();
    assertThat(health.state()).isEqualTo(HealthState.HEALTH_STATE_HEALTHY);
  }

  @Test
  void aFollowerThatIsFartherBehindThanAllowedDegrades() {
    Verdict health =
        health(leader("node-1", 1, 100), follower("node-2", 49), follower("node-3", 100));

    assertThat(health.problems())
        .extracting(HealthProblem::getWhat)
        .containsExactly("partition 7 of chat on node-2 is 51 entries behind");
    assertThat(health.state()).isEqualTo(HealthState.HEALTH_STATE_DEGRADED);
  }

  @Test
  void aNodeThatDoesNotAnswerDegrades() {
    Verdict health = judge(List.of(node("node-1", true), node("node-2", false)), List.of());

    assertThat(health.problems())
        .extracting(HealthProblem::getWhat)
        .containsExactly("node node-2 does not answer on node-2:7420");
    assertThat(health.state()).isEqualTo(HealthState.HEALTH_STATE_DEGRADED);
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

    Verdict health = judge(List.of(full), List.of());

    assertThat(health.problems())
        .extracting(HealthProblem::getWhat)
        .containsExactly("node node-1: refuses writes");
    assertThat(health.state()).isEqualTo(HealthState.HEALTH_STATE_DEGRADED);
  }

  @Test
  void aFailedReplicaDegradesAndSaysWhy() {
    Verdict health =
        health(leader("node-1", 1, 100), failed("node-2", "bad block"), follower("node-3", 100));

    assertThat(health.problems())
        .extracting(HealthProblem::getWhat)
        .containsExactly("partition 7 of chat has failed on node-2: bad block");
    assertThat(health.state()).isEqualTo(HealthState.HEALTH_STATE_DEGRADED);
  }

  @Test
  void damagedTablesDegrade() {
    Verdict health =
        health(leader("node-1", 1, 100), damaged("node-2", 3), follower("node-3", 100));

    assertThat(health.problems())
        .extracting(HealthProblem::getWhat)
        .containsExactly("partition 7 of chat has 3 damaged tables on node-2");
  }

  @Test
  void aReplicaWithoutAVoteDegradesHoweverLittleItIsBehind() {
    Verdict health =
        health(leader("node-1", 1, 100), inRole("node-2", "LEARNER"), follower("node-3", 100));

    assertThat(health.problems())
        .extracting(HealthProblem::getWhat)
        .containsExactly("partition 7 of chat on node-2 has no vote until it has caught up");
    assertThat(health.problems().getFirst().getAdvice()).contains("keep all other nodes");
    assertThat(health.state()).isEqualTo(HealthState.HEALTH_STATE_DEGRADED);
  }

  @Test
  void copiesThatAcknowledgeNoWritesDegradeHoweverLittleTheyAreBehind() {
    assertThat(
            health(
                    leader("node-1", 1, 100),
                    inRole("node-2", "CATCHING_UP"),
                    followerOfNobody("node-3"))
                .problems())
        .extracting(HealthProblem::getWhat)
        .containsExactly(
            "partition 7 of chat on node-2 is catching up and acknowledges no writes yet",
            "partition 7 of chat on node-3 hears from no leader");
  }

  @ParameterizedTest
  @ValueSource(strings = {"STARTING", "STOPPED", "CANDIDATE"})
  void aReplicaThatDoesNotFollowDegrades(String role) {
    Verdict health =
        health(leader("node-1", 1, 100), inRole("node-2", role), follower("node-3", 100));

    assertThat(health.problems())
        .extracting(HealthProblem::getWhat)
        .containsExactly("partition 7 of chat on node-2 is " + role);
    assertThat(health.state()).isEqualTo(HealthState.HEALTH_STATE_DEGRADED);
  }

  @Test
  void aReplicaThatDoesNotRunOnANodeThatAnswersDegrades() {
    Verdict health = health(leader("node-1", 1, 100), follower("node-2", 100));

    assertThat(health.problems())
        .extracting(HealthProblem::getWhat)
        .containsExactly("partition 7 of chat does not run on node-3");
    assertThat(health.state()).isEqualTo(HealthState.HEALTH_STATE_DEGRADED);
  }

  @Test
  void fewerCopiesThanTheStoreAsksForDegrade() {
    Verdict health =
        health(leaderOfFew("node-1", 5), follower("node-2", 100), follower("node-3", 100));

    assertThat(health.problems())
        .extracting(HealthProblem::getWhat)
        .containsExactly("partition 7 of chat has 3 of the 5 copies that its store asks for");
    assertThat(health.state()).isEqualTo(HealthState.HEALTH_STATE_DEGRADED);
  }

  @Test
  void withoutALeaderThePartitionIsUnavailableWhateverElseHolds() {
    Verdict health = health(follower("node-1", 100), damaged("node-2", 3));

    assertThat(health.state()).isEqualTo(HealthState.HEALTH_STATE_UNAVAILABLE);
    assertThat(health.problems().getFirst().getWhat())
        .isEqualTo("partition 7 of chat has no leader");
    assertThat(health.problems().getFirst().getAdvice()).contains("node-3");
  }
}
