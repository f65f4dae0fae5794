package io.tideline.server.service.changes;

import static io.tideline.proto.v1.ChangeEventKind.CHANGE_EVENT_KIND_APPENDED;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.TimelineCursor;
import io.tideline.proto.internal.v1.ChangeRange;
import io.tideline.proto.internal.v1.ChangeRangeOrBuilder;
import io.tideline.proto.internal.v1.SnapshotPlace;
import io.tideline.server.command.ReaderRecords;
import io.tideline.server.command.format.CursorRecord;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.command.format.RecordTables;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Goes on with the snapshot of one range, for one page: entries, then meta, then cursors. */
final class SnapshotWalk {

  private final ReadView view;
  private final ChangeRange.Builder range;
  private final EventPage page;
  private final byte @Nullable [] end;

  SnapshotWalk(ReadView view, ChangeRange.Builder range, EventPage page) {
    this.view = view;
    this.range = range;
    this.page = page;
    this.end = Ranges.bound(range.getEnd());
  }

  /** The id from which a snapshot has yet to send a timeline's entries. */
  static long firstUnseenId(ChangeRangeOrBuilder range, byte[] timeline) {
    SnapshotPlace place = range.getSnapshot();
    if (!range.hasSnapshot() || place.getPart() != SnapshotPlace.Part.PART_ENTRIES) {
      return Long.MAX_VALUE;
    }
    int order =
        Ranges.ORDER.compare(UnsafeByteOperations.unsafeWrap(timeline), place.getTimeline());
    return order == 0 ? place.getSequenceId() : order < 0 ? Long.MAX_VALUE : Long.MIN_VALUE;
  }

  /** Returns whether nothing is left. Either way the range says how far it has come. */
  boolean run() throws IOException, InterruptedException {
    while (range.hasSnapshot()) {
      SnapshotPlace place = range.getSnapshot();
      byte[] start =
          Ranges.bound(
              place.getTimeline().isEmpty()
                  ? range.getStart()
                  : place.getTimeline().concat(place.getReader()));
      boolean isFinished =
          switch (place.getPart()) {
            case PART_ENTRIES -> sendEntries(start);
            case PART_META -> sendMeta(start);
            case PART_CURSORS -> sendCursors(start);
            case UNRECOGNIZED -> throw new IllegalArgumentException("part " + place.getPartValue());
          };
      if (!isFinished) {
        return false;
      }
      Ranges.finishSnapshotPart(range);
    }
    return true;
  }

  private boolean sendEntries(byte @Nullable [] start) throws IOException, InterruptedException {
    try (TimelineCursor timelines = view.timelines(start, end)) {
      while (timelines.next()) {
        byte[] timeline = timelines.key();
        long first = firstUnseenId(range, timeline);
        if (!page.step()) {
          stopAt(timeline).setSequenceId(first);
          return false;
        }
        if (!sendEntries(timeline, first)) {
          return false;
        }
      }
    }
    return true;
  }

  private boolean sendEntries(byte[] timeline, long first) throws IOException {
    Events events = new Events(view, range, timeline);
    try (RowCursor rows = view.scan(timeline, first, Long.MAX_VALUE, Direction.FORWARD)) {
      while (rows.next()) {
        if (!page.offer(events.entry(CHANGE_EVENT_KIND_APPENDED, rows, rows.timestampMillis()))) {
          stopAt(timeline).setSequenceId(rows.sequenceId());
          return false;
        }
      }
    }
    return true;
  }

  private boolean sendMeta(byte @Nullable [] start) throws IOException {
    try (RecordCursor records = view.records(RecordTables.META, start, end)) {
      while (records.next()) {
        MetaRecord meta = MetaRecord.decode(records.value());
        if (!page.offer(
            new Events(view, range, records.key()).meta(meta, meta.updateTimeMillis()))) {
          stopAt(records.key());
          return false;
        }
      }
    }
    return true;
  }

  private boolean sendCursors(byte @Nullable [] start) throws IOException, InterruptedException {
    try (RecordCursor records = view.records(RecordTables.CURSOR, start, end)) {
      while (records.next()) {
        byte[] timeline = ReaderRecords.timelineOf(records.key());
        ByteString reader = ByteString.copyFromUtf8(CursorRecord.reader(timeline, records.key()));
        CursorRecord cursor = CursorRecord.decode(records.value());
        Events events = new Events(view, range, timeline);
        if (!page.step()
            || (events.isLive(cursor)
                && !page.offer(events.cursor(reader, cursor, cursor.updateTimeMillis())))) {
          stopAt(timeline).setReader(reader);
          return false;
        }
      }
    }
    return true;
  }

  private SnapshotPlace.Builder stopAt(byte[] timeline) {
    return range.getSnapshotBuilder().setTimeline(ByteString.copyFrom(timeline));
  }
}
