package io.tideline.lab.bench.fanout;

import io.tideline.lab.bench.BenchStore;
import java.util.List;
import java.util.stream.IntStream;

/** A conversation and its members, who are spread evenly over the inbox partitions. */
record Group(String name, List<String> members) {
  /** Puts each user into one group. */
  static List<Group> of(int size, int users) {
    int count = users / size;
    return IntStream.range(0, count)
        .mapToObj(
            group ->
                new Group(
                    size + "-" + group,
                    IntStream.range(0, size)
                        .mapToObj(i -> BenchStore.name(group + i * count))
                        .toList()))
        .toList();
  }
}
