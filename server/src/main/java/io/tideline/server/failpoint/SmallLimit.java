package io.tideline.server.failpoint;

import java.util.Map;

/**
 * A limit that a simulation lowers, so that a few entries reach the code behind it. For tests only:
 * without assertions ({@code -ea}) nothing can be lowered, and compiled code has the constants.
 */
public enum SmallLimit {
  /** Commands in one write of the courier. */
  LANE_COMMANDS,
  /** Messages in one turn of a conversation. */
  TURN_ITEMS,
  /** Members that the courier reads at once. */
  PAGE_MEMBERS,
  /** Inbox rows that one log entry searches for copies. */
  WITHDRAWAL_ROWS,
  /** The newest CHANGE entries of a timeline, which are not swept. */
  KEPT_CHANGES,
  /** Rows that one read for a device looks at. */
  DEVICE_ROWS,

  /** A user's conversations without sorted records in their index. */
  HOT_MARKS,

  /** Moved cursors that a conversation names for delivery. */
  MOVED_CURSORS,

  /**
   * Former members that delivery passes before it asks for an index, and that one command indexes.
   */
  FORMER_MEMBERS,

  /** Messages that one log entry deletes by their TTL. */
  EXPIRED_MESSAGES,
  /** Conversations in one step of a device's fall-back. */
  FALL_BACK_CONVERSATIONS,

  /** Reactions that one command sweeps. */
  SWEPT_REACTIONS,

  /** Rows without a message from which on readers jump over them. */
  VACANT_ROWS,

  /** DELETED events that a REWOUND must spare to take their place. */
  DELETED_EVENTS;

  private static final boolean IS_ENABLED = SmallLimit.class.desiredAssertionStatus();

  private static volatile Map<SmallLimit, Integer> lowered = Map.of();

  /** Lowers these limits in the whole process, and resets all others. No node may be running. */
  public static void lower(Map<SmallLimit, Integer> limits) {
    if (!IS_ENABLED) {
      throw new IllegalStateException("small limits are for tests only, and need -ea");
    }
    lowered = Map.copyOf(limits);
  }

  /** The limit in force. */
  public int or(int usual) {
    return IS_ENABLED ? Math.min(usual, lowered.getOrDefault(this, usual)) : usual;
  }
}
