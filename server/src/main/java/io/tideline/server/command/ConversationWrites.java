package io.tideline.server.command;

import io.tideline.lsm.Direction;
import io.tideline.lsm.RowCursor;
import io.tideline.proto.internal.v1.ConversationOutcome;
import io.tideline.proto.internal.v1.ConversationOutcome.Status;
import io.tideline.proto.internal.v1.ConversationState;
import io.tideline.proto.internal.v1.ConversationWrite;
import io.tideline.proto.internal.v1.DueWork;
import io.tideline.proto.internal.v1.Settlement;
import io.tideline.server.command.delivery.PendingRecords;
import io.tideline.server.command.result.CommandResult;
import java.io.IOException;

/**
 * Applies one {@link Command.WriteConversation}. Those about members go to {@link MemberChanges}.
 */
final class ConversationWrites {
  private final ApplyContext context;
  private final byte[] conversation;
  private final PendingRecords records;

  private ConversationWrites(ApplyContext context, byte[] conversation) throws IOException {
    this.context = context;
    this.conversation = conversation;
    this.records = context.conversations().records(conversation);
  }

  static CommandResult apply(ApplyContext context, Command.WriteConversation command)
      throws IOException {
    // A load brings its TTLs before the store has delivery.
    ConversationOutcome.Builder outcome =
        context.conversations().areDelivered() || command.write().hasSetTtlMs()
            ? new ConversationWrites(context, command.timeline()).apply(command.write())
            : ConversationOutcome.newBuilder().setStatus(Status.NO_DELIVERY);
    return new CommandResult.ConversationWritten(outcome.build());
  }

  private ConversationOutcome.Builder apply(ConversationWrite write) throws IOException {
    if (records.state().getClosed() && isRefusedWhenClosed(write)) {
      return ConversationOutcome.newBuilder().setStatus(Status.CLOSED);
    }
    MemberChanges members = new MemberChanges(context, conversation, records);
    switch (write.getKindCase()) {
      case CHANGE -> {
        return members.changeOnce(write.getChange());
      }
      case ADOPT -> members.adopt(write.getAdopt());
      case FORGET -> members.forget(write.getForget());
      case SET_TTL_MS -> setTtl(write.getSetTtlMs());
      case EXPIRE -> expire();
      case SETTLE -> settle(write.getSettle());
      case RECHECK -> recheck();
      case CLOSE -> close();
      case KIND_NOT_SET -> throw new IllegalStateException("a write of no kind");
    }
    return members.outcome();
  }

  private static boolean isRefusedWhenClosed(ConversationWrite write) {
    return write.hasChange() || write.hasAdopt() || write.hasSetTtlMs();
  }

  private void setTtl(long ttlMillis) throws IOException {
    if (ttlMillis != records.state().getTtlMs()) {
      expire(); // A longer TTL brings nothing back that reads have hidden.
      ConversationState.Builder state = records.state().toBuilder();
      ApplyContext.Head head = context.head(conversation);
      if (ttlMillis != 0 && (state.getTtlMs() == 0 || ttlMillis < state.getTtlMs())) {
        state.setTtlUnknownThrough(head.lastSequenceId());
      }
      records.putState(state.setTtlMs(ttlMillis));
      context.conversations().noteCapped(conversation, 0, head.trimmedThrough());
      expire();
      context.conversations().noteDue(conversation);
    }
  }

  private void expire() throws IOException {
    long ttlMillis = records.state().getTtlMs();
    long through = ttlMillis == 0 ? 0 : lastRowUntil(context.now - ttlMillis);
    if (through != 0 && context.conversations().areDelivered()) {
      TimelineStateMachine.trim(context, conversation, through);
    }
  }

  /** The id of the last retained row of an earlier log entry that is no newer; 0 for none. */
  private long lastRowUntil(long millis) throws IOException {
    long found = 0;
    long low = firstUntrimmed();
    long high = context.timeline(conversation).before.lastSequenceId() + 1;
    while (low < high) {
      long middle = low + ((high - low) >>> 1);
      try (RowCursor rows = context.view.scan(conversation, middle, high, Direction.FORWARD)) {
        if (rows.next() && rows.timestampMillis() <= millis) {
          found = rows.sequenceId();
          low = found + 1;
        } else {
          high = middle;
        }
      }
    }
    return found;
  }

  private long firstUntrimmed() throws IOException {
    return Math.max(0, context.head(conversation).trimmedThrough()) + 1;
  }

  private void settle(Settlement done) throws IOException {
    if (records.due() == null) {
      return;
    }
    DueWork.Builder due = context.conversations().due(conversation);
    ApplyContext.Head before = context.timeline(conversation).before;
    long through = Math.min(done.getDeliveredThrough(), before.lastSequenceId());
    if (through > due.getDeliveredThrough()) {
      due.setDeliveredThrough(through)
          .setDeliveredCount(Math.max(due.getDeliveredCount(), countThrough(through)));
    }
    if (done.getWithdrawnThrough() >= due.getWithdrawThrough()) {
      due.clearWithdrawThrough().clearWithdrawFromTimeMs();
    }
    if (done.getRecheckVersion() >= due.getRecheckVersion()) {
      due.clearRecheckVersion();
    }
    if (due.getHasUnpublished()) {
      due.setHasUnpublished(records.settleMembers(done.getMembersVersion()));
    }
    if (due.getDeliveredThrough() < context.head(conversation).lastSequenceId()
        || due.getWithdrawThrough() != 0
        || due.getRecheckVersion() != 0
        || due.getHasUnpublished()
        || hasRowsToExpire()) {
      records.putDue(due);
    } else {
      records.deleteDue();
    }
  }

  /** How many entries were appended through an id. */
  private long countThrough(long id) throws IOException {
    ApplyContext.Head head = context.head(conversation);
    long last = head.lastSequenceId();
    SkippedIds skipped =
        SkippedIds.mayReach(id, last, context.floor())
            ? context.skipped(conversation)
            : SkippedIds.NONE;
    long next = skipped.ceiling(id + 1);
    return head.appendedCount() - (last + 1 - next - skipped.countAbove(next));
  }

  private boolean hasRowsToExpire() throws IOException {
    if (records.state().getTtlMs() == 0) {
      return false;
    }
    try (RowCursor rows =
        context.view.scan(conversation, firstUntrimmed(), Long.MAX_VALUE, Direction.FORWARD)) {
      return rows.next();
    }
  }

  /** It makes no state: the conversation may have been erased since it was listed. */
  private void recheck() throws IOException {
    if (records.hasState()) {
      records.putDue(
          context.conversations().due(conversation).setRecheckVersion(context.commandNumber()));
    }
  }

  private void close() throws IOException {
    records.putState(records.state().toBuilder().setClosed(true));
    var _ = Edits.deleteTimeline(context, new Command.DeleteTimeline(conversation));
    records.putDue(context.conversations().due(conversation).clearWithdrawFromTimeMs());
    recheck(); // No settlement that is under way may pass for this one's.
  }
}
