package io.tideline.server.controller;

import io.tideline.server.clock.MonotonicClock;

/**
 * Notices that a copy on its way does not get on: its node answers, but has no room, say, or cannot
 * open what it got. How long a copy takes in all says nothing: a large one may take hours.
 *
 * <p>Threading: confined to one thread.
 */
final class CopyProgress {

  /** After its last file a copy takes what the log has had since; that is minutes at most. */
  static final long STUCK_MILLIS = 10 * 60_000;

  /** After such a pause another node may have led the partition, and sent files. */
  private static final long PAUSE_MILLIS = 60_000;

  /**
   * A copy that sends nothing for so long is asked about its disk, and again after each such time.
   */
  private static final long QUIET_MILLIS = 2_000;

  /** A compaction may fill a disk for a moment, and a cancelled copy has to begin anew. */
  static final int FULL_ANSWERS_MAX = 8;

  private final int incarnation;
  private final MonotonicClock monotonic;
  private long sentBytes;
  private long sinceMillis;
  private long lookedMillis;
  private long askedMillis;
  private int fullAnswers;

  /**
   * @param incarnation of the copy, by which it differs from others of the partition
   */
  CopyProgress(int incarnation, MonotonicClock monotonic) {
    this.incarnation = incarnation;
    this.monotonic = monotonic;
    this.sinceMillis = monotonic.millis();
    this.lookedMillis = sinceMillis;
    this.askedMillis = sinceMillis;
  }

  boolean isOf(int otherIncarnation) {
    return incarnation == otherIncarnation;
  }

  /**
   * Whether nothing has come of the copy for long. To be asked every few seconds.
   *
   * @param sent bytes of the partition's files that were sent so far
   */
  boolean isStuck(long sent) {
    long now = monotonic.millis();
    if (sent != sentBytes || now - lookedMillis >= PAUSE_MILLIS) {
      sentBytes = sent;
      sinceMillis = now;
      fullAnswers = 0;
    }
    lookedMillis = now;
    return now - sinceMillis >= STUCK_MILLIS;
  }

  /** Whether it is time to ask the target about its disk, by the last call of {@link #isStuck}. */
  boolean takeQuestion() {
    boolean isDue = lookedMillis - Math.max(sinceMillis, askedMillis) >= QUIET_MILLIS;
    if (isDue) {
      askedMillis = lookedMillis;
    }
    return isDue;
  }

  /** Notes the target's answer. Returns whether its disk has been full for too long. */
  boolean staysFull(boolean isFull) {
    fullAnswers = isFull ? fullAnswers + 1 : 0;
    return fullAnswers >= FULL_ANSWERS_MAX;
  }
}
