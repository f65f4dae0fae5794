package io.tideline.tools.copy;

import io.tideline.client.Cursor;
import io.tideline.client.Entry;
import io.tideline.client.Identifier;
import io.tideline.client.Meta;
import io.tideline.client.TimelineHead;
import io.tideline.client.TimelinePiece;
import io.tideline.tools.cli.Progress;
import io.tideline.tools.dump.StoreSource;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Merges the streams of a source and of its copy, and gives the pieces that make the copy equal. It
 * compares every entry, because an edit or a deletion leaves no trace in a head.
 *
 * <p>Threading: confined.
 */
final class Differences {

  private static final int PIECE_ITEMS_MAX = 1_000;
  private static final int PIECE_BYTES_MAX = 1 << 20;

  private final StoreReader source;
  private final StoreReader target;
  private final Ancestry ancestry;
  private final Progress progress;
  private final ErasedInSource erased = new ErasedInSource();
  private long timelineCount;
  private long entryCount;
  private long pieceCount;
  private long changedCount;

  Differences(StoreSource source, StoreSource target, Ancestry ancestry, Progress progress)
      throws IOException {
    this.source = new StoreReader(source);
    this.target = new StoreReader(target);
    this.ancestry = ancestry;
    this.progress = progress;
  }

  /** Whether the rest can show no write of others. */
  boolean isTargetChecked() {
    return target.timeline() == null;
  }

  boolean hasNext() {
    return source.timeline() != null || target.timeline() != null;
  }

  /** Of the source, so far. */
  long timelineCount() {
    return timelineCount;
  }

  /** Of the source, so far. */
  long entryCount() {
    return entryCount;
  }

  /** What no piece can take away, so far. Only a closed target has any. */
  ErasedInSource erased() {
    return erased;
  }

  /** Timelines that differed, so far. */
  long changedCount() {
    return changedCount;
  }

  /**
   * Compares the next timeline.
   *
   * @throws io.tideline.tools.cli.ToolException as {@link Ancestry} does
   */
  void next(Consumer<TimelinePiece> out) throws IOException {
    long before = pieceCount;
    compareNext(out.andThen(_ -> pieceCount++));
    changedCount += pieceCount > before ? 1 : 0;
  }

  private void compareNext(Consumer<TimelinePiece> out) throws IOException {
    Identifier inSource = source.timeline();
    Identifier inTarget = target.timeline();
    Identifier timeline =
        (inSource != null && (inTarget == null || inSource.compareTo(inTarget) <= 0))
            ? inSource
            : Objects.requireNonNull(inTarget);
    timelineCount += Objects.equals(timeline, inSource) ? 1 : 0;
    TimelineHead head = source.takeHead(timeline);
    TimelineHead copied = target.takeHead(timeline);
    if (copied != null && head == null && ancestry.isClosed()) {
      erased.addTimeline(timeline, Objects.equals(timeline, inSource));
      while (Objects.equals(timeline, source.timeline())) {
        source.advance();
      }
      while (Objects.equals(timeline, target.timeline())) {
        target.advance();
      }
      return;
    }
    if (copied != null) {
      ancestry.checkHead(timeline, head, copied);
    }
    if (head != null) {
      entries(timeline, head, copied, out);
    }
    meta(timeline, out);
    cursors(timeline, head != null && copied != null && copied.epoch() == head.epoch(), out);
  }

