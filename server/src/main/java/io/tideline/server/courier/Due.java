package io.tideline.server.courier;

import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.TimelineHead;
import io.tideline.proto.internal.v1.ConversationState;
import io.tideline.proto.internal.v1.DueWork;
import io.tideline.server.command.TrimTime;
import io.tideline.server.command.delivery.ConversationRecords;
import java.io.IOException;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * What a conversation had to deliver in one view.
 *
 * @param goal when delivery has come so far, all of it is done
 * @param entries how many entries are not settled
 * @param trimmedUntilMillis no entry after the goal's withdrawal is older; 0 if that is not known
 */
record Due(
    DueWork work, ConversationState state, Progress goal, long entries, long trimmedUntilMillis) {
  /** Null if the conversation is not in the table DUE. */
  static @Nullable Due read(ReadView view, byte[] conversation) throws IOException {
    DueWork work = ConversationRecords.due(view, conversation).orElse(null);
    return work == null ? null : read(view, conversation, work);
  }

  static Due read(ReadView view, byte[] conversation, DueWork work) throws IOException {
    ConversationState state =
        ConversationRecords.state(view, conversation)
            .orElse(ConversationState.getDefaultInstance());
    TimelineHead head = view.head(conversation).orElse(null);
    long last = head == null ? 0 : Math.max(0, head.lastSequenceId());
    return new Due(
        work,
        state,
        new Progress(
            last,
            work.getWithdrawThrough(),
            state.getMembersVersion(),
            work.getRecheckVersion(),
            Math.max(
                work.getNoticeVersion(),
                work.getMovedCount() == 0 ? 0 : work.getMovedList().getLast().getVersion())),
        head == null ? 0 : Math.max(0, head.appendedCount() - work.getDeliveredCount()),
        head == null || head.trimmedThrough() != work.getWithdrawThrough()
            ? 0
            : TrimTime.read(view, conversation, head).orElse(0));
  }

  /** The copies through this id were withdrawn before this work began. */
  long withdrawnBefore() {
    return work.getWithdrawFromTimeMs() == 0 ? 0 : work.getWithdrawAfter();
  }

  long lastId() {
    return goal.delivered();
  }

  /** No later entry is copied. */
  long largeAfter() {
    return state.hasLargeAfter() ? state.getLargeAfter() : Long.MAX_VALUE;
  }

  /** No later entry has a copy, not even one that an application has fanned out. */
  long copiesThrough() {
    return Math.max(largeAfter(), state.getAdoptedThrough());
  }

  /** False if the record only waits for the conversation's TTL, or for its deletion. */
  boolean hasWork() {
    return lastId() > work.getDeliveredThrough()
        || goal.withdrawn() != 0
        || goal.recheckVersion() != 0
        || goal.noticeVersion() != 0
        || work.getHasUnpublished();
  }

  /** The time of the last retained entry through an id; 0 for none. */
  static long timeThrough(ReadView view, byte[] conversation, long sequenceId) throws IOException {
    try (RowCursor rows =
        view.scan(conversation, Long.MIN_VALUE, sequenceId + 1, Direction.BACKWARD)) {
      return rows.next() ? rows.timestampMillis() : 0;
    }
  }

  /** The time of the first retained entry after an id. */
  static OptionalLong timeAfter(ReadView view, byte[] conversation, long sequenceId)
      throws IOException {
    try (RowCursor rows =
        view.scan(conversation, sequenceId + 1, Long.MAX_VALUE, Direction.FORWARD)) {
      return rows.next() ? OptionalLong.of(rows.timestampMillis()) : OptionalLong.empty();
    }
  }
}
