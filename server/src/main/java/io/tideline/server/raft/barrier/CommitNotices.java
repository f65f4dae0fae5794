package io.tideline.server.raft.barrier;

import io.tideline.server.failpoint.SeededBug;

/**
 * How far a follower may commit by what leaders have announced.
 *
 * <p>If the log's last durable entry has the term of a notice, the log up to there is that
 * leader's. Otherwise the log may have other entries at the announced indexes, so the notice waits.
 *
 * <p>Threading: safe for many threads.
 */
final class CommitNotices {

  // Guarded by this.
  private long storedTerm;
  private long storedIndex;
  private long toldTerm;
  private long toldIndex;

  /** Takes a leader's commit index. Returns what may be committed; 0 for nothing. */
  synchronized long told(long term, long index) {
    if (term > toldTerm || (term == toldTerm && index > toldIndex)) {
      toldTerm = term;
      toldIndex = index;
    }
    return committable();
  }

  /** Takes the log's new end. Returns as {@link #told}. */
  synchronized long stored(long term, long index) {
    storedTerm = term;
    storedIndex = index;
    return committable();
  }

  /** Whether the leader of this term has told of its commits. */
  synchronized boolean wasToldIn(long term) {
    return toldTerm == term;
  }

  /** Whether notices of this term take effect. After a start, none does before the next entry. */
  synchronized boolean followsTerm(long term) {
    return storedTerm == term;
  }

  private long committable() {
    return storedTerm == toldTerm || SeededBug.NOTICE_OF_ANOTHER_TERM.isPlanted()
        ? Math.min(storedIndex, toldIndex)
        : 0;
  }
}
