package io.tideline.tools.dump;

import io.tideline.client.ConversationHistory;
import io.tideline.client.Entry;
import io.tideline.client.Identifier;
import io.tideline.client.StoreInfo;
import io.tideline.client.Value;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Adds TTLs, timers and the entries' extras to the stream of a conversation store. */
final class ConversationSource implements StoreSource {
  /** About what an entry or a cursor takes in memory beside its message. */
  private static final long ITEM_BYTES = 256;

  private final StoreSource timelines;
  private final ConversationHistory history;
  private final TtlQueue ttls;
  private final @Nullable Identifier start;
  private final OrderedReads<StoreItem> ahead = new OrderedReads<>();

  /** Taken from the timelines, and not given out yet. */
  private @Nullable StoreItem held;

  /** Takes over a source that has this prefix and start. */
  ConversationSource(
      StoreSource timelines,
      ConversationHistory history,
      List<Value> prefix,
      @Nullable Identifier start) {
    this.timelines = timelines;
    this.history = history;
    this.ttls = new TtlQueue(history, prefix);
    this.start = start;
  }

  @Override
  public StoreInfo store() {
    return timelines.store();
  }

  @Override
  public @Nullable StoreItem next() throws IOException {
    for (readAhead(); !ahead.isEmpty(); readAhead()) {
      StoreItem item = ahead.take();
      if (!(item instanceof StoreItem.Entries page && page.entries().isEmpty())) {
        return item;
      }
    }
    return null;
  }

  private void readAhead() throws IOException {
    while (!ahead.isFull() && nextWithoutExtras() instanceof StoreItem item) {
      ahead.add(() -> withExtras(item), bytes(item));
    }
  }

  private static long bytes(StoreItem item) {
    return switch (item) {
      case StoreItem.Entries page ->
          page.entries().stream().mapToLong(one -> ITEM_BYTES + one.message().encodedBytes()).sum();
      case StoreItem.Metadata given -> given.meta().fields().encodedBytes();
      case StoreItem.Cursors page -> ITEM_BYTES * page.cursors().size();
      case StoreItem.Reactions page -> ITEM_BYTES * page.reactions().size();
      case StoreItem.Head _, StoreItem.Ttl _ -> ITEM_BYTES;
    };
  }

  private @Nullable StoreItem nextWithoutExtras() throws IOException {
    ttls.drainWhile(dumped -> start != null && dumped.compareTo(start) < 0, _ -> {});
    StoreItem item = held != null ? held : timelines.next();
    StoreItem ttl =
        ttls.pollIf(conversation -> item == null || conversation.compareTo(item.timeline()) < 0);
    if (ttl != null) {
      held = item;
      return ttl;
    }
    held = null;
    return item;
  }

  private StoreItem withExtras(StoreItem item) {
    return item instanceof StoreItem.Entries(Identifier timeline, List<Entry> entries, _)
        ? StoreItem.Entries.of(history, timeline, entries)
        : item;
  }

  @Override
  public void close() throws IOException {
    ahead.close();
    timelines.close();
  }
}
