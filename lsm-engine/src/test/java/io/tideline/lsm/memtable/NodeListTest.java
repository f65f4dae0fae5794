package io.tideline.lsm.memtable;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class NodeListTest {

  @ParameterizedTest
  @ValueSource(ints = {1, 1_023, 5_000})
  void insertionsGiveTheOrderOfASortedSetAndLeaveEarlierListsAlone(int initial) {
    Random random = new Random(initial);
    TreeSet<Integer> model = new TreeSet<>();
    NodeList list = NodeList.of(random.ints().filter(model::add).limit(initial).sorted().toArray());
    for (int round = 0; round < 60; round++) {
      NodeList before = list;
      List<Integer> held = List.copyOf(model);
      IntStream drawn =
          switch (round % 4) {
            case 0 -> IntStream.of(model.first() - 1, model.last() + 1);
            case 1 -> random.ints(700, 0, 1 << 20);
            default -> random.ints(1 + random.nextInt(50));
          };
      list = list.with(drawn.filter(model::add).sorted().toArray(), Integer::compare);

      assertThat(content(before)).isEqualTo(held);
      assertThat(content(list)).isEqualTo(List.copyOf(model));
    }
    int position = 0;
    for (int wanted : model) {
      assertThat(list.firstThat(node -> node >= wanted)).isEqualTo(position++);
    }
    assertThat(list.firstThat(_ -> false)).isEqualTo(model.size());
  }

  private static List<Integer> content(NodeList list) {
    return IntStream.range(0, list.size()).map(list.reader()::get).boxed().toList();
  }
}
