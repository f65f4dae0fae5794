package io.tideline.server.command.delivery;

import com.google.common.math.LongMath;
import com.google.protobuf.ByteString;
import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.TimelineHead;
import io.tideline.lsm.WriteBatch;
import io.tideline.proto.internal.v1.ConversationState;
import io.tideline.proto.internal.v1.ReactionRange;
import io.tideline.server.failpoint.SmallLimit;
import java.io.IOException;
import java.util.Arrays;

/**
 * Deletes the {@link ReactionRecords} of messages that are gone. One message may have millions, so
 * a removal only notes its ids in the conversation's {@link ReactionRange}. The courier then asks
 * for one part after the other.
 *
 * <p>Threading: confined to the apply thread. Lifetime: one entry of the log.
 */
public record ReactionSweep(
    ReadView view, WriteBatch out, byte[] conversation, PendingRecords records) {

  /** Records that one command looks at, in some milliseconds. Part of the format. */
  private static final int SWEPT_MAX = 1_000;

  /** Under a store's TTL, the records of a message outlast it by up to this part of the TTL. */
  private static final int TTL_PARTS = 8;

  public static boolean isDue(ConversationState state) {
    return !state.getReactions().getSweepFrom().isEmpty();
  }

  /** Notes that one message has lost its reactions. */
  public void noteRemoved(long sequenceId) {
    ReactionRange range = records.state().getReactions();
    if (records.state().hasReactions()
        && sequenceId >= range.getFirstId()
        && sequenceId <= range.getLastId()) {
      put(including(range, sequenceId, sequenceId));
    }
  }

  /** Notes that no message through this id is left. */
  public void noteGoneThrough(long sequenceId) {
    ReactionRange range = records.state().getReactions();
    long through = Math.min(sequenceId, range.getLastId());
    if (records.state().hasReactions() && through >= range.getFirstId()) {
      put(including(range, range.getFirstId(), through).setFirstId(through + 1));
    }
  }

  /** Has the sweep look at every message with records. */
  public void doubtAll() {
    ReactionRange range = records.state().getReactions();
    if (records.state().hasReactions() && range.getFirstId() <= range.getLastId()) {
      put(including(range, range.getFirstId(), range.getLastId()));
    }
  }

  private static ReactionRange.Builder including(ReactionRange range, long fromId, long throughId) {
    ByteString from = ByteString.copyFrom(ReactionRecords.first(fromId));
    boolean isLower =
        range.getSweepFrom().isEmpty()
            || ByteString.unsignedLexicographicalComparator().compare(from, range.getSweepFrom())
                < 0;

    return range.toBuilder()
        .setSweepFrom(isLower ? from : range.getSweepFrom())
        .setSweepThroughId(Math.max(throughId, range.getSweepThroughId()));
  }

  /**
   * Notes what the store's TTL has ended, for no command tells of that. Returns when to call this
   * again, or {@link ExpiryRecords#NEVER}.
   *
   * @param ttlMillis of the store; 0 for none
   */
  public long noteExpired(long ttlMillis) throws IOException {
    if (ttlMillis == 0 || !records.state().hasReactions()) {
      return ExpiryRecords.NEVER;
    }

    ReactionRange range = records.state().getReactions();
    try (RowCursor rows =
        view.scan(conversation, range.getFirstId(), Long.MAX_VALUE, Direction.FORWARD)) {
      if (!rows.next()) {
        // The view lacks the messages of this log entry.
        noteGoneThrough(view.head(conversation).map(TimelineHead::lastSequenceId).orElse(0L));
        return ExpiryRecords.NEVER;
      }

      noteGoneThrough(rows.sequenceId() - 1);
      return LongMath.saturatedAdd(
          rows.timestampMillis(), LongMath.saturatedAdd(ttlMillis, ttlMillis / TTL_PARTS));
    }
  }

  /** It goes by the view. What this log entry removes is noted after its last command. */
  public void deletePart() throws IOException {
    if (!isDue(records.state())) {
      return;
    }

    ReactionRange range = records.state().getReactions();
    byte[] end = ReactionRecords.first(range.getSweepThroughId() + 1);
    byte[] from = range.getSweepFrom().toByteArray();
    int left = SmallLimit.SWEPT_REACTIONS.or(SWEPT_MAX);
    while (left > 0 && Arrays.compareUnsigned(from, end) < 0) {
      try (RecordCursor found = ReactionRecords.scan(view, conversation, from, end)) {
        if (!found.next()) {
          from = end;
          break;
        }

        long id = ReactionRecords.idOf(ReactionRecords.place(conversation, found.key()));
        from = ReactionRecords.first(id + 1);
        if (ReactionRecords.areCounted(view, conversation, id)) {
          left--;
          continue;
        }

        do {
          byte[] place = ReactionRecords.place(conversation, found.key());
          if (left == 0 || ReactionRecords.idOf(place) != id) {
            from = place;
            break;
          }
          records.deleteReaction(ReactionRecords.decode(place, found.value()));
          left--;
        } while (found.next());
      }
    }

    put(
        Arrays.compareUnsigned(from, end) < 0
            ? range.toBuilder().setSweepFrom(ByteString.copyFrom(from))
            : range.toBuilder().clearSweepFrom().clearSweepThroughId());
  }

  private void put(ReactionRange.Builder range) {
    ConversationState.Builder state = records.state().toBuilder();
    records.putState(
        range.getFirstId() > range.getLastId() && range.getSweepFrom().isEmpty()
            ? state.clearReactions()
            : state.setReactions(range));
  }
}
