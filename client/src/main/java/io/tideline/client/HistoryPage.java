package io.tideline.client;

import io.tideline.proto.v1.ReadHistoryResponse;
import java.util.List;

/** Messages of a conversation that a user may see. */
public final class HistoryPage {

  private final List<Entry> entries;
  private final long nextBeforeSequenceId;
  private final List<Long> withheldIds;

  HistoryPage(ReadHistoryResponse wire) {
    this.entries = wire.getEntriesList().stream().map(WireEntries::fromWire).toList();
    this.nextBeforeSequenceId = wire.getNextBeforeSequenceId();
    this.withheldIds =
        wire.getEntriesList().stream()
            .filter(entry -> entry.getWithheld())
            .map(entry -> entry.getSequenceId())
            .toList();
  }

  /** Newest first, recalled ones included. */
  public List<Entry> entries() {
    return entries;
  }

  /** Where the next page begins, if {@link #hasMore}. */
  public long nextBeforeSequenceId() {
    return nextBeforeSequenceId;
  }

  public boolean hasMore() {
    return nextBeforeSequenceId != 0;
  }

  /** Whether the entry lacks its content, because it was edited after the user had left. */
  public boolean isWithheld(Entry entry) {
    return withheldIds.contains(entry.sequenceId());
  }

  @Override
  public String toString() {
    return "HistoryPage[entries="
        + entries
        + ", nextBeforeSequenceId="
        + nextBeforeSequenceId
        + ", withheldIds="
        + withheldIds
        + "]";
  }
}
