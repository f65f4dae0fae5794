package io.tideline.server.service.read;

import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.Filter;
import io.tideline.server.command.MessageRows;
import io.tideline.server.fields.FilterEvaluator;
import io.tideline.server.projection.Projector;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.call.ReplyBuffer;
import io.tideline.server.service.error.Limits;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Reads one page of one timeline into a reply and works out what the page covers.
 *
 * <p>Coverage, with a timeline whose ids 1 to 50 have expired and whose last id is 90: asked for 1
 * to 60, forward, the page holds 51 to 59 and says TRIMMED, next 60. Asked from 51 with a limit of
 * 10 it holds 51 to 60 and says MORE, next 61. Asked from 91 it is empty and says COMPLETE, next
 * 91.
 *
 * <p>Threading: confined to one thread; the view and the pace stay the caller's.
 */
public final class PageReader {

  /** Room is made for a page of usual entries at once; of others the first says little. */
  private static final int EXPECTED_BYTES_MAX = 16 << 10;

  /** To look at the clock for each would be felt. */
  private static final int ENTRIES_BETWEEN_LOOKS = 64;

  /** Tag and length of an entry of usual size, and what later ids take more. */
  private static final int ENTRY_HEADER_BYTES = 8;

  private final PageRequest page;
  private final TimelineFacts facts;
  private final ReplyBuffer reply;
  private final int entryField;
  private final CallContext context;

  /** Whether all rows are answered as they are stored. */
  private final boolean isVerbatim;

  private int entries;
  private long entryBytes;
  private long lookedAtRows;
  private long lookedAtBytes;
  private long lastLookedAt;

  /**
   * @param reply takes the entries
   * @param entryField number of the repeated field of entries in it
   */
  PageReader(
      PageRequest page,
      TimelineFacts facts,
      ReplyBuffer reply,
      int entryField,
      CallContext context) {
    this.context = context;
    this.isVerbatim = page.filter() == null && Projector.isAll(page.projection());
    this.page = page;
    this.lastLookedAt = page.direction() == Direction.FORWARD ? page.low() - 1 : page.high();
    this.facts = facts;
    this.reply = reply;
    this.entryField = entryField;
  }

  /**
   * Reads the page; its entries are in the reply afterwards.
   *
   * @param decoder for rows that are filtered or projected, as is the pace
   */
  Coverage read(ReadView view, byte[] timeline, RowDecoder decoder, Pace pace)
      throws IOException, InterruptedException {
    boolean ended = true;
    if (page.low() < page.high() && facts.exists() && page.low() <= facts.lastSequenceId()) {
      try (RowCursor rows =
          page.messagesOnly()
              ? MessageRows.scan(view, timeline, page.low(), page.high(), page.direction())
                  .pacedBy(pace::passRow)
              : view.scan(timeline, page.low(), page.high(), page.direction())) {
        // The row after the page tells whether there is more.
        rows.expect(page.entriesMax() + 1);
        ended = readRows(rows, decoder, pace);
      }
      context.watch().rowsReturned(entries);
    }
    return coverage(!ended);
  }

  int entries() {
    return entries;
  }

  long entryBytes() {
    return entryBytes;
  }

  /** Whether the rows ended; false if a limit came first. */
  private boolean readRows(RowCursor rows, RowDecoder decoder, Pace pace)
      throws IOException, InterruptedException {
    while (rows.next()) {
      int entrySize = ReplyBuffer.entrySize(rows);
      if (!hasRoomFor(entrySize)) {
        return false;
      }
      lookedAtRows++;
      lookedAtBytes += rows.valueSize();
      lastLookedAt = rows.sequenceId();
      if (isVerbatim) {
        copy(rows, entrySize);
      } else {
        select(decoder.decode(rows, pace), pace);
      }
    }
    return true;
  }

  private boolean hasRoomFor(int entrySize) {
    if (lookedAtRows == 0 && page.atLeastOne()) {
      return true;
    }
    if (page.filter() != null
        && (lookedAtRows >= Limits.FILTERED_ROWS_MAX
            || lookedAtBytes >= Limits.FILTERED_BYTES_MAX)) {
      return false;
    }
    if (entries >= page.entriesMax()) {
      return false;
    }
    return (entries == 0 && page.atLeastOne()) || entryBytes + entrySize <= page.bytesMax();
  }

  private void copy(RowCursor rows, int entrySize) {
    if (entries % ENTRIES_BETWEEN_LOOKS == 0) {
      context.refuseIfOver();
    }
    if (entries == 0) {
      expectMoreLike(rows);
    }
    entryBytes += entrySize;
    reply.entry(entryField, rows);
    entries++;
  }

