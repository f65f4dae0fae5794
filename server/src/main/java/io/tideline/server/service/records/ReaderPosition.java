package io.tideline.server.service.records;

import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.TimelineHead;
import io.tideline.proto.v1.Cursor;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.Unread;
import io.tideline.server.command.ChangeIndex;
import io.tideline.server.command.MessageRows;
import io.tideline.server.command.SkippedIds;
import io.tideline.server.command.format.CursorRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.read.Saturated;
import io.tideline.server.service.read.StoredEntry;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A timeline's head and a reader's cursor in it, as one view shows them.
 *
 * <p>Lifetime: that of the view.
 *
 * @param head null if the timeline never had an entry
 * @param cursor null if none was committed since the timeline was made or deleted
 */
record ReaderPosition(
    ReadView view,
    byte[] timeline,
    SequenceMode mode,
    @Nullable TimelineHead head,
    @Nullable CursorRecord cursor) {

  /** To step to a row takes as long as so many bytes, beside its value. */
  private static final int ROW_BYTES = 64;

  static ReaderPosition read(ReadView view, byte[] timeline, byte[] reader, SequenceMode mode)
      throws IOException {
    Optional<TimelineHead> head = view.head(timeline);
    if (head.isEmpty()) {
      return new ReaderPosition(view, timeline, mode, null, null);
    }
    Optional<byte[]> stored = view.record(RecordTables.CURSOR, CursorRecord.key(timeline, reader));
    CursorRecord cursor = stored.isPresent() ? CursorRecord.decode(stored.get()) : null;
    boolean isCurrent = cursor != null && cursor.epoch() == head.get().epoch();
    return new ReaderPosition(view, timeline, mode, head.get(), isCurrent ? cursor : null);
  }

  private long consumed() {
    return cursor == null ? 0 : cursor.sequenceId();
  }

  Cursor toProto(TimelineId id, String reader) {
    return Cursor.newBuilder()
        .setTimeline(id)
        .setReader(reader)
        .setSequenceId(consumed())
        .setUpdateTimeMs(cursor == null ? 0 : cursor.updateTimeMillis())
        .build();
  }

  private long last() {
    return head == null ? 0 : head.lastSequenceId();
  }

  /** Whether DENSE ids were skipped after the cursor, so that their difference is no count. */
  boolean hasJumpAhead() throws IOException {
    return mode == SequenceMode.SEQUENCE_MODE_DENSE
        && SkippedIds.from(consumed(), last(), view, timeline).gaps().stream()
            .anyMatch(gap -> gap.through() > consumed());
  }

  /** The ids after the cursor, with or without entries. */
  Unread countIds() throws IOException {
    // Only MANUAL ids may be negative.
    long after =
        head != null && cursor == null && mode == SequenceMode.SEQUENCE_MODE_MANUAL
            ? view.firstRetainedSequenceId(timeline).orElse(1L) - 1
            : consumed();
    return Unread.newBuilder()
        .setCount(Math.max(0, Saturated.minus(last(), after)))
        .setLastSequenceId(last())
        .setCursorSequenceId(consumed())
        .build();
  }

  /**
   * Counts messages, without CHANGE entries. Reads no row if the cursor is at the end.
   *
   * @param timelines how many the call names
   */
  Unread countUnread(int timelines, Pace pace) throws IOException, InterruptedException {
    long last = last();
    UnreadTally tally = new UnreadTally(mode, timelines, last, consumed());
    long from = cursor == null ? Long.MIN_VALUE : cursor.sequenceId() + 1;
    if (head == null || from > last) {
      return tally.complete();
    }
    try (RowCursor rows =
        MessageRows.scan(view, timeline, from, Long.MAX_VALUE, Direction.FORWARD)
            .pacedBy(pace::passRow)) {
      while (rows.next()) {
        long id = rows.sequenceId();
        if (tally.isFull()) {
          SkippedIds skipped = SkippedIds.from(id, last, view, timeline);
          return tally.cappedAt(
              id,
              mode == SequenceMode.SEQUENCE_MODE_DENSE
                  ? ChangeIndex.read(view, timeline).messageIdsAbove(id - 1, last, skipped)
                  : 1);
        }
        pace.work((long) ROW_BYTES + rows.valueSize());
        tally.add(id, StoredEntry.isRecalled(rows), rows.valueSize());
      }
    }
    return tally.complete();
  }
}
