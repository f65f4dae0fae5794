package io.tideline.server.courier;

import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.proto.v1.ChangeType;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The ids {@code (after, through]} of a conversation, read for one turn.
 *
 * @param rows ascending; without the messages that a large group does not copy
 * @param withdrawn the entries whose copies its changes outdate, each with a time that no copy is
 *     older than
 */
record Stretch(long after, long through, List<Row> rows, NavigableMap<Long, Long> withdrawn) {
  /** How many targets a CHANGES entry may name. */
  static final int TARGETS_MAX = 100;

  /** Bounds the time of a turn whose rows make few items. */
  private static final int SCANNED_MAX = 10_000;

  sealed interface Row {
    long id();

    long timeMillis();
  }

  /**
   * @param value null if the message is too old to be copied
   */
  record Message(long id, long timeMillis, byte @Nullable [] value) implements Row {}

  /**
   * @param removes whether the target was recalled or deleted
   */
  record Change(long id, long timeMillis, long target, boolean removes) implements Row {}

  /**
   * A stretch ends with the row that reaches one of the limits.
   *
   * @param copiedFromMillis older messages are not copied
   */
  record Limits(int items, long bytes, long copiedFromMillis) {}

  /**
   * Reads up to the last id of {@code due}, but not across the point where a group became large.
   */
  static Stretch read(ReadView view, byte[] conversation, Due due, long after, Limits limits)
      throws IOException {
    boolean copies = after < due.largeAfter();
    long through = copies ? Math.min(due.lastId(), due.largeAfter()) : due.lastId();
    List<Row> rows = new ArrayList<>();
    Set<Long> targets = new HashSet<>();
    int messages = 0;
    long bytes = 0;
    try (RowCursor cursor = view.scan(conversation, after + 1, through + 1, Direction.FORWARD)) {
      for (int scanned = 1; cursor.next(); scanned++) {
        if (cursor.kind() == EntryKind.ENTRY_KIND_CHANGE_VALUE) {
          Change change = change(cursor);
          if (change.target <= due.copiesThrough()) {
            rows.add(change);
            targets.add(change.target);
          }
        } else if (copies) {
          boolean isOld = cursor.timestampMillis() < limits.copiedFromMillis;
          // A run of old messages makes one item.
          messages += isOld && !rows.isEmpty() && rows.getLast() instanceof Message ? 0 : 1;
          bytes += isOld ? 0 : cursor.valueSize();
          rows.add(
              new Message(
                  cursor.sequenceId(), cursor.timestampMillis(), isOld ? null : cursor.value()));
        }
        if (cursor.sequenceId() == through
            || scanned == SCANNED_MAX
            || targets.size() == TARGETS_MAX
            || messages >= limits.items
            || bytes >= limits.bytes) {
          through = cursor.sequenceId();
          break;
        }
      }
    }
    NavigableMap<Long, Long> withdrawn = new TreeMap<>();
    for (long target : targets) {
      outdatedSince(view, conversation, target, after)
          .ifPresent(time -> withdrawn.put(target, time));
    }
    return new Stretch(after, through, rows, withdrawn);
  }

  private static Change change(RowCursor row) throws IOException {
    Entry entry = Entry.parseFrom(row.value());
    return new Change(
        row.sequenceId(),
        row.timestampMillis(),
        entry.getTargetSequenceId(),
        entry.getChangeType() != ChangeType.CHANGE_TYPE_UPDATED);
  }

  /**
   * Empty if the target only got reactions. For one that is gone, the row before it gives the time.
   */
  private static OptionalLong outdatedSince(
      ReadView view, byte[] conversation, long target, long after) throws IOException {
    try (RowCursor row = view.scan(conversation, Long.MIN_VALUE, target + 1, Direction.BACKWARD)) {
      if (!row.next()) {
        return OptionalLong.of(0);
      }
      if (row.sequenceId() == target) {
        Entry entry = Entry.parseFrom(row.value());
        if (!entry.getRecalled() && entry.getEditSequenceId() <= after) {
          return OptionalLong.empty();
        }
      }
      return OptionalLong.of(row.timestampMillis());
    }
  }

  /** Whether it has no message to copy, and no copy to withdraw. */
  boolean leavesCopiesAlone() {
    for (Row row : rows) {
      if (row instanceof Message) {
        return false;
      }
    }
    return withdrawn.isEmpty();
  }
}
