package io.tideline.server.service.conversation;

import com.google.protobuf.ByteString;
import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.server.command.MessageRows;
import io.tideline.server.command.format.WireEntry;
import io.tideline.server.command.format.WireFields;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.read.StoredEntry;
import io.tideline.server.service.read.TimelineFacts;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One backward scan of a timeline, which finds its last message and counts the unread ones. It ends
 * as soon as both are known, so the timeline's length does not matter. It reads no row that a
 * {@link SenderColumn} answers for.
 *
 * <p>Threading: confined to one thread. Lifetime: one scan.
 */
final class NewestMessages {

  /** The time of a timeline without a message: it comes last. */
  static final long NO_TIME = Long.MIN_VALUE;

  /** The cursor that leaves nothing to count. */
  static final long ALL_READ = Limits.SEQUENCE_ID_ABOVE_ALL;

  /** To step to a row takes as long as so many bytes. */
  private static final int ROW_BYTES = 64;

  /** A row as it is stored. */
  record Row(long sequenceId, long timeMillis, byte[] value) {}

  private final Query query;
  private final long cursor;
  private final FieldParser parser;
  private final Pace pace;

  private final Map<String, Long> counts = new TreeMap<>();

  private @Nullable Row last;
  private int unread;
  private boolean isOverLimit;
  private boolean isCutShort;
  private long nextSequenceId;
  private long oldestMillis = NO_TIME;
  private long untilMillis = Long.MAX_VALUE;
  private int rowsLeft = Limits.CONVERSATION_ROWS_MAX;
  private long bytesLeft = Limits.CONVERSATION_FILTERED_BYTES_MAX;

  /**
   * @param cursor messages with a larger id are unread
   */
  NewestMessages(Query query, long cursor, FieldParser parser, Pace pace) {
    this.query = query;
    this.cursor = cursor;
    this.parser = parser;
    this.pace = pace;
  }

  /** Before the scan: entries with a later time are no messages. */
  void ignoreAfter(long timeMillis) {
    untilMillis = timeMillis;
  }

  void scan(ReadView view, byte[] timeline, Sight sight) throws IOException, InterruptedException {
    scanRanges(view, timeline, sight, sight.ranges().size());
  }

  /** The same for a sight with an open end. Its last range uses the column, and extends it. */
  void scan(TimelineFacts facts, Sight sight, SenderColumn.Builder column)
      throws IOException, InterruptedException {
    Sight.Range range = sight.ranges().getLast();
    long after = Math.max(range.after(), facts.firstRetained() - 1);
    long next = range.through();
    Row newest = column.newest();
    if (newest != null && newest.sequenceId() > after) {
      next = takeCached(newest, sight, column);
    }
    while (next > after && !endsAt(next)) {
      next =
          canCount(column, next)
              ? count(column.known(), after, next)
              : read(facts.view(), facts.timeline(), sight, new Sight.Range(after, next), column);
    }
    scanRanges(facts.view(), facts.timeline(), sight, sight.ranges().size() - 1);
  }

  /** Takes the first row. Returns the id to go on with: its own, if the column can count it. */
  private long takeCached(Row newest, Sight sight, SenderColumn.Builder column)
      throws IOException, InterruptedException {
    long id = newest.sequenceId();
    if (!column.lacks(newest) && column.known().hasSenderOf(id)) {
      last = newest;
      return id;
    }
    rowsLeft--;
    take(newest, sight, column);
    return id - 1;
  }

  /** Scans the first so many ranges of a sight. */
  private void scanRanges(ReadView view, byte[] timeline, Sight sight, int ranges)
      throws IOException, InterruptedException {
    for (int index = ranges - 1;
        index >= 0 && !endsAt(sight.ranges().get(index).through());
        index--) {
      var _ = read(view, timeline, sight, sight.ranges().get(index), null);
    }
  }

  /** Whether the rows from an id down can change nothing, or may not be looked at. */
  private boolean endsAt(long sequenceId) {
    return isCutShort || (last != null && (sequenceId <= cursor || isOverLimit));
  }

  private boolean canCount(SenderColumn.@Nullable Builder column, long id) {
    return last != null && column != null && column.known().covers(id);
  }

  /** Reads rows for as long as they are needed. Returns the id to go on with. */
  private long read(
      ReadView view,
      byte[] timeline,
      Sight sight,
      Sight.Range range,
      SenderColumn.@Nullable Builder column)
      throws IOException, InterruptedException {
    try (RowCursor rows =
        MessageRows.scan(view, timeline, range.start(), range.end(), Direction.BACKWARD)
            .pacedBy(pace::passRow)) {
      while (rows.next()) {
        long id = rows.sequenceId();
        if (endsAt(id) || !admit(id)) {
          return id;
        }
        pace.work(ROW_BYTES + (long) rows.valueSize());
        parser.makeRoomFor(rows.valueSize());
        take(new Row(id, rows.timestampMillis(), rows.value()), sight, column);
        if (endsAt(id - 1) || canCount(column, id - 1)) {
          return id - 1;
        }
      }
    }
    return range.after();
  }

