package io.tideline.server.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.server.host.Readiness.Copy;
import java.util.List;
import java.util.Optional;
import java.util.function.LongPredicate;
import org.junit.jupiter.api.Test;

/** The rules, with an election timeout of 5 s. */
final class ReadinessTest {

  private static final long NEVER = Long.MAX_VALUE;
  private static final Copy CURRENT = new Copy(1, true, 0, false, 9);
  private static final Copy LEADERLESS = new Copy(2, true, NEVER, false, 3);
  private static final String ONE_BEHIND = "catching up: 1 of 2 replicas behind";

  private final Node node = new Node();
  private long nowMillis = -7_000;
  private final Readiness readiness = new Readiness(node, 5_000, () -> nowMillis);

  @Test
  void aSingleNodeIsReadyAtOnceAndAMemberIsNot() {
    assertThat(readiness.obstacle()).contains("catching up");
    node.isAlone = true;
    assertThat(new Readiness(node, 5_000, () -> 0).obstacle()).isEmpty();
  }

  @Test
  void aNodeBelowTheFloorIsNotReady() {
    node.belowFloor = Optional.of("serves only administration");
    assertFor(60, "serves only administration");
    node.belowFloor = Optional.empty();
    assertFor(1, "ready");
  }

  @Test
  void anElectionChangesNothingButALostMajorityDoes() {
    assertFor(1, "ready");
    node.catalogAgeMillis = NEVER;
    assertFor(20, "ready");
    assertFor(60, "no majority");
    node.catalogAgeMillis = 400;
    assertFor(1, "ready");
  }

  @Test
  void aLostCatalogTakesNoNodeOutWhosePartitionsWork() {
    node.catalogAgeMillis = NEVER;
    node.ages = new long[] {0, NEVER, 0, 0, 0};
    assertFor(60, "ready");
    node.ages = new long[] {0, NEVER, 0, NEVER, 0};
    assertFor(20, "ready");
    assertFor(1, "no majority");
  }

  @Test
  void aStartWaitsForSnapshotLogAndVoteButOnlyOnce() {
    node.copies = List.of(CURRENT, LEADERLESS);
    for (int i = 0; i < 5; i++) {
      node.receivedBytes++;
      assertFor(15, ONE_BEHIND);
    }
    node.copies = List.of(CURRENT, new Copy(2, true, NEVER, true, 3));
    assertFor(60, ONE_BEHIND);
    for (int applied = 4; applied < 9; applied++) {
      node.copies = List.of(CURRENT, new Copy(2, true, 30_000, false, applied));
      assertFor(15, ONE_BEHIND);
    }
    node.copies = List.of(CURRENT, new Copy(2, false, 0, false, 9));
    assertFor(60, ONE_BEHIND);
    node.copies = List.of(CURRENT, new Copy(2, true, 0, false, 9));
    assertFor(1, "ready");
    node.copies = List.of(CURRENT, new Copy(2, true, NEVER, true, 9));
    assertFor(60, "ready");
  }

  @Test
  void aLostPartitionHoldsUpAStartOnlyAsLongAsAnElectionMay() {
    node.copies = List.of(CURRENT, LEADERLESS);
    assertFor(21, ONE_BEHIND);
    assertFor(60, "ready");
  }

  @Test
  void timeWithoutAMajorityDoesNotEndTheWait() {
    node.copies = List.of(CURRENT, LEADERLESS);
    assertFor(10, ONE_BEHIND);
    node.catalogAgeMillis = NEVER;
    assertFor(20, ONE_BEHIND);
    assertFor(60, "no majority");
    node.catalogAgeMillis = 0;
    assertFor(20, ONE_BEHIND);
  }

  private void assertFor(int seconds, String expected) {
    for (int i = 1; i <= seconds; i++) {
      nowMillis += 1_000;
      readiness.look();
      assertThat(readiness.obstacle().orElse("ready")).as("after %d s", i).startsWith(expected);
    }
  }

  private static final class Node implements Readiness.Facts {
    boolean isAlone;
    Optional<String> belowFloor = Optional.empty();
    long catalogAgeMillis;
    long[] ages = {};
    List<Copy> copies = List.of(CURRENT);
    long receivedBytes;

    @Override
    public Optional<String> belowFloor() {
      return belowFloor;
    }

    @Override
    public boolean isAlone() {
      return isAlone;
    }

    @Override
    public long catalogAgeMillis() {
      return catalogAgeMillis;
    }

    @Override
    public long[] replicatedAgesMillis() {
      return ages.clone();
    }

    @Override
    public List<Copy> copies(LongPredicate partitionIds) {
      return copies.stream().filter(copy -> partitionIds.test(copy.partitionId())).toList();
    }

    @Override
    public long receivedBytes() {
      return receivedBytes;
    }
  }
}
