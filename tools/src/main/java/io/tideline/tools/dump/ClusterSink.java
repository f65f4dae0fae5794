package io.tideline.tools.dump;

import io.tideline.client.Entry;
import io.tideline.client.EntryExtras;
import io.tideline.client.SequenceMode;
import io.tideline.client.StoreInfo;
import io.tideline.client.StoreOptions;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineHead;
import io.tideline.client.TimelinePiece;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Writes items into a store that exists, with their ids, times and revisions. Writing them again
 * changes nothing.
 */
public final class ClusterSink implements StoreSink {
  private static final int PIECE_ENTRIES = 1_000;
  private static final int PIECE_BYTES = 1 << 19;

  private final PieceBatches batches;

  /** A store without a TTL takes missing ids for deleted, and would not tell readers of them. */
  private final boolean trimsExpired;

  /** Kept back until the timeline's last entry, for ids that a head has passed take no entry. */
  private @Nullable TimelineHead head;

  /** Of that head's timeline, and in no piece yet. */
  private final List<Entry> entries = new ArrayList<>();

  private final Map<Long, EntryExtras> extras = new HashMap<>();
  private long entriesBytes;

  /** Of that head's timeline so far. */
  private long entryCount;

  /** Of that head's first entry, or of its last append if it has none. */
  private Instant oldestTime = Instant.EPOCH;

  /** The id before that first entry, or the last id. Entries expire after their head was read. */
  private long goneThrough;

  /**
   * @param client stays the caller's to close
   * @param source the options of the store that the items are from
   */
  public ClusterSink(TidelineClient client, StoreOptions source, StoreInfo store) {
    this.batches = new PieceBatches(client, store.name());
    this.trimsExpired =
        source.ttl().isPresent()
            && store.options().ttl().isEmpty()
            && source.sequenceMode() != SequenceMode.MANUAL;
  }

  @Override
  public void accept(StoreItem item) {
    if (!(item instanceof StoreItem.Entries)) {
      endEntries();
    }
    TimelinePiece piece = TimelinePiece.of(item.timeline());
    switch (item) {
      case StoreItem.Head given -> {
        head = given.head();
        entryCount = 0;
        oldestTime = head.lastAppendTime();
        goneThrough = head.lastSequenceId();
      }
      case StoreItem.Entries page -> {
        if (entryCount == 0) {
          oldestTime = page.entries().getFirst().appendTime();
          goneThrough = page.entries().getFirst().sequenceId() - 1;
        }
        entryCount += page.entries().size();
        if (entries.size() >= PIECE_ENTRIES || entriesBytes >= PIECE_BYTES) {
          addWithEntries(piece);
        }
        entries.addAll(page.entries());
        extras.putAll(page.extras());
        page.entries().forEach(entry -> entriesBytes += entry.message().encodedBytes());
      }
      case StoreItem.Metadata given -> batches.add(piece.withMeta(given.meta()));
      case StoreItem.Cursors page -> batches.add(piece.withCursors(page.cursors()));
      case StoreItem.Ttl given -> batches.changeTtl(StoreItem.Ttl.none(given.timeline()), given);
      case StoreItem.Reactions page ->
          page.reactions().forEach(one -> batches.changeReaction(page.timeline(), one, true));
    }
  }

  private void endEntries() {
    if (head != null) {
      addWithEntries(TimelinePiece.of(head.timeline().identifier()).withHead(loaded(head)));
      head = null;
    }
  }

  private TimelineHead loaded(TimelineHead source) {
    if (!trimsExpired
        || entryCount >= source.appendedCount()
        || goneThrough <= source.trimmedThroughSequenceId().orElse(0)) {
      return source;
    }
    return new TimelineHead(
        source.timeline(),
        source.lastSequenceId(),
        goneThrough + 1,
        OptionalLong.of(goneThrough),
        source.appendedCount(),
        source.epoch(),
        source.lastAppendTime(),
        source.exists(),
        Optional.of(oldestTime),
        source.skippedIds());
  }

  private void addWithEntries(TimelinePiece piece) {
    batches.add(piece.withEntries(entries), extras);
    extras.clear();
    entries.clear();
    entriesBytes = 0;
  }

  /** Writes all items so far. Only between two timelines. */
  void flush() {
    endEntries();
    batches.flush();
  }

  @Override
  public void finish() {
    flush();
  }
}
