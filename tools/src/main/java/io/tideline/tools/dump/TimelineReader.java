package io.tideline.tools.dump;

import io.tideline.client.Coverage;
import io.tideline.client.Cursor;
import io.tideline.client.Entry;
import io.tideline.client.Identifier;
import io.tideline.client.Page;
import io.tideline.client.ScanSpec;
import io.tideline.client.SyncResult;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineHead;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Reads the entries and cursors of one timeline, as far as its head. Not thread-safe. */
final class TimelineReader {
  private final TidelineClient client;

  /** Complete when the first page has come. */
  private CompletableFuture<Iterator<Cursor>> cursors;

  /** Whether the source tells readers that entries between trim mark and first entry are gone. */
  private CompletableFuture<Boolean> hasExpired = CompletableFuture.completedFuture(false);

  private TimelineHead head;
  private boolean headGiven;

  /** Read, and not given out yet. */
  private List<Entry> entries = List.of();

  /** The first id that has not been read. */
  private long nextId;

  TimelineReader(TidelineClient client, TimelineHead head, Executor cursorReads) {
    this.client = client;
    this.head = head;
    this.nextId = head.firstRetainedSequenceId();
    this.cursors = CompletableFuture.supplyAsync(() -> listCursors(client, head), cursorReads);
  }

  private static Iterator<Cursor> listCursors(TidelineClient client, TimelineHead head) {
    Iterator<Cursor> listing = client.cursors().list(head.timeline()).iterator();
    return listing.hasNext() ? listing : List.<Cursor>of().iterator();
  }

  Identifier identifier() {
    return head.timeline().identifier();
  }

  /** The id after which the first page begins. */
  long position() {
    return nextId - 1;
  }

  /** Takes the first page, unless the timeline has lost its beginning since it was listed. */
  void begin(SyncResult first) {
    Coverage coverage = first.coverage();
    if (coverage.epoch() == head.epoch()
        && coverage.firstRetainedSequenceId() == head.firstRetainedSequenceId()) {
      take(first.entries(), coverage);
      return;
    }
    TimelineHead newer = client.head(head.timeline());
    if (newer.epoch() != head.epoch()) {
      cursors = CompletableFuture.completedFuture(listCursors(client, newer));
    }
    head = newer;
    nextId = newer.firstRetainedSequenceId();
  }

  /** Has the head say that expired entries were trimmed. After {@link #begin}; not in MANUAL. */
  void trimExpired(Executor reads) {
    long from = head.trimmedThroughSequenceId().orElse(0) + 1;
    long to = head.firstRetainedSequenceId();
    if (from < to && entries.size() < head.appendedCount()) {
      ScanSpec gap = ScanSpec.builder(head.timeline()).from(from).to(to).build();
      hasExpired =
          CompletableFuture.supplyAsync(() -> client.scanPage(gap).coverage().isTrimmed(), reads);
    }
  }

  private TimelineHead trimmedToFirstEntry() {
    return new TimelineHead(
        head.timeline(),
        head.lastSequenceId(),
        head.firstRetainedSequenceId(),
        OptionalLong.of(head.firstRetainedSequenceId() - 1),
        head.appendedCount(),
        head.epoch(),
        head.lastAppendTime(),
        head.exists(),
        Optional.empty(),
        head.skippedIds());
  }

  private void take(List<Entry> page, Coverage coverage) {
    long last = head.lastSequenceId();
    entries = page.stream().filter(entry -> entry.sequenceId() <= last).toList();
    nextId = coverage.hasMore() ? coverage.nextSequenceId() : last + 1;
  }

  /** The head, then the pages of entries, then null. Only null if the timeline was erased. */
  @Nullable StoreItem nextHeadOrEntries() {
    if (!head.exists()) {
      return null;
    }
    if (!headGiven) {
      headGiven = true;
      return new StoreItem.Head(await(hasExpired) ? trimmedToFirstEntry() : head);
    }
    while (entries.isEmpty() && nextId <= head.lastSequenceId()) {
      Page page =
          client.scanPage(
              ScanSpec.builder(head.timeline())
                  .from(nextId)
                  .pageSize(ClusterSource.PAGE_SIZE)
                  .pageBytes(ClusterSource.PAGE_BYTES)
                  .build());
      take(page.entries(), page.coverage());
    }
    List<Entry> page = entries;
    entries = List.of();
    return page.isEmpty() ? null : new StoreItem.Entries(identifier(), page);
  }

  /** The next page of cursors, null at the end. A cursor beyond the head is set back to it. */
  @Nullable StoreItem nextCursors() {
    Iterator<Cursor> listing = await(cursors);
    List<Cursor> page = new ArrayList<>();
    while (head.exists() && page.size() < ClusterSource.PAGE_SIZE && listing.hasNext()) {
      Cursor cursor = listing.next();
      long id = Math.min(cursor.sequenceId(), head.lastSequenceId());
      page.add(new Cursor(cursor.timeline(), cursor.reader(), id, cursor.updated()));
    }
    return page.isEmpty() ? null : new StoreItem.Cursors(identifier(), page);
  }

  static <T> T await(CompletableFuture<T> read) {
    try {
      return read.join();
    } catch (CompletionException failed) {
      throw failed.getCause() instanceof RuntimeException cause ? cause : failed;
    }
  }
}
