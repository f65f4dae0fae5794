package io.tideline.server.search.index;

/**
 * What has gone wrong with one index, and when it may be built again.
 *
 * <p>Threading: confined to the turns of its {@link PartitionIndex}.
 */
final class Failures {

  /** Pause after the second failure in a row; doubled with each further one. */
  private static final long RETRY_MILLIS_MIN = 1_000;

  /** Comes to a quarter of an hour: a build that fails at its end has cost as much. */
  private static final int RETRY_DOUBLINGS_MAX = 10;

  /** After an index has served for so long, its next failure is the first. */
  private static final long FORGET_MILLIS = 600_000;

  private String last = "";
  private int inARow;
  private long retryAtMillis = Long.MIN_VALUE;
  private long forgottenAtMillis = Long.MAX_VALUE;

  /** Returns the pause until the next build, in milliseconds. */
  long note(Throwable cause, long nowMillis) {
    inARow = nowMillis >= forgottenAtMillis ? 1 : inARow + 1;
    long pause = inARow == 1 ? 0 : RETRY_MILLIS_MIN << Math.min(inARow - 2, RETRY_DOUBLINGS_MAX);
    retryAtMillis = nowMillis + pause;
    forgottenAtMillis = Long.MAX_VALUE;
    last = cause.toString();
    return pause;
  }

  /** Whether a build may begin. If the room is too little, {@link #last} says so. */
  boolean allowBuild(long roomBytes, long nowMillis) {
    if (roomBytes <= 0) {
      last = "its disk is too full; free more than " + -roomBytes + " bytes";
      return false;
    }
    if (nowMillis >= retryAtMillis) {
      last = "";
    }
    return nowMillis >= retryAtMillis;
  }

  /** Takes note that the wanted index serves. */
  void served(long nowMillis) {
    last = "";

    forgottenAtMillis = Math.min(forgottenAtMillis, nowMillis + FORGET_MILLIS);
  }

  /** Why there is no build; empty if there is one, or none is needed. */
  String last() {
    return last;
  }
}
