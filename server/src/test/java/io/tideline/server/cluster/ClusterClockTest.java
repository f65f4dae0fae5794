package io.tideline.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ClusterClockTest {

  private static final long MONTH = Duration.ofDays(31).toMillis();
  private static final long START = 1_800_000_000_000L;

  private long machine = START;
  private long monotonic = 7;

  private ClusterClock clock(boolean alone) {
    return new ClusterClock(() -> Instant.ofEpochMilli(machine), () -> monotonic, () -> alone);
  }

  private void pass(long millis) {
    machine += millis;
    monotonic += millis;
  }

  @Test
  void aStepIsNotFollowedBeforeTheOthersWereAsked() {
    ClusterClock clock = clock(false);
    pass(1_000);
    machine += MONTH;
    assertThat(clock.millis()).isEqualTo(START + 1_000);
    assertThat(clock.isInDoubt()).isTrue();
    pass(500);
    assertThat(clock.millis()).isEqualTo(START + 1_500);

    clock.judge(List.of(-MONTH, -MONTH + 3));
    assertThat(clock.isInDoubt()).isFalse();
    assertThat(clock.millis()).isEqualTo(START + 1_503);
    assertThat(clock.aheadMillis()).isEqualTo(MONTH - 3);

    machine -= MONTH;
    assertThat(clock.millis()).as("set right").isEqualTo(START + 1_503);
    clock.judge(List.of(0L, 3L));
    assertThat(clock.aheadMillis()).isZero();
  }

  /** As when a machine was asleep: the others say that the time has passed. */
  @Test
  void aStepThatTheOthersConfirmIsFollowed() {
    ClusterClock clock = clock(false);
    machine += MONTH;
    clock.judge(List.of(12L, -9L));
    assertThat(clock.millis()).isEqualTo(START + MONTH);
  }

  /** Any minority of clocks may be wrong by anything. */
  @Test
  void theTimeIsThatOfAMajorityOrLags() {
    Random random = new Random(4);
    for (int i = 0; i < 1_000; i++) {
      int members = 2 + random.nextInt(4);
      int wrong = random.nextInt((members + 1) / 2);
      long[] off = new long[members];
      for (int m = 0; m < members; m++) {
        off[m] = m < wrong ? random.nextLong(2 * MONTH) - MONTH : random.nextInt(200) - 100;
      }
      int self = random.nextInt(members);
      machine = START + off[self];
      ClusterClock clock = clock(false);
      clock.judge(
          java.util.stream.IntStream.range(0, members)
              .filter(m -> m != self)
              .mapToObj(m -> off[m] - off[self])
              .toList());
      assertThat(clock.millis())
          .as("clocks off by %s", java.util.Arrays.toString(off))
          .isBetween(START - 5_200, START + 5_200);
    }
  }

  /** Whichever is right: what is written now lives as long as it should. */
  @Test
  void ofTwoClocksThatDifferEntriesBearTheLaterAndExpireByTheEarlier() {
    ClusterClock ahead = clock(false);
    ahead.judge(List.of(-MONTH));
    assertThat(ahead.millis()).isEqualTo(START);
    assertThat(ahead.passed().toEpochMilli()).isEqualTo(START - MONTH);
    ClusterClock behind = clock(false);
    behind.judge(List.of(MONTH));
    assertThat(behind.millis()).isEqualTo(START + MONTH);
    assertThat(behind.passed().toEpochMilli()).isEqualTo(START);

    behind.judge(List.of(MONTH, MONTH + 7));
    assertThat(behind.passed().toEpochMilli()).as("a third one knows").isEqualTo(START + MONTH);
  }

  @Test
  void whatAMajorityKnewHoldsWhenOnlyTwoAreLeftAndDiffer() {
    ClusterClock clock = clock(false);
    clock.judge(List.of(3L, -MONTH));
    clock.judge(List.of(-MONTH));
    assertThat(clock.millis()).isEqualTo(START);
    assertThat(clock.lagMillis()).isZero();
  }

  @Test
  void aStepDoesNotForgetATimeThatAnotherClockStillTells() {
    ClusterClock clock = clock(false);
    clock.judge(List.of(3L, -4L));
    machine += MONTH;
    clock.judge(List.of(-MONTH));
    assertThat(clock.millis()).isEqualTo(START);
    assertThat(clock.lagMillis()).isZero();
    assertThat(clock.isInDoubt()).isFalse();

    machine -= MONTH;
    clock.judge(List.of(0L));
    assertThat(clock.millis()).as("set right").isEqualTo(START);
  }

  @Test
  void aloneEntriesFollowAStepAndWhatExpiresTakesItIn() {
    ClusterClock clock = clock(true);
    machine += Duration.ofHours(20).toMillis();
    assertThat(clock.lagMillis()).isZero();

    long before = clock.passed().toEpochMilli();
    machine += MONTH;
    assertThat(clock.millis()).isEqualTo(machine);
    assertThat(clock.passed().toEpochMilli()).isEqualTo(before);
    pass(Duration.ofHours(1).toMillis());
    assertThat(clock.passed().toEpochMilli() - before).isEqualTo(Duration.ofHours(13).toMillis());

    machine -= MONTH;
    assertThat(clock.lagMillis()).as("set right").isZero();
    assertThat(clock.millis()).isEqualTo(machine);

    machine += MONTH;
    assertThat(clock.lagMillis()).isEqualTo(MONTH);
    pass(Duration.ofHours(63).toMillis());
    assertThat(clock.lagMillis()).as("left as it is").isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"PT12H", "-PT12H", "P31D", "-P31D"})
  void aNodeThatIsLeftAloneKeepsTheOthersTimeUntilItsClockIsSetRight(Duration wrong) {
    long error = wrong.toMillis();
    AtomicBoolean alone = new AtomicBoolean();
    machine += error;
    ClusterClock clock =
        new ClusterClock(() -> Instant.ofEpochMilli(machine), () -> monotonic, alone::get);
    clock.judge(List.of(-error, -error));

    alone.set(true);
    pass(1_000);
    assertThat(clock.millis()).isEqualTo(START + 1_000);

    machine += 60_000;
    assertThat(clock.millis()).as("after a sleep").isEqualTo(START + 61_000);

    machine -= error;
    pass(1_000);
    assertThat(clock.millis()).isEqualTo(START + 62_000);
    assertThat(clock.passed().toEpochMilli()).isEqualTo(START + 62_000);
    assertThat(clock.aheadMillis()).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"PT12H", "-PT12H", "P31D", "-P31D"})
  void oneWhoseOnlyOtherMemberHadAnotherTimeGoesOnWithItsOwn(Duration difference) {
    AtomicBoolean alone = new AtomicBoolean();
    ClusterClock clock =
        new ClusterClock(() -> Instant.ofEpochMilli(machine), () -> monotonic, alone::get);
    clock.judge(List.of(difference.toMillis()));
    Instant passed = clock.passed();

    alone.set(true);
    assertThat(clock.passed()).isEqualTo(passed);

    pass(MONTH);
    assertThat(clock.millis()).isEqualTo(START + MONTH);
    assertThat(clock.passed().toEpochMilli()).isEqualTo(START + MONTH);
  }

  /** Sleeps and clocks that are wrong for a while, in any order. */
  @Test
  void aloneWhatIsWrittenLivesAsLongAsItShould() {
    Random random = new Random(5);
    ClusterClock clock = clock(true);
    long ttl = Duration.ofHours(1).toMillis();
    for (int i = 0; i < 1_000; i++) {
      machine += random.nextInt(5) == 0 ? random.nextLong(MONTH) : 0;
      long written = clock.millis();
      long wrong = random.nextInt(3) == 0 ? 2 * MONTH : 0;
      machine += wrong;
      pass(random.nextLong(ttl));
      assertThat(clock.passed().toEpochMilli()).isLessThan(written + ttl);
      machine -= wrong;
    }
  }
}
