package io.tideline.server.failpoint;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A bug that a simulation or a torture must find. For tests of the tests only: without assertions
 * ({@code -ea}) none can be planted, and compiled code carries nothing of them.
 */
public enum SeededBug {
  /** A search for copies that has used up its budget is not continued. */
  UNFINISHED_SEARCH_DROPPED,
  /** A turn withdraws copies before it has moved the inboxes' marks past them. */
  WITHDRAWAL_BEFORE_APPEND,
  /** A former member is shown text that was written after they left. */
  LATER_EDIT_SHOWN,
  /** A former member's device passes a swept CHANGE entry without a look at later ones. */
  SWEPT_CHANGE_MISSED,
  /** An erased user's reactions stay. */
  ERASURE_KEEPS_REACTIONS,

  /** A moved cursor tells no device. */
  NOTICE_LOST,

  /** A step does not check the shared fields of who acts. */
  GUARD_SKIPPED,
  /** A change stream skips an event if its page has ended within a log entry. */
  RESUMED_CHANGES_SKIP_ONE,
  /** A device that is ahead of a lagging inbox begins anew, without a linearizable read. */
  LAG_NOT_ENDED,
  /** A read barrier also confirms the group's next read. */
  BARRIER_REUSED,
  /** A commit notice counts although the log ends with entries of another term. */
  NOTICE_OF_ANOTHER_TERM;

  private static final boolean IS_ENABLED = SeededBug.class.desiredAssertionStatus();

  /** The nodes of a torture inherit the variable. */
  private static volatile @Nullable SeededBug planted =
      Optional.ofNullable(IS_ENABLED ? System.getenv("SEEDED_BUG") : null)
          .map(SeededBug::valueOf)
          .orElse(null);

  /** Gives the whole process this bug, or with null none. */
  public static void plant(@Nullable SeededBug bug) {
    if (!IS_ENABLED) {
      throw new IllegalStateException("seeded bugs are for tests only, and need -ea");
    }
    planted = bug;
  }

  public boolean isPlanted() {
    return IS_ENABLED && this == planted;
  }
}
