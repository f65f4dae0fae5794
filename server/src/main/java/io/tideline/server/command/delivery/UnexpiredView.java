package io.tideline.server.command.delivery;

import io.tideline.lsm.Direction;
import io.tideline.lsm.EditMark;
import io.tideline.lsm.EngineState;
import io.tideline.lsm.MemoryOnly;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.TimelineBounds;
import io.tideline.lsm.TimelineCursor;
import io.tideline.lsm.TimelineHead;
import io.tideline.lsm.WriteBatch;
import io.tideline.server.command.format.Revision;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A view of conversations without the messages that have ended. The courier removes those a moment
 * later, or never in a store without delivery. So this makes every read exact.
 *
 * <p>Threading: as {@link ReadView}.
 */
public final class UnexpiredView implements ReadView {
  private final ReadView view;
  private final long nowMillis;
  private final boolean mayExpire;

  /**
   * @param mayExpire false only if it {@linkplain #isNeededFor is not needed} for the view
   */
  public UnexpiredView(ReadView view, long nowMillis, boolean mayExpire) {
    this.view = view;
    this.nowMillis = nowMillis;
    this.mayExpire = mayExpire;
  }

  /** False if no conversation of the partition has ever had an expiry. */
  public static boolean isNeededFor(ReadView view) throws IOException {
    return ExpiryRecords.areUsed(view);
  }

  /** Whether a batch gives a partition its first expiry. */
  public static boolean isNeededAfter(WriteBatch out) {
    return ExpiryRecords.beginIn(out);
  }

  /** With the rows that have ended. To close either is to close both. */
  public ReadView stored() {
    return view;
  }

  public long nowMillis() {
    return nowMillis;
  }

  /** Whether it may leave out any rows. */
  public boolean mayExpire() {
    return mayExpire;
  }

  /** Whether it may leave out rows of a timeline. */
  public boolean hasEnded(byte[] timeline) throws IOException {
    return mayExpire && ExpiryRecords.next(view, timeline) <= nowMillis;
  }

  @Override
  public RowCursor scan(byte[] timeline, long low, long high, Direction direction)
      throws IOException {
    if (!hasEnded(timeline)) {
      return view.scan(timeline, low, high, direction);
    }
    long from = Math.max(low, ExpiryRecords.agedThrough(view, timeline, nowMillis) + 1);
    return new Rows(view.scan(timeline, Math.min(from, high), high, direction), nowMillis);
  }

  /** As they will be after the removal. */
  @Override
  public Optional<TimelineBounds> bounds(byte[] timeline) throws IOException {
    Optional<TimelineBounds> stored = view.bounds(timeline);
    if (stored.isEmpty() || !hasEnded(timeline)) {
      return stored;
    }
    TimelineHead head = stored.get().head();
    long aged = ExpiryRecords.agedThrough(view, timeline, nowMillis);
    if (aged != 0) {
      head =
          new TimelineHead(
              head.lastSequenceId(),
              aged,
              head.appendedCount(),
              head.epoch(),
              head.lastAppendMillis());
    }
    try (RowCursor rows =
        new Rows(view.scan(timeline, aged + 1, Long.MAX_VALUE, Direction.FORWARD), nowMillis)) {
      return Optional.of(
          new TimelineBounds(head, rows.next() ? rows.sequenceId() : head.lastSequenceId() + 1));
    }
  }

  @Override
  public Optional<Long> firstRetainedSequenceId(byte[] timeline) throws IOException {
    return bounds(timeline).map(TimelineBounds::firstRetainedSequenceId);
  }

  /** No cache may answer for rows that have ended. */
  @Override
  public Optional<EditMark> editMark(byte[] timeline) {
    try {
      return hasEnded(timeline) ? Optional.empty() : view.editMark(timeline);
    } catch (IOException _) {
      return Optional.empty(); // The caller then scans, and meets the failure.
    }
  }

  @Override
  public long lowestEditedSince(byte[] timeline, EditMark mark) {
    return view.lowestEditedSince(timeline, mark);
  }

  @Override
  public EngineState state() {
    return view.state();
  }

  @Override
  public Optional<TimelineHead> head(byte[] timeline) throws IOException {
    return view.head(timeline);
  }

  @Override
  public Optional<byte[]> record(int table, byte[] key) throws IOException {
    return view.record(table, key);
  }

  @Override
  public void prefetchHeads(List<byte[]> timelines) {
    view.prefetchHeads(timelines);
  }

  @Override
  public TimelineCursor timelines(
      byte @Nullable [] start, byte @Nullable [] end, Direction direction) throws IOException {
    return view.timelines(start, end, direction);
  }

  @Override
  public RecordCursor records(
      int table, byte @Nullable [] start, byte @Nullable [] end, Direction direction)
      throws IOException {
    return view.records(table, start, end, direction);
  }

  @Override
  public void close() {
    view.close();
  }

  private record Rows(RowCursor rows, long nowMillis) implements RowCursor {
    @Override
    public boolean next() throws IOException {
      while (rows.next()) {
        long ttlMillis = Revision.ttlMillis(rows.value());
        if (ttlMillis == 0 || rows.timestampMillis() + ttlMillis > nowMillis) {
          return true;
        }
        MemoryOnly.skipsRow();
      }
      return false;
    }

    @Override
    public long sequenceId() {
      return rows.sequenceId();
    }

    @Override
    public long timestampMillis() {
      return rows.timestampMillis();
    }

    @Override
    public int kind() {
      return rows.kind();
    }

    @Override
    public int valueSize() {
      return rows.valueSize();
    }

    @Override
    public void copyValue(byte[] dst, int offset) {
      rows.copyValue(dst, offset);
    }

    @Override
    public void close() {
      rows.close();
    }
  }
}
