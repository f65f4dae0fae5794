package io.tideline.server.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.HealthProblem;
import io.tideline.proto.v1.NodeHealth;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class FailingWorkTest {

  private static final long PATIENCE = FailingWork.PATIENCE_MILLIS_DEFAULT;
  private static final Work.Task SPLIT = Work.SPLIT.ofPartition(7);

  private long now;
  private boolean isDue = true;
  private final FailingWork failing = new FailingWork(() -> now);

  private void failAt(long millis, Work.Task task) {
    now = millis;
    failing.failed(task, "error at " + millis, () -> isDue);
  }

  @Test
  void oneFailureOrAShortBurstIsNoProblem() {
    failAt(0, Work.MERGE.ofPartition(8));
    failAt(0, SPLIT);
    failAt(PATIENCE - 1, SPLIT);
    now += 10 * PATIENCE;

    assertThat(failing.warnings()).isEmpty();
  }

  @Test
  void aFailureThatIsPolledDuringALongRetryCountsOnce() {
    Work.Task compaction = Work.COMPACTION.ofPartition(7);
    IOException first = new IOException("no write");
    failing.failedWith(compaction, first, () -> true);
    now = PATIENCE;

    failing.failedWith(compaction, first, () -> true);
    assertThat(failing.warnings()).isEmpty();

    failing.failedWith(compaction, new IOException("no write"), () -> true);
    assertThat(failing.warnings()).hasSize(1);
  }

  @Test
  void lastingFailuresAreNamedWithTheLastErrorUntilASuccess() {
    failAt(0, SPLIT);
    failAt(PATIENCE, SPLIT);
    assertThat(failing.warnings())
        .containsExactly("keeps failing to split partition 7, for 30 s: error at 30000");

    failing.ended(SPLIT);
    failAt(2 * PATIENCE, SPLIT);
    assertThat(failing.warnings()).isEmpty();
  }

  @Test
  void aTaskThatMovesAwayEndsAndComesBackAnew() {
    failAt(0, SPLIT);
    failAt(PATIENCE, SPLIT);

    isDue = false;
    assertThat(failing.warnings()).isEmpty();

    isDue = true;
    failAt(2 * PATIENCE, SPLIT);
    assertThat(failing.count()).isZero();
  }

  @Test
  void aTaskWithoutAKnownEndIsOverWhenItStopsFailing() {
    failing.failedFor(SPLIT, "defect", 2 * PATIENCE);
    now = PATIENCE;
    failing.failedFor(SPLIT, "defect", 2 * PATIENCE);
    now = 3 * PATIENCE - 1;
    assertThat(failing.count()).isEqualTo(1);

    now++;
    assertThat(failing.count()).isZero();
  }

  @Test
  void aFloodIsCountedAndItsOldestNamed() {
    for (long start : List.of(0L, PATIENCE)) {
      for (int id = 1; id <= 1_000; id++) {
        failAt(start + id, Work.SPLIT.ofPartition(id));
      }
    }

    assertThat(failing.count()).isEqualTo(1_000);
    assertThat(failing.warnings())
        .singleElement()
        .asString()
        .contains("partition 1, for 30 s (and 999 more like it)");
  }

  @ParameterizedTest
  @EnumSource
  void eachKindBecomesAProblemWithItsOwnAdvice(Work kind) {
    failAt(0, kind.ofPartition(7));
    failAt(PATIENCE, kind.ofPartition(7));
    NodeHealth node =
        NodeHealth.newBuilder()
            .setNodeId("a")
            .setAlive(true)
            .addAllWarnings(failing.warnings())
            .build();

    HealthProblem problem = Diagnosis.of(List.of(node), List.of(), 0).getFirst();

    assertThat(problem.getTopic()).isEqualTo(HealthProblem.Topic.TOPIC_JOB);
    assertThat(problem.getAdvice()).isEqualTo(kind.advice());
  }
}
