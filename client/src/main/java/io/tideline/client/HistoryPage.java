package io.tideline.client;

import io.tideline.proto.v1.ReadHistoryResponse;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Messages of a conversation that a user may see. */
public final class HistoryPage {

  private final List<Entry> entries;
  private final Map<Long, FullEntry> byId = new LinkedHashMap<>();
  private final long nextBeforeSequenceId;
  private final long nextFromSequenceId;

  HistoryPage(ReadHistoryResponse wire) {
    wire.getEntriesList().forEach(entry -> byId.put(entry.getSequenceId(), new FullEntry(entry)));
    this.entries = byId.values().stream().map(FullEntry::entry).toList();
    this.nextBeforeSequenceId = wire.getNextBeforeSequenceId();
    this.nextFromSequenceId = wire.getNextFromSequenceId();
  }

  /** Newest first, recalled ones included. */
  public List<Entry> entries() {
    return entries;
  }

  /** As {@link #entries}, with all that the node has told of them. */
  public List<FullEntry> fullEntries() {
    return List.copyOf(byId.values());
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

  /** Whether the entry lacks its content, because it was edited after the user had left. */
  public boolean isWithheld(Entry entry) {
    return full(entry).filter(FullEntry::isWithheld).isPresent();
  }

  /** As {@link DeviceEvent#ttl}. */
  public Optional<Duration> ttl(Entry entry) {
    return full(entry).flatMap(FullEntry::ttl);
  }

  private Optional<FullEntry> full(Entry entry) {
    return Optional.ofNullable(byId.get(entry.sequenceId()));
  }

  @Override
  public String toString() {
    return "HistoryPage[entries="
        + entries
        + ", nextBeforeSequenceId="
        + nextBeforeSequenceId
        + ", withheldIds="
        + entries.stream().filter(this::isWithheld).map(Entry::sequenceId).toList()
        + "]";
  }
}
