package io.tideline.server.service.records;

import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.Unread;

/**
 * Counts the unread messages of one timeline, in the order of their ids and up to a cap.
 *
 * <p>Threading: confined to one thread.
 */
public final class UnreadTally {

  /** A badge has three digits at most. */
  private static final int ENTRIES_MAX = 1_000;

  /** Enough for "99+" in each of the 1,000 timelines that a call may name. */
  private static final int CALL_ENTRIES_MAX = 100_000;

  /** Entries are read in whole blocks, so their content costs time too. */
  private static final long CALL_BYTES_MAX = 64L << 20;

  private final SequenceMode mode;
  private final Unread.Builder unread;
  private int entriesLeft;
  private long bytesLeft;

  /**
   * @param timelines how many timelines share the cap of the call
   */
  public UnreadTally(SequenceMode mode, int timelines, long lastSequenceId, long cursorSequenceId) {
    this.mode = mode;
    this.unread =
        Unread.newBuilder().setLastSequenceId(lastSequenceId).setCursorSequenceId(cursorSequenceId);
    this.entriesLeft = Math.min(ENTRIES_MAX, CALL_ENTRIES_MAX / timelines);
    this.bytesLeft = CALL_BYTES_MAX / timelines;
  }

  public int entriesLeft() {
    return entriesLeft;
  }

  public boolean isFull() {
    return entriesLeft == 0 || bytesLeft <= 0;
  }

  /** Looks at the next message. */
  public void add(long sequenceId, boolean isRecalled, int bytes) {
    entriesLeft--;
    bytesLeft -= bytes;
    if (!isRecalled) {
      count(sequenceId, 1);
    }
  }

  /** The result after the last entry. */
  public Unread complete() {
    return unread.build();
  }

  /**
   * The result if another entry follows the cap.
   *
   * @param idsLeft how many ids there are from that entry's on; only DENSE stores use them all
   */
  public Unread cappedAt(long sequenceId, long idsLeft) {
    long unchecked = mode == SequenceMode.SEQUENCE_MODE_DENSE ? idsLeft : 1;
    count(sequenceId, unchecked);
    return unread.setUncheckedCount(unchecked).build();
  }

  private void count(long firstSequenceId, long entries) {
    if (unread.getCount() == 0) {
      unread.setFirstUnreadSequenceId(firstSequenceId);
    }
    unread.setCount(unread.getCount() + entries);
  }
}
