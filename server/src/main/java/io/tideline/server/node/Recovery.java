package io.tideline.server.node;

/** What a start does if the log is damaged, or a part of the node's data is gone. */
public enum Recovery {
  /** It fails, and says what is missing. */
  NONE,

  /** A member sets its data aside and copies everything from the others. Nothing is lost. */
  REJOIN,

  /**
   * A node on its own goes on with what was flushed to its partitions. What was acknowledged since
   * is lost. A member on a new disk goes on without the partitions that only its last one had.
   */
  ACCEPT_LOSS
}
