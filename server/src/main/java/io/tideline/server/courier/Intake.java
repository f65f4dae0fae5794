package io.tideline.server.courier;

import java.util.LinkedHashSet;

/**
 * Decides when the {@link News} of sources is read: at once, unless the node is busy. A round of
 * delivery costs a log entry, a sync and several wake-ups, however few messages it has.
 */
final class Intake {
  /**
   * The longest that news waits while processors are free. A {@link Waiter} does not wait for it.
   */
  static final long WINDOW_MILLIS = 20;

  /** After so many conversations, the rest wait for the next window: 500 a second. */
  static final int PROMPT_CONVERSATIONS = 10;

  /** The longest that it waits on a busy machine. */
  static final long PAUSE_MILLIS_MAX = 200;

  /** There, delivery aims for 40 log entries a second for each processor. */
  private static final long MICROS_PER_WRITE = 25_000 / Runtime.getRuntime().availableProcessors();

  private final LinkedHashSet<Source> waiting = new LinkedHashSet<>();
  private long windowEndMillis = Long.MIN_VALUE;
  private int conversations;
  private long takenMillis = Long.MIN_VALUE;

  /** A token bucket: when the writes so far are paid for. */
  private long paidMicros = Long.MIN_VALUE;

  /** A round takes a log entry in each partition that it reaches, so wide ones come less often. */
  void payFor(Step step) {
    if (step.writes > 0 && step.cluster.isBusy()) {
      paidMicros =
          Math.min(
              Math.max(paidMicros, 1_000 * (step.nowMillis - PAUSE_MILLIS_MAX))
                  + step.writes * MICROS_PER_WRITE,
              1_000 * (step.nowMillis + PAUSE_MILLIS_MAX));
    }
  }

  void add(Source source) {
    waiting.add(source);
  }

  void remove(Source source) {
    waiting.remove(source);
  }

  /** Returns when it has to be called again; {@link Long#MAX_VALUE} if no news waits. */
  long takeIfDue(Step step) {
    if (waiting.isEmpty()) {
      return Long.MAX_VALUE;
    }
    long dueMillis = Math.min(Math.floorDiv(paidMicros, 1_000), takenMillis + PAUSE_MILLIS_MAX);
    if (step.nowMillis < dueMillis) {
      return dueMillis;
    }
    if (step.nowMillis >= windowEndMillis) {
      windowEndMillis = step.nowMillis + WINDOW_MILLIS;
      conversations = 0;
    } else if (conversations >= PROMPT_CONVERSATIONS) {
      return windowEndMillis;
    }
    takenMillis = step.nowMillis;
    while (!waiting.isEmpty()) {
      conversations += waiting.removeFirst().takeNews(step);
    }
    return Long.MAX_VALUE;
  }
}
