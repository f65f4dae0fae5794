package io.tideline.server.service.conversation;

import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.proto.v1.Entry;
import io.tideline.server.command.MessageRows;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.call.WireFields;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.read.Sight;
import io.tideline.server.service.read.StoredEntry;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * One backward scan of a timeline, which finds its last message and counts the unread ones. It ends
 * as soon as both are known, so the timeline's length does not matter.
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

  private static final byte[] NO_VALUE = {};

  /** A row as it is stored. */
  record Row(long sequenceId, long timeMillis, byte[] value) {}

  private final Query query;
  private final long cursor;
  private final FieldParser parser;
  private final Pace pace;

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
    for (int index = sight.ranges().size() - 1; index >= 0; index--) {
      Sight.Range range = sight.ranges().get(index);
      if (isKnownFrom(range.through())) {
        return;
      }
      try (RowCursor rows =
          MessageRows.scan(view, timeline, range.start(), range.end(), Direction.BACKWARD)
              .pacedBy(pace::passRow)) {
        while (rows.next()) {
          if (!take(rows, sight)) {
            return;
          }
        }
      }
    }
  }

  /** Whether the rows from an id down can change nothing. */
  private boolean isKnownFrom(long sequenceId) {
    return last != null && (sequenceId <= cursor || isOverLimit);
  }

  /** Looks at a row, and tells whether the one before it is needed. */
  private boolean take(RowCursor row, Sight sight) throws IOException, InterruptedException {
    long id = row.sequenceId();
    if (isKnownFrom(id)) {
      return false;
    }
    if (rowsLeft-- == 0 || bytesLeft <= 0) {
      isCutShort = true;
      nextSequenceId = id;
      return false;
    }
    pace.work(ROW_BYTES);
    oldestMillis = row.timestampMillis();
    if (!StoredEntry.isRecalled(row) && row.timestampMillis() <= untilMillis) {
      takeMessage(row, id, sight);
    }
    return !isKnownFrom(id - 1);
  }

  private void takeMessage(RowCursor row, long id, Sight sight)
      throws IOException, InterruptedException {
    boolean isNeeded =
        last == null || query.messageFilter() != null || query.unreadFilter() != null;
    byte[] value = isNeeded ? told(copyValue(row), sight) : NO_VALUE;
    if (!matches(query.messageFilter(), value)) {
      return;
    }
    if (last == null) {
      last = new Row(id, row.timestampMillis(), value);
    }
    if (id > cursor && matches(query.unreadFilter(), value)) {
      isOverLimit = unread == query.unreadLimit();
      unread += isOverLimit ? 0 : 1;
    }
  }

  private byte[] copyValue(RowCursor row) throws InterruptedException {
    pace.work(row.valueSize());
    parser.makeRoomFor(row.valueSize());
    return row.value();
  }

  /** {@link Sight#told} of a row's value, whose message is not parsed. */
  private static byte[] told(byte[] value, Sight sight) throws IOException {
    if (!sight.mayWithhold()) {
      return value;
    }
    Entry.Builder others = Entry.newBuilder();
    for (WireFields entry = new WireFields(value); entry.next(); ) {
      if (entry.number() != Entry.MESSAGE_FIELD_NUMBER) {
        others.mergeFrom(entry.field());
      }
    }
    Entry told = sight.told(others.build());
    return told.getWithheld() ? told.toByteArray() : value;
  }

  private boolean matches(@Nullable FieldFilter filter, byte[] value)
      throws IOException, InterruptedException {
    if (filter == null) {
      return true;
    }
    bytesLeft -= value.length;
    WireFields message = new WireFields(value).find(Entry.MESSAGE_FIELD_NUMBER).inner();
    return filter.matches(message, parser, pace);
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
