package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tideline.it.harness.Cli;
import io.tideline.it.harness.Launcher;
import io.tideline.it.harness.Nodes;
import io.tideline.it.harness.PreviousRelease;
import io.tideline.it.harness.Programs;
import io.tideline.manager.ClusterVersion;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Short tortures: real processes, every kind of fault, reads of every kind, every promise checked.
 */
@Tag("slow")
class TortureIT {

  private static final long SEED = Long.getLong("seed", 56);

  /** At full pace, a torture would starve the tests beside it. */
  private static final int THINK_MILLIS =
      "full".equals(System.getProperty("tideline.scale")) ? 0 : 200;

  /** Starts of nodes and an operator's commands take much longer beside busy nodes. */
  private static final int CROWDED_THINK_MILLIS = 5 * THINK_MILLIS;

  /** Nine nodes start slowly on two busy processors. A test counts as hung after 20 minutes. */
  private static final Duration TIMEOUT = Duration.ofMinutes(19);

  @RegisterExtension final Nodes nodes = new Nodes();

  @Test
  void threeNodesBearEachTroubleOfOne() throws IOException {
    requireRoot();
    Cli.Result run = torture("kill,pause,cut-leader,slow,wipe,full-disk", "--lease-reads");

    assertThat(run.output()).containsSubsequence("and is cut off", "has taken over");
    assertThat(figures(run).path("lease_reads").asBoolean()).isTrue();
    assertThat(figures(run).path("world").asText()).startsWith("world " + SEED + ": ");
  }

  @Test
  void lostRequestsAndRepliesDoubleNothing() throws IOException {
    JsonNode result = figures(torture("lose", "--keys", "client", "--changes", "2"));

    assertThat(result.path("lost_or_delayed").asLong()).isPositive();
  }

  @Test
  @Tag("long")
  void delayedRequestsAndRepliesDoubleNothing() throws IOException {
    JsonNode result = figures(torture("delay,kill", "--keys", "client"));

    assertThat(result.path("lost_or_delayed").asLong()).isPositive();
  }

  @Test
  @Tag("long")
  void threeNodesBearBadLinesAndClocks() throws IOException {
    requireRoot();
    var _ = torture("cut,cut-leader,thin,clock");
  }

  @Test
  @Tag("long")
  void fiveNodesDoWhilePartitionsAndMembersChange() throws IOException {
    JsonNode result =
        figures(torture("split,merge,move,leave,join", "--nodes", "5", "--changes", "3"));

    assertThat(
            Stream.of("splits", "merges", "moves")
                .mapToInt(kind -> result.path(kind).asInt())
                .sum())
        .isEqualTo(3);
  }

  @Test
  @Tag("long")
  void devicesEndEqualToTheModelThroughEachTroubleOfANode() throws IOException {
    requireRoot();
    assertDelivered(
        torture("kill,pause,cut,cut-leader,slow,wipe,full-disk,clock", "--messenger", "--health"));
  }

  @Test
  @Tag("long")
  void devicesDoWhileCallsAreLostAndReplicasMove() throws IOException {
    assertDelivered(
        torture(
            "lose,delay,split,merge,move,leave,join", "--nodes", "5", "--messenger", "--health"));
  }

  @Test
  void fiveSecuredNodesServeAMessengerAndItsOperatorThroughFaults() throws IOException {
    requireRoot();
    var _ = operate("kill,cut-leader", "--nodes 5 --operations 2");
  }

  @Test
  @Tag("long")
  void securedNodesInThreeZonesDoWhileTheyGrowToNineAndShrinkToFive() throws IOException {
    requireRoot();
    Cli.Result run =
        operate("kill,cut-leader,pause", "--resize 9,5 --zones 3 --heap-mib 128 --operations 3");

    assertThat(run.output())
        .containsSubsequence("the cluster has 9 nodes", "the cluster has 5 nodes");
  }

  /** Returns a run in which each operation was checked, and health has told each planted cause. */
  private Cli.Result operate(String faults, String cluster) throws IOException {
    String options = cluster + " --secure --messenger --partitions 8 --health";
    Cli.Result run = torture(CROWDED_THINK_MILLIS, faults, options.split(" "));
    assertMessengerHas(run, "sent", "joined", "left", "edited", "recalled", "events");
    assertMessengerHas(
        run, "users_erased", "conversations_restored", "messengers_copied", "consumers_moved");
    for (String cause : List.of("silent_nodes", "interrupted_restores", "failing_jobs")) {
      assertThat(figures(run).path("health").path(cause).asLong()).as(cause).isPositive();
    }
    return run;
  }