  /** Takes the fields that were asked for, if the filter matches. */
  private void select(Entry whole, Pace pace) throws InterruptedException {
    Filter filter = page.filter();
    if (filter == null || FilterEvaluator.matches(filter, whole.getMessage(), pace)) {
      Entry entry = Projector.apply(page.projection(), whole);
      entryBytes += entry.getSerializedSize();
      reply.message(entryField, entry);
      entries++;
    }
  }

  private void expectMoreLike(RowCursor first) {
    long ids =
        page.direction() == Direction.FORWARD
            ? facts.lastSequenceId() - first.sequenceId() + 1
            : first.sequenceId() - facts.firstRetained() + 1;
    // In MANUAL stores they may be as far apart as numbers can be.
    long likely = Math.clamp(ids, 1, page.entriesMax());
    long bytes = likely * (ReplyBuffer.entrySize(first) + ENTRY_HEADER_BYTES);
    reply.expect((int) Math.min(bytes, EXPECTED_BYTES_MAX));
  }

  private Coverage coverage(boolean hasMore) throws IOException {
    Coverage coverage = of(facts, status(isTrimmed(hasMore), hasMore), next(hasMore), hasMore);
    boolean isRewound =
        page.direction() == Direction.FORWARD && page.low() > 1 && facts.hasLost(page.low() - 1);
    return isRewound ? coverage.toBuilder().setRewound(true).build() : coverage;
  }

  public static CoverageStatus status(boolean trimmed, boolean hasMore) {
    if (trimmed) {
      return CoverageStatus.COVERAGE_STATUS_TRIMMED;
    }
    return hasMore ? CoverageStatus.COVERAGE_STATUS_MORE : CoverageStatus.COVERAGE_STATUS_COMPLETE;
  }

  /**
   * Forward the gap lies before the page. Backward it lies below the last page, or above the only
   * one if the caller began below what is retained.
   */
  private boolean isTrimmed(boolean hasMore) throws IOException {
    if (page.direction() == Direction.FORWARD) {
      return page.lowGiven() && facts.hasGone(page.low(), page.high());
    }
    if (hasMore || page.low() >= page.high()) {
      return false;
    }
    boolean beganBelow = page.high() <= facts.firstRetained() && facts.exists();
    return (page.lowGiven() || beganBelow) && facts.hasGone(page.low(), page.high());
  }

  private long next(boolean hasMore) {
    if (page.direction() == Direction.FORWARD) {
      if (hasMore) {
        return lastLookedAt + 1;
      }
      if (!facts.exists()) {
        return page.low();
      }
      return Math.max(page.low(), Math.min(page.high(), facts.lastSequenceId() + 1));
    }
    if (hasMore) {
      return lastLookedAt - 1;
    }
    long bottom = page.lowGiven() ? page.low() : Math.max(page.low(), facts.firstRetained());
    return Math.min(bottom, page.high()) - 1;
  }

  /** A coverage message. */
  public static Coverage of(
      TimelineFacts facts, CoverageStatus status, long next, boolean hasMore) {
    return Coverage.newBuilder()
        .setStatus(status)
        .setLastSequenceId(facts.lastSequenceId())
        .setFirstRetainedSequenceId(facts.firstRetained())
        .setNextSequenceId(next)
        .setTimelineExists(facts.exists())
        .setHasMore(hasMore)
        .setEpoch(facts.epoch())
        .build();
  }

  /**
   * The id of the first entry appended at or after a time, or the id after the last if there is
   * none. Ids rise with time in DENSE and MONOTONIC stores, so this is a binary search over ids
   * whose every step reads the first row at or after the middle.
   */
  public static long firstAtOrAfter(
      ReadView view, byte[] timeline, TimelineFacts facts, long timeMillis) throws IOException {
    long low = facts.firstRetained();
    long high = facts.lastSequenceId() + 1;
    while (low < high) {
      long middle = low + ((high - low) >>> 1);
      @Nullable Long rowId = null;
      boolean late = true;
      try (RowCursor rows = view.scan(timeline, middle, high, Direction.FORWARD)) {
        if (rows.next()) {
          rowId = rows.sequenceId();
          late = rows.timestampMillis() >= timeMillis;
        }
      }
      if (late) {
        high = middle;
      } else {
        low = (rowId == null ? middle : rowId) + 1;
      }
    }
    return low;
  }
}
