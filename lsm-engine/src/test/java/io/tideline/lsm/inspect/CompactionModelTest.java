package io.tideline.lsm.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.CompactionScheme;
import io.tideline.lsm.compaction.CompactionPicker;
import io.tideline.lsm.compaction.CompactionPicker.Candidate;
import io.tideline.lsm.compaction.CompactionPicker.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The promises of docs/internals/engine.md about write amplification, by the real picker. */
class CompactionModelTest {

  /** So many runs that wait to be merged, and writers are refused. */
  private static final int RUNS_REFUSE = 40;

  /** So many, and they are slowed down. */
  private static final int RUNS_DELAY = 16;

  /** A partition that grows to a number of flushes of 64 MiB, and all sizes on the way there. */
  @ParameterizedTest
  @CsvSource({
    "128, 1, 4.2, 9",
    "256, 1, 4.5, 10",
    "512, 1, 4.5, 11",
    "1000, 1, 5, 12",
    "4000, 1, 5.5, 12",
    // Compressed, or flushed for their age before they were full.
    "512, 0.6, 4.5, 11",
    "4000, 0.6, 5.5, 12",
    "4000, 0.2, 5.5, 12",
    "4000, 0.05, 6, 12",
    // Of partitions that few write to.
    "4000, 0.001, 7.5, 8",
  })
  void longLivedRowsAreWrittenAFewTimes(
      int flushes, double flushShare, double writes, double runs) {
    CompactionModel.Result all =
        CompactionModel.simulate(CompactionScheme.LONG_LIVED, 8, flushes, 1_000, 0, flushShare);
    assertThat(all.writeAmplification()).isLessThanOrEqualTo(writes);
    assertThat(all.averageRuns()).isLessThanOrEqualTo(runs);
    assertThat(all.runsMax()).isLessThanOrEqualTo(17);
  }

  /** All small ones, and those around the borders of tiers. */
  private static final int[] FLUSHES_PER_WINDOW = {
    1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 12, 15, 16, 17, 24, 31, 32, 33, 63, 64, 65, 72, 100
  };

  /** Over two lifetimes. */
  @Test
  void shortLivedRowsAreWrittenThreeTimesAtMost() {
    for (int perWindow : FLUSHES_PER_WINDOW) {
      CompactionModel.Result result =
          CompactionModel.simulate(
              CompactionScheme.shortTtl(perWindow * 1_000L),
              8,
              perWindow * 24 * 2,
              1_000,
              perWindow * 24_000L);
      assertThat(result.writeAmplification())
          .as("%d flushes a window: %s", perWindow, result)
          .isLessThanOrEqualTo(3.0);
      assertThat(result.runsMax()).as("%d flushes a window", perWindow).isLessThanOrEqualTo(96);
    }
  }

  /** Merges lag behind flushes of uneven size, which leaves small runs between larger ones. */
  @ParameterizedTest
  @ValueSource(longs = {0, 86_400_000})
  void writersAreNotSlowedDownWhileNothingIsToBeMerged(long ttlMillis) {
    long unitBytes = 64 << 20;
    CompactionPicker picker =
        new CompactionPicker(CompactionScheme.forTtl(ttlMillis), 8, unitBytes);
    for (int seed = 0; seed < 50; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      List<Candidate> runs = new ArrayList<>();
      long now = 0;
      for (int backlog = 0; backlog < 30; backlog++) {
        for (int flushes = 1 + random.nextInt(20); flushes > 0; flushes--) {
          now += 20_000;
          long bytes = random.nextLong(unitBytes / 4, unitBytes);
          runs.addFirst(new Candidate(bytes, now, false, false, 0));
        }
        Clock clock = new Clock(now, 0);
        mergeAllThatIsDue(picker, runs, clock);
        assertThat(picker.waitingRuns(runs, clock))
            .as("seed %d, backlog %d", seed, backlog)
            .isLessThan(RUNS_DELAY);
      }
    }
  }

  private static void mergeAllThatIsDue(
      CompactionPicker picker, List<Candidate> runs, Clock clock) {
    for (var due = picker.pick(runs, clock); due.isPresent(); due = picker.pick(runs, clock)) {
      List<Candidate> inputs = runs.subList(due.get().from(), due.get().to());
      long bytes = inputs.stream().mapToLong(Candidate::bytes).sum();
      Candidate merged = new Candidate(bytes, inputs.getFirst().newestMillis(), false, false, 0);
      inputs.clear();
      inputs.add(merged);
    }
  }

  /** Rows that live for two hours up to the longest {@code SHORT_TTL}, and for ever. */
  private static final List<Duration> LIFETIMES =
      List.of(
          Duration.ofHours(2),
          Duration.ofDays(1),
          Duration.ofDays(7),
          Duration.ofDays(32),
          Duration.ZERO);

  /** Engines merge by the new lifetime once they are opened again: then all is to be merged. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 5, 10, 24, 50, 100, 240, 1_000})
  void writersAreNotRefusedBecauseTheLifetimeOfRowsWasAltered(int flushesPerDay) {
    long flushMillis = Duration.ofDays(1).toMillis() / flushesPerDay;
    for (Duration before : LIFETIMES) {
      long ttlMillis = before.toMillis();
      int flushes = Math.clamp(2 * ttlMillis / flushMillis, 100, 3_000);
      CompactionModel.Result result =
          CompactionModel.simulate(
              CompactionScheme.forTtl(ttlMillis), 8, flushes, flushMillis, ttlMillis);
      long now = flushes * flushMillis;
      for (Duration after : LIFETIMES) {
        CompactionPicker picker =
            new CompactionPicker(CompactionScheme.forTtl(after.toMillis()), 8, 64 << 20);
        assertThat(picker.waitingRuns(result.runs(), new Clock(now, now - ttlMillis)))
            .as("of %d runs, from %s to %s", result.runs().size(), before, after)
            .isLessThan(RUNS_REFUSE);
      }
    }
  }
}
