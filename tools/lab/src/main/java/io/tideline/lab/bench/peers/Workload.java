package io.tideline.lab.bench.peers;

import java.util.Locale;

/**
 * What is measured, in this order. Appends come last: after them a faster system has more to read
 * from than a slower one.
 */
enum Workload {
  /** The newest entries of one timeline. */
  PULL,
  /** What one timeline has after its last entry: nothing. */
  POLL,
  /** The entries after a position, of many timelines at once. An operation is one timeline. */
  BATCHED_PULL,
  /** One durable append. Before the batches, which leave much more to compact. */
  SINGLE_APPEND,
  /** Durable appends to many timelines at once. An operation is one entry. */
  APPEND,
  /**
   * One durable message to many timelines. An operation is one timeline. The last, because the
   * values that it leaves do not follow from timeline and id.
   */
  FAN_OUT;

  boolean writes() {
    return compareTo(SINGLE_APPEND) >= 0;
  }

  /** In the names of figures. */
  String field() {
    return name().toLowerCase(Locale.ROOT);
  }

  @Override
  public String toString() {
    return field().replace('_', '-');
  }
}
