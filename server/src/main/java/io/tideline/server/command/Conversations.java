package io.tideline.server.command;

import com.google.protobuf.ByteString;
import io.tideline.lsm.TimelineHead;
import io.tideline.lsm.WriteBatch;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.DueWork;
import io.tideline.proto.v1.DeliveryOptions;
import io.tideline.server.command.delivery.ConversationRecords;
import io.tideline.server.command.delivery.DeliveryDefaults;
import io.tideline.server.command.delivery.PendingRecords;
import io.tideline.server.command.delivery.ReactionSweep;
import io.tideline.server.command.format.ByteKey;
import io.tideline.server.command.format.Revision;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.command.result.Restoring;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What delivery adds to the appends and trims of a conversation store. In other stores it reads and
 * writes nothing.
 *
 * <p>Invariant: after each log entry, a conversation with a state has a {@link DueWork} unless all
 * its rows, trims and changes of members are settled.
 *
 * <p>Threading: confined to the apply thread. Lifetime: one entry of the log.
 */
final class Conversations {
  private final ApplyContext context;
  private final Map<ByteKey, PendingRecords> records = new HashMap<>();

  Conversations(ApplyContext context) {
    this.context = context;
  }

  /** Whether the store has delivery, at this place in the log. */
  boolean areDelivered() {
    return context.state().options().store().hasDelivery();
  }

  /** Also while delivery is switched off, so that it catches up when it is on again. */
  boolean areTracked() {
    return areDelivered() || context.state().options().store().getDeliveryId() != 0;
  }

  DeliveryOptions options() {
    return context.state().options().store().getDelivery();
  }

  PendingRecords records(byte[] conversation) throws IOException {
    ByteKey key = new ByteKey(conversation);
    PendingRecords known = records.get(key);
    if (known == null) {
      known = new PendingRecords(context.view, context.out, conversation);
      records.put(key, known);
    }
    return known;
  }

  /** What is due. Without a record, all from before this log entry is delivered. */
  DueWork.Builder due(byte[] conversation) throws IOException {
    DueWork due = records(conversation).due();
    if (due != null) {
      return due.toBuilder();
    }
    ApplyContext.Head before = context.timeline(conversation).before;
    return DueWork.newBuilder()
        .setDeliveredThrough(before.lastSequenceId())
        .setDeliveredCount(before.appendedCount());
  }

  /** Why an append that repeats none must write nothing; null if it may. */
  @Nullable AppendResult refusal(Command.Append append) throws IOException {
    if (!areDelivered()) {
      return append.hasSender() ? new AppendResult.NotAMember() : null;
    }
    byte[] conversation = append.timeline();
    PendingRecords known = records(conversation);
    if (known.state().hasRestoring()) {
      noteRefusalByRestore(conversation);
      return new Restoring();
    }
    if (known.state().hasEnded()) {
      return new AppendResult.Ended();
    }
    if (known.state().getClosed()
        || (append.hasSender() && !known.isPresent(ByteString.copyFrom(append.sender())))) {
      return new AppendResult.NotAMember();
    }
    return backlog(conversation);
  }

  /** Null unless too many entries wait for delivery. */
  AppendResult.@Nullable Backlogged backlog(byte[] conversation) throws IOException {
    PendingRecords known = records(conversation);
    if (!known.hasState()) {
      return null;
    }
    if (known.state().hasLargeAfter()
        && due(conversation).getDeliveredThrough() >= known.state().getLargeAfter()) {
      return null; // No inbox is owed its entries.
    }
    long entries =
        context.head(conversation).appendedCount() - due(conversation).getDeliveredCount();
    long entriesMax = DeliveryDefaults.backlogEntriesMax(options());
    return entries < entriesMax ? null : new AppendResult.Backlogged(entries, entriesMax);
  }

  /** The value of a new message, with the conversation's timer. */
  byte[] timed(byte[] timeline, byte[] value) throws IOException {
    return areTracked() ? Revision.withTtl(value, records(timeline).state().getTimerMs()) : value;
  }

  /** Delivery has yet to read the rows above this id, so no cap or sweep may remove them. */
  long removableThrough(byte[] timeline) throws IOException {
    return areDelivered() && isTracked(timeline)
        ? due(timeline).getDeliveredThrough()
        : Long.MAX_VALUE;
  }

