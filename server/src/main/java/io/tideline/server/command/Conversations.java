package io.tideline.server.command;

import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.lsm.TimelineHead;
import io.tideline.lsm.WriteBatch;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.DueWork;
import io.tideline.proto.internal.v1.FieldUpdate;
import io.tideline.proto.internal.v1.FieldUpdateOutcome;
import io.tideline.proto.internal.v1.StepOutcome;
import io.tideline.proto.v1.ChangeType;
import io.tideline.proto.v1.DeliveryOptions;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.Message;
import io.tideline.server.command.delivery.ConversationRecords;
import io.tideline.server.command.delivery.DeliveryDefaults;
import io.tideline.server.command.delivery.KeptMetas;
import io.tideline.server.command.delivery.PendingRecords;
import io.tideline.server.command.delivery.ReactionSweep;
import io.tideline.server.command.format.ByteKey;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.command.format.Revision;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.command.result.Restoring;
import io.tideline.server.fields.Withholding;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What the messenger adds to the commands on timelines. They know it only through this class, which
 * has methods for each moment of a log entry. In other stores it reads and writes nothing.
 *
 * <ol>
 *   <li><b>Before a command,</b> a restore in place may refuse it.
 *   <li><b>At an append,</b> the sender, the rules and the backlog are checked, and the timer is
 *       added. That follows the look-up of the message key, so a retry gets its first answer.
 *   <li><b>At an edit,</b> an announcement is made, for delivery learns of edits only from CHANGE
 *       entries. The row then names it, which tells whether a former member may read the content.
 *   <li><b>At a removal,</b> copies, kept metas and reactions are set to follow.
 *   <li><b>At the end of the log entry,</b> all that is due is derived from what the entry has
 *       written. So no command can forget it.
 * </ol>
 *
 * <p>What these write, and in which order, is part of the format.
 *
 * <p>Invariant: after each log entry, a conversation with a state has a {@link DueWork} unless all
 * its rows, trims and changes of members are settled.
 *
 * <p>Threading: confined to the apply thread. Lifetime: one entry of the log.
 */
final class Conversations {
  private final ApplyContext context;
  private final RuleChecks rules;
  private final Map<ByteKey, PendingRecords> records = new HashMap<>();

  /** Null until the entry has a delivery. */
  private @Nullable Deliveries deliveries;

  Conversations(ApplyContext context) {
    this.context = context;
    this.rules = new RuleChecks(context);
  }

  /** Whether the store has delivery, at this place in the log. */
  boolean areDelivered() {
    return context.state().options().store().hasDelivery();
  }

  /** Also while delivery is switched off, so that it catches up when it is on again. */
  boolean areTracked() {
    return areDelivered() || context.state().options().store().getDeliveryId() != 0;
  }

  // --- Before a command, and the messenger's own commands ---

  /** The answer to a command that must write nothing; null if it may go on. */
  @Nullable CommandResult refusalBefore(Command command) throws IOException {
    return ConversationRestore.refusal(context, command);
  }

  CommandResult apply(Command.WriteConversation command) throws IOException {
    return ConversationWrites.apply(context, command);
  }

  CommandResult apply(Command.Deliver command) throws IOException {
    if (deliveries == null) {
      deliveries = new Deliveries(context);
    }
    return deliveries.apply(command.write());
  }

