package io.tideline.server.courier;

import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.proto.internal.v1.ConversationState;
import io.tideline.proto.internal.v1.CopyWithdrawal;
import io.tideline.proto.v1.ChangeType;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.server.command.delivery.ConversationRecords;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The ids {@code (after, through]} of a conversation, read for one turn.
 *
 * @param rows ascending; without the messages that a large group does not copy
 * @param withdrawn the entries whose copies its changes outdate, or of which they take a reaction
 *     back. Former members hear of these
 */
record Stretch(long after, long through, List<Row> rows, NavigableMap<Long, Sent> withdrawn) {
  /** How many targets a CHANGES entry may name. */
  static final int TARGETS_MAX = 100;

  /** Bounds the time of a turn whose rows make few items. */
  private static final int SCANNED_MAX = 10_000;

  /**
   * Messages that are further apart are searched one by one, not with all the rows between them.
   */
  private static final long SEARCHED_GAP_MILLIS_MAX = 60_000;

  /** Between which times a message was sent. */
  record Sent(long fromMillis, long toMillis) {
    /** Of a message with its own TTL, which inboxes only refer to. */
    static final Sent WITHOUT_COPIES = new Sent(-1, -1);

    /** Of a message that may have lost a reaction, which no copy has. */
    static final Sent REACTION_REMOVED = new Sent(-2, -2);
  }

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
  record Change(long id, long timeMillis, long target, boolean removes, boolean isExpiry)
      implements Row {}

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
    Map<Long, Change> targets = new HashMap<>();
    int messages = 0;
    long bytes = 0;
    try (RowCursor cursor = view.scan(conversation, after + 1, through + 1, Direction.FORWARD)) {
      for (int scanned = 1; cursor.next(); scanned++) {
        if (cursor.kind() == EntryKind.ENTRY_KIND_CHANGE_VALUE) {
          Change change = change(cursor);
          if (change.target <= due.copiesThrough()) {
            rows.add(change);
            targets.put(change.target, change);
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
    NavigableMap<Long, Sent> withdrawn = new TreeMap<>();
    for (Change change : targets.values()) {
      outdated(view, conversation, change, after)
          .ifPresent(sent -> withdrawn.put(change.target, sent));
    }
    return new Stretch(after, through, rows, withdrawn);
  }

  private static Change change(RowCursor row) throws IOException {
    Entry entry = Entry.parseFrom(row.value());
    return new Change(
        row.sequenceId(),
        row.timestampMillis(),
        entry.getTargetSequenceId(),
        entry.getChangeType() != ChangeType.CHANGE_TYPE_UPDATED,
        entry.getTargetExpired());
  }

  /**
   * Empty if the target only got reactions. For one that is gone, its neighbours give the times.
   */
  private static Optional<Sent> outdated(
      ReadView view, byte[] conversation, Change change, long after) throws IOException {
    if (change.isExpiry) {
      return Optional.of(Sent.WITHOUT_COPIES);
    }
    try (RowCursor row =
        view.scan(conversation, change.target, change.target + 1, Direction.FORWARD)) {
      if (row.next()) {
        Entry entry = Entry.parseFrom(row.value());
        ConversationState state =
            ConversationRecords.state(view, conversation)
                .orElse(ConversationState.getDefaultInstance());
        // An edit after the end, and one that only takes out of a set, leave no id in their row.
        boolean hasLostFields =
            (state.hasEnded() && state.getPurgeId() > after) || state.getReducedId() > after;
        if (entry.getRecalled() || entry.getEditSequenceId() > after || hasLostFields) {
          return Optional.of(new Sent(row.timestampMillis(), row.timestampMillis()));
        }
        return state.getReactionRemovalId() > after
            ? Optional.of(Sent.REACTION_REMOVED)
            : Optional.empty();
      }
    }
    return Optional.of(
        new Sent(
            Due.timeThrough(view, conversation, change.target),
            Due.timeAfter(view, conversation, change.target).orElse(change.timeMillis)));
  }

  /** The searches for the withdrawn copies, without their inboxes. */
  List<CopyWithdrawal.Builder> searches() {
    List<CopyWithdrawal.Builder> searches = new ArrayList<>();
    withdrawn.forEach(
        (id, sent) -> {
          if (sent.equals(Sent.WITHOUT_COPIES) || sent.equals(Sent.REACTION_REMOVED)) {
            return;
          }
          if (searches.isEmpty()
              || sent.fromMillis - searches.getLast().getToTimeMs() > SEARCHED_GAP_MILLIS_MAX) {
            searches.add(CopyWithdrawal.newBuilder().setFromTimeMs(sent.fromMillis));
          }
          searches.getLast().addSequenceIds(id).setToTimeMs(sent.toMillis);
        });
    return searches;
  }

  /** Whether it has no message to copy, and no copy to withdraw. */
  boolean leavesCopiesAlone() {
    for (Row row : rows) {
      if (row instanceof Message) {
        return false;
      }
    }
    return withdrawn.values().stream().allMatch(Sent.REACTION_REMOVED::equals);
  }
}
