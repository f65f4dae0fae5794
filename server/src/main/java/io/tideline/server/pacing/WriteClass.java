package io.tideline.server.pacing;

/** How a leader treats a write. */
public enum WriteClass {
  ORDINARY,

  /** An ordinary write that may wait a moment for others, to share a log entry. */
  GATHERED,

  /**
   * Commands of the cluster itself: options, time and the catalog. They pass admission and
   * pressure, so that what relieves a full node is not refused because it is full.
   */
  INTERNAL
}
