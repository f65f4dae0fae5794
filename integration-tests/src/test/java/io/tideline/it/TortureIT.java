package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tideline.it.harness.Cli;
import io.tideline.it.harness.Launcher;
import io.tideline.it.harness.Nodes;
import io.tideline.it.harness.PreviousRelease;
import java.io.IOException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Short tortures: real processes, faults any user may inject, reads of every kind, every promise
 * checked.
 */
@Tag("slow")
class TortureIT {

  @RegisterExtension final Nodes nodes = new Nodes();

  @Test
  void threeNodesKeepTheirPromisesWhileOneAfterTheOtherIsKilledAndPaused() throws IOException {
    JsonNode result = torture("--nodes 3 --seconds 15 --faults kill,pause --seed 56 --lease-reads");

    assertThat(result.path("lease_reads").asBoolean()).isTrue();
    assertThat(result.path("world").asText()).startsWith("world 56: ");
  }

  @Test
  void fiveNodesDoWhilePartitionsAndMembersChange() throws IOException {
    JsonNode result =
        torture("--nodes 5 --seconds 25 --faults split,merge,move,leave,join --changes 3 --seed 3");

    assertThat(
            Stream.of("splits", "merges", "moves")
                .mapToInt(kind -> result.path(kind).asInt())
                .sum())
        .isEqualTo(3);
  }

  @Test
  void threeNodesOfThePreviousReleaseDoWhileTheyAreUpgraded() throws IOException {
    // It runs for minutes, and at full pace would starve the tests beside it.
    int thinkMillis = "full".equals(System.getProperty("tideline.scale")) ? 0 : 300;
    Cli.Result run =
        run(
            "--seconds 10 --faults kill,pause,split,merge --seed 56 --think-ms " + thinkMillis,
            "--upgrade-from",
            PreviousRelease.V0_2.distribution().toString());

    var _ = figures(run);
    assertThat(run.output())
        .containsSubsequence(
            "node-1 is upgraded",
            "node-2 is upgraded",
            "node-1 goes back",
            "node-3 is upgraded",
            "finalize is refused",
            "node-1 is upgraded",
            "cluster version 0.4 is active",
            "node-2 cannot go back any more",
            "the earlier client has passed");
  }

  private JsonNode torture(String options) throws IOException {
    return figures(run(options));
  }

  private Cli.Result run(String options, String... more) {
    String[] words = ("torture " + options + " --output json").split(" ");
    return Launcher.ofThisCheckout(nodes.directory())
        .shortLived()
        .run(Stream.concat(Stream.of(words), Stream.of(more)).toArray(String[]::new));
  }

  /** Returns the figures of a run that has kept all promises. */
  private static JsonNode figures(Cli.Result torture) throws IOException {
    assertThat(torture.exitCode()).as(torture.output()).isZero();
    String[] lines = torture.output().strip().split("\n");
    assertThat(lines).filteredOn(line -> line.startsWith("torture  100%")).hasSizeLessThan(2);
    JsonNode result = new ObjectMapper().readTree(lines[lines.length - 1]);
    assertThat(result.path("acked").asLong()).as(torture.output()).isPositive();
    assertThat(result.path("faults").asInt()).isPositive();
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