  // --- At an append ---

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
    StepOutcome broken = brokenBy(append);
    if (broken == null) {
      return backlog(conversation);
    }
    return broken.getFault() == StepOutcome.Fault.BANNED
        ? new AppendResult.Banned()
        : new AppendResult.AgainstRules(broken.getFault() == StepOutcome.Fault.META_RULE);
  }

  /** Null unless a ban or a rule refuses the sender. History, which has its own time, passes. */
  private @Nullable StepOutcome brokenBy(Command.Append append) throws IOException {
    if (append.hasSender()) {
      return context.state().options().store().hasRules()
          ? rules.check(append.timeline(), ByteString.copyFrom(append.sender()), true)
          : null;
    }
    return append.appendTimeMillis() == Command.Append.PRESENT
        ? rules.checkSender(
            append.timeline(), UnsafeByteOperations.unsafeWrap(append.value()), true)
        : null;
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

  // --- At an edit ---

  /** Whether edits are announced unasked. A MANUAL store has no id for that. */
  boolean announceEdits() {
    return areTracked() || (context.isActive(ClusterVersion.V0_8) && !Edits.isManual(context));
  }

  /** Of an edit that changes something: the given announcement, or one that readers need. */
  Command.@Nullable Announcement announcement(
      Command.@Nullable Announcement given, long target, ChangeType type) {
    if (given != null || !announceEdits()) {
      return given;
    }
    Entry change =
        Entry.newBuilder()
            .setKind(EntryKind.ENTRY_KIND_CHANGE)
            .setTargetSequenceId(target)
            .setChangeType(type)
            .build();
    return new Command.Announcement(EntryKind.ENTRY_KIND_CHANGE_VALUE, change.toByteArray());
  }

  /**
   * The value to write for an edited row, while the old one is still there.
   *
   * @param changeId of the announcement
   */
  byte[] edited(
      byte[] timeline, long sequenceId, byte[] value, long changeId, Withholding withholding)
      throws IOException {
    OwedNotices.edited(context, timeline, sequenceId, value);
    if (!areTracked()) {
      return value;
    }
    noteLoss(timeline, changeId, withholding.loss());
    Entry marks = withholding.marks(changeId);
    if (!context.isActive(ClusterVersion.V0_7)) {
      marks = Withholding.CONTENT.marks(marks.getEditSequenceId());
    }
    // Of a field that comes twice, protobuf takes the last.
    return Bytes.concat(value, ProtoFormat.encode(marks));
  }

  /** Tells delivery and devices of a change that takes away, and that its row does not name. */
  private void noteLoss(byte[] timeline, long changeId, Withholding.Loss loss) throws IOException {
    if (loss != Withholding.Loss.NONE
        && context.isActive(ClusterVersion.V0_8)
        && isTracked(timeline)) {
      PendingRecords known = records(timeline);
      known.putState(
          loss == Withholding.Loss.REACTION
              ? known.state().toBuilder().setReactionRemovalId(changeId)
              : known.state().toBuilder().setReducedId(changeId));
    }
  }

  /** Why an update must not add its users to sets of reactions; null if it may. */
  FieldUpdateOutcome.@Nullable Refusal refusalOfReactions(byte[] timeline, FieldUpdate update)
      throws IOException {
    StepOutcome refused =
        areDelivered() ? rules.checkSets(timeline, update.getOperationsMap(), true) : null;
    return refused == null ? null : refused.getRefusal();
  }

  /** Why an update must not give a message the sender that it then names; null if it may. */
  FieldUpdateOutcome.@Nullable Refusal refusalOfSender(
      byte[] timeline, Message before, Message after) throws IOException {
    StepOutcome refused = rules.checkNewSender(timeline, before, after);
    return refused == null ? null : refused.getRefusal();
  }

  /** Has former members' devices load the conversation again, for a change of this message. */
  void notePurged(byte[] conversation, long sequenceId) throws IOException {
    if (isTracked(conversation)) {
      PendingRecords known = records(conversation);
      long changeId = context.head(conversation).lastSequenceId();
      known.putState(known.state().toBuilder().setPurgeId(changeId));
      OwedNotices.toMembers(context, conversation, sequenceId - 1);
    }
  }

  // --- At a removal ---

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
    // The first retained row would not do: a deletion may be undelivered, and a cap from before
    // cluster version 0.8 has left copies. It has noted no time either, so the search covers them.
    TimelineHead head = context.view.head(timeline).orElse(null);
    long fromMillis = head == null ? 0 : TrimTime.read(context.view, timeline, head).orElse(0);
    DueWork.Builder due = due(timeline);
    if (due.getWithdrawThrough() != 0) {
      fromMillis = Math.min(fromMillis, due.getWithdrawFromTimeMs());
    } else if (head != null && context.isActive(ClusterVersion.V0_8)) {
      due.setWithdrawAfter(Math.min(through, head.trimmedThrough()));
    }
    if (fromMillis == 0) {
      due.clearWithdrawAfter();
    }
    records(timeline)
        .putDue(
            due.setWithdrawThrough(Math.max(through, due.getWithdrawThrough()))
                .setWithdrawFromTimeMs(fromMillis));
  }

  /**
   * Before cluster version 0.8, a cap leaves the copies of the ids (after, through], but for those
   * that would outlive a TTL.
   */
  void noteCapped(byte[] timeline, long after, long through) throws IOException {
    if (isTracked(timeline) && records(timeline).state().getTtlMs() != 0) {
      long unknown = Math.min(through, records(timeline).state().getTtlUnknownThrough());
      if (unknown > Math.max(0, after)) {
        withdraw(timeline, unknown);
      }
    }
  }

  /** What former members keep of a meta goes with it. */
  void noteMetaDeleted(byte[] timeline) throws IOException {
    if (areTracked()) {
      KeptMetas.delete(context.view, context.out, timeline);
    }
  }

  /**
   * Has the reactions to removed messages swept. It follows the last command and the caps, but not
   * the sweep of superseded CHANGE entries, whose deletions are of no message.
   */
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

  // --- At the end of the log entry ---

  /**
   * Follows all that writes rows. Each pass goes by the rows, trims, metas and cursors in the
   * batch, of which none writes any. The notices come last, because they add to the due work of the
   * first.
   */
  void finishEntry() throws IOException {
    noteAppends();
    Expiries.schedule(context);
    OwedNotices.follow(context);
  }

  /** Notes the conversations that got a row as due. */
  private void noteAppends() throws IOException {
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

  // --- For the messenger's own commands ---

  RuleChecks rules() {
    return rules;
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

  ReactionSweep reactionSweep(byte[] conversation) throws IOException {
    return new ReactionSweep(context.view, context.out, conversation, records(conversation));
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
