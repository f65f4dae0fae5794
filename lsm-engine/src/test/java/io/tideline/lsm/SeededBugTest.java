package io.tideline.lsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.seeded.SeededBug;
import io.tideline.lsm.testing.ChildTests;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Proof that the tests see: each {@link SeededBug} is planted into a JVM of its own, and the
 * smallest set of tests that must notice it has to fail there. Without any bug they pass in the
 * ordinary build.
 */
@Tag("long")
class SeededBugTest {

  /** That a world fails is enough; nobody needs the fewest steps. */
  private static final String NOT_SHRUNK = "-Dtideline.worlds.shrinkMillis=0";

  /** The tests that must fail with the bug. */
  private static List<String> tests(SeededBug bug) {
    return switch (bug) {
      case TABLE_DIRECTORY_NOT_SYNCED,
          PARENT_DIRECTORIES_NOT_SYNCED,
          MANIFEST_EDIT_NOT_FORCED,
          POSITION_ONE_TOO_FAR ->
          names(EngineCrashTest.class);
      case PUBLISHED_BEFORE_WRITTEN -> names(EngineConcurrencyTest.class);
      case VIRTUAL_BOUND_INCLUSIVE -> List.of("io.tideline.lsm.table.VirtualTableTest");
      case FILTER_LACKS_A_KEY,
          OVERLAP_CONCATENATED,
          TRIM_LOST_IN_MERGE,
          HEAD_CACHE_STALE,
          EXPIRY_INCLUSIVE,
          HEADS_DROPPED_WITH_ROWS,
          TOMBSTONE_DROPPED_EARLY,
          NON_NEIGHBOUR_INPUTS,
          DROPPED_A_WINDOW_EARLY,
          BACKWARD_SKIPS_A_ROW,
          BLOCK_UNPINNED_EARLY ->
          names(EngineModelTest.class);
      case BLOCK_CHECKSUM_IGNORED -> names(EngineCorruptionTest.class);
    };
  }

  private static List<String> names(Class<?> test) {
    return List.of(test.getName());
  }

  @ParameterizedTest
  @EnumSource(SeededBug.class)
  void theTestsNotice(SeededBug bug) throws Exception {
    ChildTests.Outcome outcome =
        ChildTests.run(List.of("-ea", NOT_SHRUNK, "-Dtideline.seededBug=" + bug), tests(bug));
    assertThat(outcome.failed()).as("%s, noticed by %s", bug, outcome).isTrue();
  }

  @Test
  void withoutABugTestsPassInSuchAJvm() throws Exception {
    ChildTests.Outcome outcome = ChildTests.run(List.of("-ea"), names(EngineTest.class));
    assertThat(outcome.passed()).as(outcome.output()).isTrue();
  }

  @Test
  void noBugIsPlantedWithoutAssertions() throws Exception {
    ChildTests.Outcome outcome =
        ChildTests.run(
            List.of("-da", "-Dtideline.seededBug=" + SeededBug.TABLE_DIRECTORY_NOT_SYNCED),
            names(EngineTest.class));
    assertThat(outcome.failed()).isTrue();
    assertThat(outcome.output()).contains("is for tests only; remove it");
  }

  @Test
  void anUnknownBugIsRefusedByName() throws Exception {
    ChildTests.Outcome outcome =
        ChildTests.run(List.of("-ea", "-Dtideline.seededBug=TYPO"), names(EngineTest.class));
    assertThat(outcome.failed()).isTrue();
    assertThat(outcome.output()).contains("TYPO is unknown; known are");
  }
}
