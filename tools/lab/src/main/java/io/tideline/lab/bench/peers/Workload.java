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
  /** The same at {@link #PACED_PER_SECOND}, so that most appends are alone. */
  PACED_APPEND,
  /** Durable appends to many timelines at once. An operation is one entry. */
  APPEND,
  /**
   * One durable message to many timelines. An operation is one timeline. Fan-outs come last,
   * because the values that they leave do not follow from timeline and id.
   */
  FAN_OUT,
  /**
   * The same to a small group, with as many callers as single appends. An operation is one call.
   */
  FAN_OUT_50;

  static final double PACED_PER_SECOND = 400;

  /** Whether it runs once for each number of calls in flight. */
  boolean hasPeak() {
    return switch (this) {
      case PULL, POLL, SINGLE_APPEND, FAN_OUT_50 -> true;
      case BATCHED_PULL, PACED_APPEND, APPEND, FAN_OUT -> false;
    };
  }

  boolean fansOut() {
    return compareTo(FAN_OUT) >= 0;
  }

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