  private void entries(
      Identifier timeline,
      TimelineHead head,
      @Nullable TimelineHead copiedHead,
      Consumer<TimelinePiece> out)
      throws IOException {
    List<Entry> written = new ArrayList<>();
    List<Long> deleted = new ArrayList<>();
    long bytes = 0;
    while (true) {
      Entry entry = source.peekEntry(timeline);
      Entry copied = target.peekEntry(timeline);
      if (entry == null && copied == null) {
        break; // The last entry goes with the head.
      }
      if (written.size() + deleted.size() == PIECE_ITEMS_MAX || bytes > PIECE_BYTES_MAX) {
        out.accept(TimelinePiece.of(timeline).withEntries(written).withDeletedIds(deleted));
        written.clear();
        deleted.clear();
        bytes = 0;
      }
      if (copied != null && (entry == null || copied.sequenceId() < entry.sequenceId())) {
        if (!isTrimmed(head, copied)) {
          ancestry.checkDeleted(timeline, copied);
          deleted.add(copied.sequenceId());
        }
        target.advance();
      } else if (entry != null) {
        boolean isInBoth = copied != null && copied.sequenceId() == entry.sequenceId();
        boolean isDue =
            (copied != null && isInBoth)
                ? ancestry.isNewer(timeline, entry, copied)
                : (copiedHead == null || ancestry.isMissing(timeline, entry, copiedHead));
        if (isDue) {
          written.add(entry);
          bytes += entry.message().encodedBytes();
        }
        if (isInBoth) {
          target.advance();
        }
        source.advance();
        progress.update(++entryCount, -1);
      }
    }
    if (!written.isEmpty()
        || !deleted.isEmpty()
        || copiedHead == null
        || isAhead(head, copiedHead)) {
      out.accept(
          TimelinePiece.of(timeline).withEntries(written).withDeletedIds(deleted).withHead(head));
    }
  }

  private static boolean isTrimmed(TimelineHead head, Entry entry) {
    return entry.sequenceId() <= trimMark(head);
  }

  /** No entry has the smallest int64 as its id. */
  static long trimMark(TimelineHead head) {
    return head.trimmedThroughSequenceId().orElse(Long.MIN_VALUE);
  }

  private static boolean isAhead(TimelineHead head, TimelineHead copied) {
    return head.lastSequenceId() > copied.lastSequenceId()
        || trimMark(head) > trimMark(copied)
        || head.appendedCount() > copied.appendedCount()
        || head.epoch() > copied.epoch();
  }

  private void meta(Identifier timeline, Consumer<TimelinePiece> out) throws IOException {
    Meta meta = source.takeMeta(timeline);
    Meta copied = target.takeMeta(timeline);
    if (copied != null && !ancestry.isOutdated(timeline, meta, copied)) {
      return;
    }
    // Version 0.1 begins the revisions anew after a deletion.
    if (copied != null && (meta == null || meta.revision() <= copied.revision())) {
      out.accept(TimelinePiece.of(timeline).withMetaDeleted());
    }
    if (meta != null) {
      out.accept(TimelinePiece.of(timeline).withMeta(meta));
    }
  }

  /**
   * @param isSameEpoch false if the source's head removes the target's cursors
   */
  private void cursors(Identifier timeline, boolean isSameEpoch, Consumer<TimelinePiece> out)
      throws IOException {
    while (!isSameEpoch && target.peekCursor(timeline) != null) {
      target.advance();
    }
    List<Cursor> moved = new ArrayList<>();
    while (true) {
      Cursor cursor = source.peekCursor(timeline);
      Cursor copied = target.peekCursor(timeline);
      if (copied != null && (cursor == null || compareReaders(copied, cursor) < 0)) {
        if (!ancestry.isClosed()) {
          throw ancestry.cursorIsAhead(timeline, copied);
        }
        erased.addCursor(timeline, copied.reader());
        target.advance();
        continue;
      }
      if (cursor == null) {
        break;
      }
      if (copied == null || !copied.reader().equals(cursor.reader())) {
        moved.add(cursor);
      } else if (copied.sequenceId() > cursor.sequenceId() && !movedLater(cursor, copied)) {
        throw ancestry.cursorIsAhead(timeline, copied);
      } else {
        if (copied.sequenceId() != cursor.sequenceId()) {
          moved.add(cursor);
        }
        target.advance();
      }
      source.advance();
      if (moved.size() == PIECE_ITEMS_MAX) {
        out.accept(TimelinePiece.of(timeline).withCursors(moved));
        moved.clear();
      }
    }
    if (!moved.isEmpty()) {
      out.accept(TimelinePiece.of(timeline).withCursors(moved));
    }
  }

  /** As a cursor has that was set back after it was copied. */
  private static boolean movedLater(Cursor cursor, Cursor copied) {
    return cursor.updateTime().orElseThrow().isAfter(copied.updateTime().orElseThrow());
  }

  private static int compareReaders(Cursor left, Cursor right) {
    return Arrays.compareUnsigned(
        left.reader().getBytes(StandardCharsets.UTF_8),
        right.reader().getBytes(StandardCharsets.UTF_8));
  }
}
