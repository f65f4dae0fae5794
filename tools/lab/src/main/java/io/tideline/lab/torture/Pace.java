package io.tideline.lab.torture;

/**
 * How hard a run presses.
 *
 * @param restMillis added to each pause of each client
 * @param calmMillis added between two faults
 * @param isForHours whether the first node is never ended, so that a leak has time to show, and
 *     nodes do without the optimising compiler, which costs each start a minute of a processor
 */
record Pace(Workload.Crowd crowd, long restMillis, long calmMillis, boolean isForHours) {

  /** As much as two processors can do. */
  static final Pace FULL = new Pace(new Workload.Crowd(8, 3, 2, 3, 2, 1), 0, 0, false);

  /** A part of one processor. */
  static final Pace STEADY = new Pace(new Workload.Crowd(2, 1, 1, 1, 1, 1), 1_500, 25_000, true);

  Pace withRestMillis(long millis) {
    return new Pace(crowd, millis, calmMillis, isForHours);
  }
}