  /** Has the copies withdrawn of the rows that a command trims. */
  void withdraw(byte[] timeline, long through) throws IOException {
    if (!isTracked(timeline)) {
      return;
    }
    // The first retained row would not do: a cap leaves copies, and a deletion may be undelivered.
    TimelineHead head = context.view.head(timeline).orElse(null);
    long fromMillis = head == null ? 0 : TrimTime.read(context.view, timeline, head).orElse(0);
    DueWork.Builder due = due(timeline);
    if (due.getWithdrawThrough() != 0) {
      fromMillis = Math.min(fromMillis, due.getWithdrawFromTimeMs());
    }
    records(timeline)
        .putDue(
            due.setWithdrawThrough(Math.max(through, due.getWithdrawThrough()))
                .setWithdrawFromTimeMs(fromMillis));
  }

  /**
   * A cap leaves the copies of the ids (after, through], but for those that would outlive a TTL.
   */
  void noteCapped(byte[] timeline, long after, long through) throws IOException {
    if (isTracked(timeline) && records(timeline).state().getTtlMs() != 0) {
      long unknown = Math.min(through, records(timeline).state().getTtlUnknownThrough());
      if (unknown > Math.max(0, after)) {
        withdraw(timeline, unknown);
      }
    }
  }

  /** After the last command: notes the conversations that got a row as due. */
  void noteAppends() throws IOException {
    if (!areTracked()) {
      return;
    }
    int end = context.out.size();
    for (int i = 0; i < end; i++) {
      if (context.out.type(i) != WriteBatch.Type.APPEND) {
        continue;
      }
      if (isRestoring(context.out.key(i))) {
        noteRestoreStep(context.out.key(i));
      } else {
        noteDue(context.out.key(i));
      }
    }
  }

  ReactionSweep reactionSweep(byte[] conversation) throws IOException {
    return new ReactionSweep(context.view, context.out, conversation, records(conversation));
  }

  /** After the last command and the caps: has the reactions to removed messages swept. */
  void noteRemovals() throws IOException {
    if (!areTracked() && !context.hasLoaded()) {
      return;
    }

    WriteBatch out = context.out;
    int end = out.size();
    for (int i = 0; i < end; i++) {
      WriteBatch.Type type = out.type(i);
      boolean isTrim = type == WriteBatch.Type.TRIM || type == WriteBatch.Type.DELETE_TIMELINE;
      boolean isOfRow = type == WriteBatch.Type.DELETE || type == WriteBatch.Type.PUT;
      if (!(isTrim || isOfRow) || !records(out.key(i)).state().hasReactions()) {
        continue;
      }

      byte[] conversation = out.key(i);
      if (isTrim) {
        reactionSweep(conversation).noteGoneThrough(context.head(conversation).trimmedThrough());
      } else if (type == WriteBatch.Type.DELETE || Revision.isRecalled(out.value(i))) {
        reactionSweep(conversation).noteRemoved(out.sequenceId(i));
      }
      noteDue(conversation);
    }
  }

  void noteDue(byte[] conversation) throws IOException {
    PendingRecords known = records(conversation);
    if (known.hasState() && known.due() == null) {
      known.putDue(due(conversation));
    }
  }

  boolean isTracked(byte[] timeline) throws IOException {
    return areTracked() && records(timeline).hasState();
  }

  /** Records that the restore of a conversation is alive, if it has one. */
  void noteRestoreStep(byte[] conversation) throws IOException {
    if (context.isActive(ClusterVersion.V0_7) && isRestoring(conversation)) {
      records(conversation).putRestoreStep(context.stamp);
    }
  }

  /** A freeze from before cluster version 0.7 gets its record from the first write it refuses. */
  void noteRefusalByRestore(byte[] conversation) throws IOException {
    if (ConversationRecords.restoreStepMillis(context.view, conversation).isEmpty()) {
      noteRestoreStep(conversation);
    }
  }

  /** Whether a conversation is being restored in place. */
  boolean isRestoring(byte[] timeline) throws IOException {
    return areTracked() && records(timeline).state().hasRestoring();
  }
}