  private static void assertDelivered(Cli.Result run) throws IOException {
    assertMessengerHas(run, "sent", "joined", "left", "edited", "recalled", "events", "splits");
  }

  private static void assertMessengerHas(Cli.Result run, String... kinds) throws IOException {
    JsonNode done = figures(run).path("messenger");
    for (String kind : kinds) {
      assertThat(done.path(kind).asLong()).as(kind).isPositive();
    }
  }

  @Test
  void threeNodesOfTheNewestReleaseAreUpgradedUnderLoad() throws IOException {
    Cli.Result run = upgrade(PreviousRelease.newest(), "none", "--messenger");
    assertFinalized(run);
    assertMessengerHas(run, "sent", "joined", "events", "hide", "state_events");
  }

  @Test
  @Tag("long")
  void fiveSecuredNodesOfTheNewestReleaseAreUpgradedBetweenFaults() throws IOException {
    String[] options = "--nodes 5 --secure --messenger --partitions 8".split(" ");
    Cli.Result run = upgrade(PreviousRelease.newest(), "kill,pause,split,merge,move", options);
    assertFinalized(run);
    assertDelivered(run);
  }

  private Cli.Result upgrade(PreviousRelease from, String faults, String... more)
      throws IOException {
    Stream<String> release = Stream.of("--upgrade-from", from.distribution().toString());
    Cli.Result run =
        torture(
            more.length > 0 ? CROWDED_THINK_MILLIS : THINK_MILLIS,
            faults,
            Stream.concat(release, Stream.of(more)).toArray(String[]::new));
    assertThat(run.output())
        .containsSubsequence(
            "node-1 is upgraded",
            "node-2 is upgraded",
            "node-1 goes back",
            "node-3 is upgraded",
            "node-1 is upgraded",
            "the earlier client has passed");
    return run;
  }

  private static void assertFinalized(Cli.Result upgrade) {
    assertThat(upgrade.output())
        .containsSubsequence(
            "node-3 is upgraded",
            "finalize is refused",
            "node-1 is upgraded",
            "cluster version " + ClusterVersion.NEWEST + " is active",
            "node-2 cannot go back any more");
  }

  private void requireRoot() {
    var _ =
        new Programs(nodes.directory()).require("Root with iproute2", "[ $(id -u) = 0 ]; ip -V");
  }

  /** Returns a run that has met each of these faults, and has kept all promises. */
  private Cli.Result torture(String faults, String... more) throws IOException {
    return torture(THINK_MILLIS, faults, more);
  }

  private Cli.Result torture(int thinkMillis, String faults, String... more) throws IOException {
    Cli.Result run =
        run(
            "--faults %s --each-fault --seconds 15 --seed %d --think-ms %d"
                .formatted(faults, SEED, thinkMillis),
            more);
    System.out.println(run.output());
    String injected = figures(run).path("injected").asText().replaceAll(" \\d+", "");
    assertThat(injected.split(", "))
        .containsExactlyInAnyOrder(faults.replace("none", "").split(","));
    return run;
  }

  private Cli.Result run(String options, String... more) {
    String[] words = ("torture " + options + " --output json").split(" ");
    return Launcher.ofThisCheckout(nodes.directory())
        .shortLived()
        .runWithin(
            TIMEOUT, Stream.concat(Stream.of(words), Stream.of(more)).toArray(String[]::new));
  }

  /** Returns the figures of a run that has kept all promises. */
  private static JsonNode figures(Cli.Result torture) throws IOException {
    assertThat(torture.exitCode()).as(torture.output()).isZero();
    String[] lines = torture.output().strip().split("\n");
    assertThat(lines).filteredOn(line -> line.startsWith("torture  100%")).hasSizeLessThan(2);
    JsonNode result = new ObjectMapper().readTree(lines[lines.length - 1]);
    assertThat(result.path("acked").asLong()).as(torture.output()).isPositive();
    assertThat(result.path("session_reads").asLong()).isPositive();
    assertThat(result.path("hits_due").asLong()).isPositive();
    for (String count :
        new String[] {
          "lost",
          "duplicates",
          "order_violations",
          "stale_reads",
          "unread_own_writes",
          "backward_reads",
          "trimmed_seen",
          "search_misses",
          "wrong_hits",
          "index_mismatches",
          "unexpected_exits",
          "replica_mismatches"
        }) {
      assertThat(result.path(count).asLong(-1)).as(count).isZero();
    }
    assertThat(result.path("worst_write_gap_ms").asLong()).isPositive();
    return result;
  }
}
