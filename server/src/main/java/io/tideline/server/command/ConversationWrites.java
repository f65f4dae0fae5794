package io.tideline.server.command;

import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.ConversationOutcome;
import io.tideline.proto.internal.v1.ConversationOutcome.Status;
import io.tideline.proto.internal.v1.ConversationState;
import io.tideline.proto.internal.v1.ConversationWrite;
import io.tideline.proto.internal.v1.DueWork;
import io.tideline.proto.internal.v1.Settlement;
import io.tideline.server.command.delivery.PendingRecords;
import io.tideline.server.command.delivery.ReactionSweep;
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
        context.conversations().areDelivered()
                || command.write().hasSetTtlMs()
                || command.write().hasSetTimerMs()
                || command.write().hasEnd()
                || command.write().hasRestore()
                || command.write().hasLoadReactions()
                || command.write().hasLoadErasedBans()
                || (context.isActive(ClusterVersion.V0_8) && isOfAnErasure(command.write()))
            ? new ConversationWrites(context, command.timeline()).apply(command.write())
            : ConversationOutcome.newBuilder().setStatus(Status.NO_DELIVERY);
    return new CommandResult.ConversationWritten(outcome.build());
  }

  /** These also clean a restored copy, which has no delivery. */
  private static boolean isOfAnErasure(ConversationWrite write) {
    return write.hasForget()
        || write.hasExpire()
        || write.hasDoubtReactions()
        || write.hasSweepReactions();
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
      case HIDE -> {
        return members.hide(write.getHide());
      }
      case FORGET_FOR -> {
        return members.forgetFor(write.getForgetFor());
      }
      case STEP -> {
        return new Steps(context, conversation, members, write.getStep()).applyOnce();
      }
      case RESTORE -> {
        return new ConversationRestore(context, conversation).apply(write.getRestore());
      }
      case END -> end(members);
      case END_FURTHER -> {
        // It makes no state: the conversation may have been erased since the courier has asked.
        if (records.state().getEnded().hasNextUser()) {
          end(members);
        }
      }
      case LOAD_REACTIONS -> {
        context.conversations().noteRestoreStep(conversation);
        return LoadedCounts.apply(context, conversation, write.getLoadReactions());
      }
      case LOAD_ERASED_BANS -> {
        records.putErasedBans(write.getLoadErasedBans());
        records.putState(records.state().toBuilder().setHasBans(true));
      }
      case SWEEP_REACTIONS -> context.conversations().reactionSweep(conversation).deletePart();
      case DOUBT_REACTIONS -> {
        context.conversations().reactionSweep(conversation).doubtAll();
        context.conversations().noteDue(conversation);
      }
      case SET_TIMER_MS -> setTimer(write.getSetTimerMs());
      case INDEX_MEMBERS -> indexMembers();
      case ADOPT -> members.adopt(write.getAdopt());
      case FORGET -> {
        members.forget(write.getForget());
        if (!context.conversations().areDelivered()) {
          write.getForget().getMembersList().forEach(one -> records.dropMovedCursor(one.getUser()));
        }
      }
      case SET_TTL_MS -> setTtl(write.getSetTtlMs());
      case EXPIRE -> new Expiries(context, conversation).expire(true);
      case SETTLE -> settle(write.getSettle());
      case RECHECK -> recheck();
      case CLOSE -> close();
      case KIND_NOT_SET -> throw new IllegalStateException("a write of no kind");
    }
    return members.outcome();
  }

  private void end(MemberChanges members) throws IOException {
    members.end(false);
    members.finish(context.head(conversation).lastSequenceId());
  }

  private static boolean isRefusedWhenClosed(ConversationWrite write) {
    return write.hasChange()
        || write.hasStep()
        || write.hasRestore()
        || write.hasEnd()
        || write.hasAdopt()
        || write.hasSetTtlMs()
        || write.hasSetTimerMs()
        || write.hasLoadErasedBans()
        || write.hasHide()
        || write.hasForgetFor();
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
      OwedNotices.toMembers(context, conversation, OwedNotices.ALL);
    }
  }

  private void setTimer(long timerMillis) throws IOException {
    if (timerMillis != records.state().getTimerMs()) {
      records.putState(records.state().toBuilder().setTimerMs(timerMillis));
      OwedNotices.toMembers(context, conversation, OwedNotices.PRESENT);
    }
  }

  private void expire() throws IOException {
    new Expiries(context, conversation).expire();
  }

  private void indexMembers() throws IOException {
    if (records.hasState() && !records.indexMembers()) {
      context.conversations().noteDue(conversation); // The courier then asks for the next part.
    }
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
      due.clearWithdrawThrough().clearWithdrawFromTimeMs().clearWithdrawAfter();
    }
    if (done.getRecheckVersion() >= due.getRecheckVersion()) {
      due.clearRecheckVersion();
    }
    if (due.getHasUnpublished()) {
      due.setHasUnpublished(records.settleMembers(done.getMembersVersion()));
    }
    boolean owesNotices = OwedNotices.settle(due, done.getNoticeVersion());
    boolean isScheduled = new Expiries(context, conversation).scheduleOldest();
    if (due.getDeliveredThrough() < context.head(conversation).lastSequenceId()
        || due.getWithdrawThrough() != 0
        || due.getRecheckVersion() != 0
        || due.getHasUnpublished()
        || owesNotices
        || records.state().getEnded().hasNextUser()
        || ReactionSweep.isDue(records.state())
        || !isScheduled) {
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

  /** It makes no state: the conversation may have been erased since it was listed. */
  private void recheck() throws IOException {
    if (records.hasState()) {
      records.putState(OwedNotices.enabled(context, records.state().toBuilder()));
      records.putDue(
          context.conversations().due(conversation).setRecheckVersion(context.commandNumber()));
    }
  }

  private void close() throws IOException {
    ConversationState.Builder state = records.state().toBuilder().setClosed(true);
    if (state.hasEnded()) {
      state.getEndedBuilder().clearNextUser(); // The erasure removes the other members.
    }
    records.putState(state);
    var _ = Edits.deleteTimeline(context, new Command.DeleteTimeline(conversation));
    records.putDue(context.conversations().due(conversation).clearWithdrawFromTimeMs());
    recheck(); // No settlement that is under way may pass for this one's.
  }
}
