package io.tideline.client;

import io.tideline.proto.v1.ReadHistoryResponse;
import java.util.List;

/** Messages of a conversation that a user may see. */
public final class HistoryPage {

  private final List<Entry> entries;
  private final long nextBeforeSequenceId;
  private final long nextFromSequenceId;

  HistoryPage(ReadHistoryResponse wire) {
    this.entries = wire.getEntriesList().stream().map(WireEntries::fromWire).toList();
    this.nextBeforeSequenceId = wire.getNextBeforeSequenceId();
    this.nextFromSequenceId = wire.getNextFromSequenceId();
  }

  /** Newest first, recalled ones included. */
  public List<Entry> entries() {
    return entries;
  }

  /** Where the next page begins, if {@link #hasMore}. */
  public long nextBeforeSequenceId() {
    return nextBeforeSequenceId;
  }

  /** Where the next newer page begins; 0 at the end, and for a page that was read backward. */
  public long nextFromSequenceId() {
    return nextFromSequenceId;
  }

  /**
   * Whether a page {@link HistorySpec#from} {@link #nextFromSequenceId} may have newer messages.
   */
  public boolean hasNewer() {
    return nextFromSequenceId != 0;
  }

  /** Whether there may be older messages. After {@link HistorySpec#from}, ask {@link #hasNewer}. */
  public boolean hasMore() {
    return nextBeforeSequenceId != 0;
  }

  @Override
  public String toString() {
    return "HistoryPage[entries="
        + entries
        + ", nextBeforeSequenceId="
        + nextBeforeSequenceId
        + "]";
  }
}
