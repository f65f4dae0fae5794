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
  /** Durable appends to many timelines at once. An operation is one entry. */
  APPEND;

  /** In the names of figures. */
  String field() {
    return name().toLowerCase(Locale.ROOT);
  }

  @Override
  public String toString() {
    return field().replace('_', '-');
  }
}
