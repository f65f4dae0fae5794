package io.tideline.client;

import io.tideline.proto.v1.ReadHistoryResponse;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Messages of a conversation that a user may see. */
public final class HistoryPage {

  private final List<Entry> entries;
  private final long nextBeforeSequenceId;
  private final List<Long> withheldIds;
  private final Map<Long, Duration> ttls = new HashMap<>();

  HistoryPage(ReadHistoryResponse wire) {
    this.entries = wire.getEntriesList().stream().map(WireEntries::fromWire).toList();
    this.nextBeforeSequenceId = wire.getNextBeforeSequenceId();
    this.withheldIds =
        wire.getEntriesList().stream()
            .filter(entry -> entry.getWithheld())
            .map(entry -> entry.getSequenceId())
            .toList();
    for (io.tideline.proto.v1.Entry entry : wire.getEntriesList()) {
      WireEntries.ttlOf(entry.getTtlMs()).ifPresent(ttl -> ttls.put(entry.getSequenceId(), ttl));
    }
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

  /** As {@link DeviceEvent#ttl}. */
  public Optional<Duration> ttl(Entry entry) {
    return Optional.ofNullable(ttls.get(entry.sequenceId()));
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
