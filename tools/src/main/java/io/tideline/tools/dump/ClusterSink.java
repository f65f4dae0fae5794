package io.tideline.tools.dump;

import io.tideline.client.Entry;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineHead;
import io.tideline.client.TimelinePiece;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes items into a store that exists, with their ids, times and revisions. Writing them again
 * changes nothing.
 */
public final class ClusterSink implements StoreSink {
  private static final int PIECE_ENTRIES = 1_000;
  private static final int PIECE_BYTES = 1 << 19;

  private final PieceBatches batches;

  /** Kept back until the timeline's last entry, for ids that a head has passed take no entry. */
  private @Nullable TimelineHead head;

  /** Of that head's timeline, and in no piece yet. */
  private final List<Entry> entries = new ArrayList<>();

  private long entriesBytes;

  /**
   * @param client stays the caller's to close
   */
  public ClusterSink(TidelineClient client, String store) {
    this.batches = new PieceBatches(client, store);
  }

  @Override
  public void accept(StoreItem item) {
    if (!(item instanceof StoreItem.Entries)) {
      endEntries();
    }
    TimelinePiece piece = TimelinePiece.of(item.timeline());
    switch (item) {
      case StoreItem.Head given -> head = given.head();
      case StoreItem.Entries page -> {
        if (entries.size() >= PIECE_ENTRIES || entriesBytes >= PIECE_BYTES) {
          addWithEntries(piece);
        }
        entries.addAll(page.entries());
        page.entries().forEach(entry -> entriesBytes += entry.message().encodedBytes());
      }
      case StoreItem.Metadata given -> batches.add(piece.withMeta(given.meta()));
      case StoreItem.Cursors page -> batches.add(piece.withCursors(page.cursors()));
    }
  }

  private void endEntries() {
    if (head != null) {
      addWithEntries(TimelinePiece.of(head.timeline().identifier()).withHead(head));
      head = null;
    }
  }

  private void addWithEntries(TimelinePiece piece) {
    batches.add(piece.withEntries(entries));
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
