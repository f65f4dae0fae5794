package io.tideline.server.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.server.failpoint.SeededBug;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs the {@link Simulation}, and proves that it sees. */
@Tag("slow")
final class MessengerModelTest {

  /** Together they reach every {@link Rare} case, and find every {@link SeededBug} above Raft. */
  private static final List<Long> GATE_SEEDS = List.of(1L, 2L, 3L);

  @AfterEach
  void removeTheBug() {
    SeededBug.plant(null);
  }

  @Test
  void everyReadOfEveryUserAgreesWithTheModel(@TempDir Path directory) throws Exception {
    Long given = Long.getLong("seed");
    if (given == null) {
      assertThat(run(GATE_SEEDS, directory)).containsExactlyInAnyOrder(Rare.values());
    } else {
      run(seedsFrom(given), directory);
    }
  }

  @Test
  @Tag("long")
  void itDoesWithMoreSeeds(@TempDir Path directory) throws Exception {
    run(seedsFrom(100), directory);
  }

  @Test
  @Tag("long")
  void aSeedRepeatsItsRun(@TempDir Path directory) throws Exception {
    long seed = GATE_SEEDS.getFirst();
    assertThat(Simulation.run(seed, directory).lines())
        .containsExactlyElementsOf(Simulation.run(seed, directory).lines());
  }

  @Test
  @Tag("long")
  void aRestoreBringsDevicesWhatTheStoresTtlHadEnded(@TempDir Path directory) throws Exception {
    long seed = SimulatedNode.STORES.size(); // It restores the conversations.
    Simulation.run(
        seed,
        directory,
        run -> {
          run.take(Step.SEND);
          run.advance(Duration.ofMinutes(2).toMillis());
          Restores.backUp(run);
          run.take(Step.STORE_TTL);
          run.take(Step.CHECK_ALL);
          Restores.backUpOrRestore(run);
        });
  }

  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {"BARRIER_REUSED", "NOTICE_OF_ANOTHER_TERM"})
  @Tag("long")
  void theGateFindsASeededBug(SeededBug bug, @TempDir Path directory) {
    String symptom =
        switch (bug) {
          case UNFINISHED_SEARCH_DROPPED, WITHDRAWAL_BEFORE_APPEND -> "INBOX of ";
          case LATER_EDIT_SHOWN -> "HISTORY of ";
          case SWEPT_CHANGE_MISSED -> "SYNC of ";
          case GUARD_SKIPPED -> "a step without the role";
          case NOTICE_LOST -> "the row of ";
          case ERASURE_KEEPS_REACTIONS -> "the latest stars of ";
          case RESUMED_CHANGES_SKIP_ONE -> "the change stream's copy";
          case LAG_NOT_ENDED -> "a stale view has set back";
          case BARRIER_REUSED, NOTICE_OF_ANOTHER_TERM ->
              throw new AssertionError("needs a torture");
        };
    SeededBug.plant(bug);
    // The checks of leases might find another bug first, with a symptom of their own.
    Set<Check> leftOut = bug == SeededBug.LAG_NOT_ENDED ? Set.of() : Check.OF_LEASES;
    assertThatThrownBy(() -> run(GATE_SEEDS, directory, leftOut))
        .cause()
        .hasMessageContaining(symptom);
  }

  private static List<Long> seedsFrom(long first) {
    return LongStream.range(first, first + Integer.getInteger("tideline.simulation.seeds", 15))
        .boxed()
        .toList();
  }

  private static Set<Rare> run(List<Long> seeds, Path directory) throws Exception {
    return run(seeds, directory, Set.of());
  }

  private static Set<Rare> run(List<Long> seeds, Path directory, Set<Check> leftOut)
      throws Exception {
    Set<Rare> reached = EnumSet.noneOf(Rare.class);
    for (long seed : seeds) {
      reached.addAll(Simulation.run(seed, directory, _ -> {}, leftOut).reached());
    }
    return reached;
  }
}
