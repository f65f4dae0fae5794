package io.tideline.server.courier;

/**
 * How long the work of a {@link Leg} may wait for other work, with which it then shares an entry.
 */
enum Urgency {
  /**
   * A sender's own copy, or the notice of a read: the device that caused it knows already. It
   * starts no write on a busy {@link Lane}.
   */
  LOW,

  /** Messages and notices for others. They start a write, which the inbox's leader may gather. */
  ORDINARY,

  /** Withdrawals, members, backlogs, and all that a caller awaits. */
  HIGH;

  Urgency max(Urgency other) {
    return compareTo(other) >= 0 ? this : other;
  }
}
