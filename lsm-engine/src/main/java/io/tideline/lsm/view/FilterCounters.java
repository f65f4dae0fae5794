package io.tideline.lsm.view;

import java.util.concurrent.atomic.LongAdder;

/** How often filters were asked, and how often they spared a read. */
public final class FilterCounters {

  private final LongAdder passes = new LongAdder();
  private final LongAdder misses = new LongAdder();

  void count(boolean mayContain) {
    (mayContain ? passes : misses).increment();
  }

  public long probes() {
    return passes.sum() + misses.sum();
  }

  public long misses() {
    return misses.sum();
  }
}
