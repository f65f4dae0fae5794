package io.tideline.server.courier;

import java.util.LinkedHashSet;

/**
 * Decides when the {@link News} of sources is read: at once, unless much has just come. Then it is
 * read once in a window, so that each lane gets one write for all of it. A write costs a call and
 * several wake-ups, however few messages it has.
 *
 * <p>The rule follows from the traffic, the partitions and the number of processors, never from the
 * load of the machine.
 */
final class Intake {
  /** A delivery that shares its write with none takes about a millisecond, on all its nodes. */
  private static final int PROMPT_DELIVERIES_PER_SECOND_AND_PROCESSOR = 400;

  /** A window lets each processor send so many writes a second, within the bounds below. */
  private static final int WRITES_PER_SECOND_AND_PROCESSOR = 100;

  static final long WINDOW_MILLIS_MIN = 20;

  /** About the longest that news waits. A {@link Waiter} does not wait for it. */
  private static final long WINDOW_MILLIS_MAX = 80;

  /** The traffic of a shorter time would often look busy by chance. */
  static final long SAMPLE_MILLIS = 250;

  /** A step can be so early by the wall clock, because the two clocks round differently. */
  static final long EARLY_MILLIS_MAX = 2;

  private final int processors;
  private final LinkedHashSet<Source> waiting = new LinkedHashSet<>();
  private long windowMillis = WINDOW_MILLIS_MIN;
  private long sampledMillis;
  private long endMillis = Long.MIN_VALUE;

  private boolean gathers;

  Intake(int processors, long nowMillis) {
    this.sampledMillis = nowMillis;
    this.processors = processors;
  }

  /** Of all stores with delivery. With more of them, fewer messages share a write. */
  void setInboxPartitions(long count) {
    windowMillis =
        Math.clamp(
            1_000 * count / ((long) WRITES_PER_SECOND_AND_PROCESSOR * processors),
            WINDOW_MILLIS_MIN,
            WINDOW_MILLIS_MAX);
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
    if (gathers && step.nowMillis < endMillis) {
      return endMillis;
    }

    while (!waiting.isEmpty()) {
      waiting.removeFirst().takeNews(step);
    }
    long sampleMillis = step.nowMillis - sampledMillis;
    if (sampleMillis >= SAMPLE_MILLIS) {
      // The lower bound for the end keeps a rate near the limit from changing the mode each time.
      long promptPerSecond =
          (long) PROMPT_DELIVERIES_PER_SECOND_AND_PROCESSOR * processors * (gathers ? 2 : 3) / 3;
      gathers = 1_000 * step.lanes.takeDeliveryCount() > promptPerSecond * sampleMillis;
      sampledMillis = step.nowMillis;
    }
    endMillis = step.nowMillis + millisToNextEnd(step.timeMillis);
    return Long.MAX_VALUE;
  }

  /**
   * Windows end at multiples of their length on the wall clock. So the writes of all nodes reach an
   * inbox's leader together, and share entries there. Clocks that differ only lose that gain.
   */
  private long millisToNextEnd(long timeMillis) {
    return windowMillis
        + EARLY_MILLIS_MAX
        - Math.floorMod(timeMillis + EARLY_MILLIS_MAX, windowMillis);
  }
}