  /**
   * Does with the ids {@code (after, from]} of a column what {@link #read} does with their rows.
   */
  private long count(SenderColumn column, long after, long from)
      throws IOException, InterruptedException {
    byte[] counts = countsByCode(column);
    long end = Math.max(Math.max(after, cursor), column.after());
    // The loop runs thousands of times for a list, so it touches no field.
    int limit = query.unreadLimit();
    int counted = unread;
    int rows = rowsLeft;
    long bytes = bytesLeft;
    long id = from;
    for (; id > end && counted <= limit; id--) {
      int cell = column.cell(id);
      if (cell != SenderColumn.NO_MESSAGE) {
        if (rows-- == 0 || bytes <= 0) {
          cutShortAt(id);
          break;
        }
        bytes -= SenderColumn.filteredBytes(cell);
        counted += counts[SenderColumn.code(cell)];
      }
    }
    isOverLimit = counted > limit;
    unread = Math.min(counted, limit);
    rowsLeft = rows;
    bytesLeft = bytes;
    pace.work(from - id);
    return id;
  }

  /** 1 for each sender whose messages count, else 0. */
  private byte[] countsByCode(SenderColumn column) throws IOException, InterruptedException {
    FieldFilter filter = query.unreadFilter();
    WireEquality equality = filter == null ? null : filter.equality();
    byte[] counts = new byte[column.codes()];
    for (int code = SenderColumn.FIRST_SENDER; code < counts.length; code++) {
      boolean matches =
          (equality != null && equality.differsFrom(column.fingerprint(code)))
              ? !equality.matchesEqual()
              : (filter == null
                  || filter.matches(new WireFields(column.sender(code)), parser, pace));
      counts[code] = (byte) (matches ? 1 : 0);
    }
    return counts;
  }

  /** Whether one more row may be looked at. If not, the scan is cut short there. */
  private boolean admit(long id) {
    if (rowsLeft-- == 0 || bytesLeft <= 0) {
      cutShortAt(id);
    }
    return !isCutShort;
  }

  private void cutShortAt(long id) {
    isCutShort = true;
    nextSequenceId = id;
  }

  private void take(Row row, Sight sight, SenderColumn.@Nullable Builder column)
      throws IOException, InterruptedException {
    long id = row.sequenceId();
    byte[] value = row.value();
    boolean isRecalled = StoredEntry.isRecalled(value, id);
    if (column != null && column.lacks(row)) {
      remember(value, isRecalled, column);
    }
    oldestMillis = row.timeMillis();
    if (!isRecalled && oldestMillis <= untilMillis) {
      takeMessage(
          id, oldestMillis, sight.mayWithhold() ? WireEntry.of(value).toldTo(sight) : value);
    }
  }

  private void remember(byte[] value, boolean isRecalled, SenderColumn.Builder column) {
    FieldFilter filter = query.unreadFilter();
    if (isRecalled) {
      column.addRecalled();
    } else if (filter == null) {
      column.add(ByteString.EMPTY, 0);
    } else {
      column.add(filter.fields().select(WireEntry.messageOf(value)), value.length);
    }
  }

  private void takeMessage(long id, long timeMillis, byte[] value)
      throws IOException, InterruptedException {
    if (id > cursor && !query.counts().isEmpty()) {
      countByName(value);
    }
    if (!matches(query.messageFilter(), value)) {
      return;
    }
    if (last == null) {
      last = new Row(id, timeMillis, value);
    }
    if (id > cursor && matches(query.unreadFilter(), value)) {
      countUnread();
    }
  }

  private void countByName(byte[] value) throws IOException, InterruptedException {
    if (matches(query.unreadFilter(), value)) {
      for (Map.Entry<String, FieldFilter> count : query.counts().entrySet()) {
        if (matches(count.getValue(), value)) {
          counts.merge(count.getKey(), 1L, Long::sum);
        }
      }
    }
  }

  private void countUnread() {
    isOverLimit = unread == query.unreadLimit();
    unread += isOverLimit ? 0 : 1;
  }

  private boolean matches(@Nullable FieldFilter filter, byte[] value)
      throws IOException, InterruptedException {
    if (filter == null) {
      return true;
    }
    bytesLeft -= value.length;
    return filter.matches(WireEntry.messageOf(value), parser, pace);
  }

  /** Null if none was found. */
  @Nullable Row last() {
    return last;
  }

  /** What gives the order. If the scan was cut short before a message, none is newer than this. */
  long timeMillis() {
    if (last != null) {
      return last.timeMillis();
    }
    return isCutShort ? oldestMillis : NO_TIME;
  }

  int unread() {
    return unread;
  }

  /** Those that are not 0. */
  Map<String, Long> counts() {
    return counts;
  }

  boolean isUnreadCapped() {
    return isOverLimit || (isCutShort && nextSequenceId > cursor);
  }

  /** Whether it has looked at as much as it may, and {@link #nextSequenceId} is not covered. */
  boolean isCutShort() {
    return isCutShort;
  }

  long nextSequenceId() {
    return nextSequenceId;
  }

  /** The ids above this one could have changed the result, had they been there. */
  long mattersAfter() {
    if (last == null) {
      return Limits.SEQUENCE_ID_BELOW_ALL;
    }
    return isOverLimit ? ALL_READ : cursor;
  }
}
