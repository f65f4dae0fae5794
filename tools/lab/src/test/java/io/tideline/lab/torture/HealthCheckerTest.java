package io.tideline.lab.torture;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lab.torture.HealthChecker.Cause;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@NullMarked
@Tag("slow")
final class HealthCheckerTest {

  private static final long PATIENCE = HealthChecker.PATIENCE.toNanos();
  private static final String SILENT = "node node-2 does not answer on 127.0.0.1:7420";
  private static final String FROZEN =
      "conversation family of chat is frozen: its restore in place has taken no step since 12:00";
  private static final String FAILING =
      "node node-1: keeps failing to complete an erasure in store chat, for 6 s: ";

  private final HealthChecker checker = new HealthChecker();

  @ParameterizedTest
  @ValueSource(
      strings = {
        "node node-1: refused a message with the certificate of node-2 that claims to be from node-3."
            + " The key of node-2 may be stolen",
        "partition 7 of chat has 2 damaged tables on node-2",
        FAILING + "PERMISSION_DENIED, RemoveCursors needs the permission manage",
        FAILING + "INTERNAL, a defect",
        "node node-1: an erasure in store chat is not complete: it has failed: a defect",
      })
  void someProblemsHaveNoCauseWhateverWasPlanted(String problem) {
    for (Cause cause : Cause.values()) {
      checker.plant(cause, cause == Cause.FAILING_JOB ? "chat" : "node-2");
    }

    assertThat(unexplained(problem, 0)).containsExactly(problem);
    assertThat(unexplained(problem, 1)).as("told once").isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        FROZEN + "| INTERRUPTED_RESTORE | family",
        "node node-2: refuses writes: its disk is full | FULL_DISK | node-2",
        "node node-2: its audit log cannot be written (No space left on device) | FULL_DISK | node-2",
        "node node-2: the clock of its machine is 1 h ahead | WRONG_CLOCK | node-2",
        "node node-2: was removed from the cluster and stops | LEAVING | node-2",
      })
  void aProblemNeedsItsOwnCauseAndSubject(String problem, Cause cause, String subject) {
    HealthChecker withOthers = new HealthChecker();
    withOthers.plant(Cause.AWAY, subject);
    withOthers.plant(cause, "another");
    assertThat(withOthers.unexplained(List.of(problem), 0)).containsExactly(problem);

    checker.plant(cause, subject);
    assertThat(unexplained(problem, 2 * PATIENCE)).isEmpty();
    checker.remove(cause, subject, 2 * PATIENCE);
    assertThat(unexplained(problem, 3 * PATIENCE)).isEmpty();
    assertThat(unexplained(problem, 3 * PATIENCE + 1)).containsExactly(problem);
  }

  @Test
  void aSilentNodeNeedsACauseOnlyIfEveryAnswerNamesItForLong() {
    checker.plant(Cause.AWAY, "node-1");
    assertThat(unexplained(SILENT, 0)).isEmpty();
    assertThat(checker.unexplained(List.of(), 1)).isEmpty();
    assertThat(unexplained(SILENT, 2 * PATIENCE)).isEmpty();
    assertThat(unexplained(SILENT, 3 * PATIENCE)).isEmpty();

    assertThat(unexplained(SILENT, 3 * PATIENCE + 1)).containsExactly(SILENT);
  }

  @Test
  void aBrokenConnectionIsNoDefect() {
    String problem =
        FAILING
            + "PARTITION_UNAVAILABLE, no read index: Status[EINTERNAL<1004>: Connection closed]";

    assertThat(unexplained(problem, 0)).isEmpty();
    assertThat(unexplained(problem, PATIENCE + 1)).containsExactly(problem);
  }

  @Test
  void aProblemLastsAlthoughItsNumbersChange() {
    String behind = "partition 7 of chat on node-2 is %d entries behind";
    assertThat(unexplained(behind.formatted(20_000), 0)).isEmpty();

    assertThat(unexplained(behind.formatted(30_000), PATIENCE + 1)).hasSize(1);
  }

  @Test
  void aNodeThatIsAwayExplainsWhatLasts() {
    List<String> problems = List.of(SILENT, "the catalog has no leader");
    checker.plant(Cause.AWAY, "node-2");

    assertThat(checker.unexplained(problems, 0)).isEmpty();
    assertThat(checker.unexplained(problems, 2 * PATIENCE)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        SILENT + "| AWAY | node-2",
        FROZEN + "| INTERRUPTED_RESTORE | family",
        FAILING + "PARTITION_UNAVAILABLE | FAILING_JOB | chat",
      })
  void aCauseIsReportedOnlyByAProblemThatNamesIt(String problem, Cause cause, String subject) {
    String other = "partition 7 of chat has no leader";

    assertThat(HealthChecker.reports(List.of(other, problem), cause, subject)).isTrue();
    assertThat(HealthChecker.reports(List.of(other), cause, subject)).isFalse();
    assertThat(HealthChecker.reports(List.of(problem), cause, "another")).isFalse();
  }

  private List<String> unexplained(String problem, long nanos) {
    return checker.unexplained(List.of(problem), nanos);
  }
}
