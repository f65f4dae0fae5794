package io.tideline.it.search;

import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Random choices. Not thread-safe: each thread gets a {@link #split}. */
record Dice(SplittableRandom random) {

  Dice split() {
    return new Dice(random.split());
  }

  /** From 0 on. */
  int below(int bound) {
    return random.nextInt(bound);
  }

  boolean oneIn(int times) {
    return below(times) == 0;
  }

  <T> T pick(List<T> choices) {
    return choices.get(below(choices.size()));
  }

  /** Both bounds are possible. */
  <T> List<T> several(int min, int max, Supplier<T> one) {
    return Stream.generate(one).limit(min + below(max - min + 1)).toList();
  }
}
