package io.tideline.manager;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.internal.v1.BeginMove;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** The way on which the copies of two neighbours come together. */
final class MergePlannerTest {

  private final long seed = Long.getLong("seed", 1);
  private final Random random = new Random(seed);
  private final Map<String, NodePlace> places = new HashMap<>();

  /** Nodes without room for a copy, by the id of its partition. */
  private final Map<Long, List<String>> full = new HashMap<>();

  @Test
  void copiesGoWhereThereIsRoomAndAreNeverSpreadWorseThanThoseOfOneOfTheTwoWere() {
    for (int round = 0; round < 1_000; round++) {
      for (int node = 0; node < 9; node++) {
        places.put("n" + node, new NodePlace("z" + random.nextInt(3), "r" + random.nextInt(2)));
      }
      int copies = random.nextBoolean() ? 3 : 5;
      List<List<String>> both = List.of(draw(copies), draw(copies));
      List<String> usable = draw(random.nextBoolean() ? places.size() : 6);
      full.put(1L, draw(random.nextInt(3)));
      full.put(2L, draw(random.nextInt(3)));
      long least = Math.min(spread(both.getFirst()), spread(both.getLast()));
      for (Optional<BeginMove> move = next(both, usable);
          move.isPresent();
          move = next(both, usable)) {
        List<String> nodes = both.get((int) move.get().getPartitionId() - 1);
        assertThat(full.get(move.get().getPartitionId()))
            .as("seed %d", seed)
            .doesNotContain(move.get().getTo());
        nodes.set(nodes.indexOf(move.get().getFrom()), move.get().getTo());
        assertThat(spread(nodes)).as("seed %d", seed).isGreaterThanOrEqualTo(least);
      }
      if (usable.size() == places.size() && full.values().stream().allMatch(List::isEmpty)) {
        assertThat(both.getFirst()).as("seed %d", seed).hasSameElementsAs(both.getLast());
      }
    }
  }

  private Optional<BeginMove> next(List<List<String>> both, List<String> usable) {
    return MergePlanner.nextMove(
        partition(1, both.getFirst()),
        partition(2, both.getLast()),
        usable,
        (moving, node) -> !full.getOrDefault(moving.partitionId(), List.of()).contains(node),
        places);
  }

  private static PartitionDescriptor partition(long id, List<String> nodes) {
    return new PartitionDescriptor(id, 1, new byte[0], new byte[0], nodes, 1, 1);
  }

  private List<String> draw(int count) {
    List<String> nodes = new ArrayList<>(places.keySet());
    Collections.shuffle(nodes, random);
    return new ArrayList<>(nodes.subList(0, count));
  }

  private long spread(List<String> nodes) {
    return NodePlace.spread(
        nodes.stream().map(node -> places.getOrDefault(node, NodePlace.UNKNOWN)).toList());
  }
}
