package io.tideline.lab.bench.messenger;

import java.util.OptionalDouble;
import java.util.concurrent.atomic.LongAdder;

/** How many of some answers had a property. Thread-safe. */
final class Share {
  private final LongAdder all = new LongAdder();
  private final LongAdder matching = new LongAdder();

  void add(boolean matches) {
    all.increment();
    matching.add(matches ? 1 : 0);
  }

  void addAll(Share other) {
    all.add(other.all.sum());
    matching.add(other.matching.sum());
  }

  /** Empty without answers. */
  OptionalDouble percent() {
    return all.sum() == 0
        ? OptionalDouble.empty()
        : OptionalDouble.of(100.0 * matching.sum() / all.sum());
  }
}
