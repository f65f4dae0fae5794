package io.tideline.tools.transfer;

import io.tideline.client.TimelineHead;

/** Tells ids whose entries were removed from those that a DENSE store skipped after a restore. */
public final class GivenIds {

  private GivenIds() {}

  /** How many of so many consecutive ids without an entry once had one. */
  public static long among(long ids, TimelineHead head) {
    long skipped = head.lastSequenceId() - head.appendedCount();
    return ids <= head.appendedCount() ? ids : Math.max(0, ids - skipped);
  }
}
