package io.tideline.lab.simulate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.List;
import org.junit.jupiter.api.Test;

/** What the balancer is judged by is no more than must move. */
class FairMinimumTest {

  private final Node first = new Node(0, "n1", "", "", 1, 1);
  private final Node second = new Node(1, "n2", "", "", 1, 1);

  @Test
  void whatLeadersCanTakeAwayCostsNothing() {
    List<Partition> partitions =
        List.of(partition(1, 500, 100, first, second), partition(2, 500, 100, first, second));
    assertThat(FairMinimum.byLoad(List.of(first, second), partitions)).isZero();
  }

  /** The first node has 140 and may have 132: a fifth of the 40 that it follows. */
  @Test
  void theCheapestCopyCountsInPartAlsoIfItFollows() {
    List<Partition> partitions =
        List.of(partition(1, 5_000, 100, first), partition(2, 500, 100, second, first));
    assertThat(FairMinimum.byLoad(List.of(first, second), partitions)).isCloseTo(100, within(1e-6));
  }

  /** Of 300 bytes a node should have 95 to 105. */
  @Test
  void aNewNodeLacksMoreThanTheOthersHaveTooMany() {
    Node third = new Node(2, "n3", "", "", 1, 1);
    FairMinimum.Uneven uneven =
        FairMinimum.bySize(
            List.of(first, second, third), List.of(partition(1, 150, 0, first, second)));

    assertThat(uneven.excess()).isCloseTo(90, within(1e-6));
    assertThat(uneven.bothWays()).isCloseTo(95, within(1e-6));
  }

  @Test
  void eachTimeIsJudgedByItself() {
    assertThat(Moved.NOTHING.and(40, 10).and(100, 1_000).and(7, 0))
        .isEqualTo(new Moved(147, 110, 4, 7));
  }

  private static Partition partition(long id, long bytes, double writes, Node... nodes) {
    Partition partition = new Partition(id);
    partition.bytes = bytes;
    partition.writes = writes;
    partition.nodes = List.of(nodes);
    return partition;
  }
}
