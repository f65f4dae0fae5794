package io.tideline.lsm;

import org.jspecify.annotations.Nullable;

/**
 * The invariant that an idle engine comes to rest: as long as nothing is flushed and no merge is
 * asked for, compaction reads each table only a few times. More is a defect that would wear the
 * disk out, so compaction pauses until something changes.
 *
 * <p>Threading: confined, or guarded by its owner.
 */
final class RestCheck {

  /**
   * How often everything may be read, beside once for each run. Gathering, folding, freeing and
   * cooling take six times at most in the tests' worlds; the rest is margin.
   */
  private static final int PASSES_MAX = 32;

  /** Small tables are mostly header and index: below this nothing is counted as too much. */
  private static final long BYTES_MIN = 1 << 20;

  /** The durable state since which is counted; null after {@link #reset}. */
  private @Nullable EngineState since;

  private long bytesRead;
  private long bytesMax;
  private int runsMax;

  /** Counts anew: there is a reason for more work. */
  void reset() {
    since = null;
  }

  /**
   * Counts a finished job.
   *
   * @param durable the state before it
   * @param runs how many there were
   * @param bytes of all their tables
   * @param read by the job
   */
  void count(EngineState durable, int runs, long bytes, long read) {
    if (!durable.equals(since)) {
      since = durable;
      bytesRead = 0;
      bytesMax = BYTES_MIN;
      runsMax = 0;
    }
    bytesRead += read;
    bytesMax = Math.max(bytesMax, bytes);
    runsMax = Math.max(runsMax, runs);
  }

  /** Whether too much was read since the durable state became this one. */
  boolean isBroken(EngineState durable) {
    return bytesRead > (PASSES_MAX + runsMax) * bytesMax && durable.equals(since);
  }
}
