package io.tideline.server.command;

import io.tideline.lsm.RecordCursor;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.ConversationOutcome;
import io.tideline.proto.internal.v1.ConversationOutcome.Status;
import io.tideline.proto.internal.v1.ConversationState;
import io.tideline.proto.internal.v1.ConversationWrite;
import io.tideline.proto.internal.v1.DueWork;
import io.tideline.proto.internal.v1.FieldUpdateOutcome;
import io.tideline.proto.internal.v1.InPlaceRestore;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.RestoreConversationRequest;
import io.tideline.server.command.delivery.PendingRecords;
import io.tideline.server.command.format.CursorRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.TaggedKeys;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.command.result.Restoring;
import io.tideline.server.identifier.IdentifierCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The steps by which a conversation is restored in place. A trim mark never falls, so the timeline
 * is erased and loaded again. The erasing batch puts back all records that are not made of entries.
 *
 * <p>Lifetime: one command, which is alone in its log entry.
 */
final class ConversationRestore {

  /** Of the records that one batch puts back. Part of the format. */
  private static final int KEPT_BYTES_MAX = 32 << 20;

  private static final List<Integer> KEPT_TABLES =
      List.of(
          RecordTables.DEDUP,
          RecordTables.META,
          RecordTables.CURSOR,
          RecordTables.SKIPPED_IDS,
          RecordTables.RECEIPT_SECRET,
          RecordTables.TAGGED);

  private record Kept(int table, byte[] key, byte[] value, long expiresAtMillis) {}

  private final ApplyContext context;
  private final byte[] conversation;
  private final PendingRecords records;

  ConversationRestore(ApplyContext context, byte[] conversation) throws IOException {
    this.context = context;
    this.conversation = conversation;
    this.records = context.conversations().records(conversation);
  }

  /** The answer to an edit that has to wait for a restore; null for any other command. */
  static @Nullable CommandResult refusal(ApplyContext context, Command command) throws IOException {
    CommandResult refusal =
        switch (command) {
          case Command.Trim _,
              Command.ReplaceEntry _,
              Command.DeleteEntry _,
              Command.DeleteTimeline _ ->
              new Restoring();
          case Command.UpdateFields update when update.sequenceId().isPresent() -> FIELDS_REFUSED;
          case Command.WriteConversation c when waits(c.write()) -> WRITE_REFUSED;
          default -> null;
        };
    if (refusal == null) {
      return null;
    }
    byte[] conversation = ((Command.OfTimeline<?>) command).timeline();
    if (!context.conversations().isRestoring(conversation)) {
      return null;
    }
    context.conversations().noteRefusalByRestore(conversation);
    return refusal;
  }

  private static final CommandResult FIELDS_REFUSED =
      new CommandResult.FieldsUpdated(
          FieldUpdateOutcome.newBuilder()
              .setRefusal(
                  FieldUpdateOutcome.Refusal.newBuilder()
                      .setReason(ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE))
              .build());

  private static final CommandResult WRITE_REFUSED =
      new CommandResult.ConversationWritten(
          ConversationOutcome.newBuilder().setStatus(Status.RESTORING).build());

  /** The courier's writes and the load go on. */
  private static boolean waits(ConversationWrite write) {
    return switch (write.getKindCase()) {
      case CHANGE, ADOPT, SET_TTL_MS, CLOSE, SET_TIMER_MS, HIDE, FORGET_FOR, STEP, END -> true;
      case FORGET,
          EXPIRE,
          SETTLE,
          RECHECK,
          INDEX_MEMBERS,
          SWEEP_REACTIONS,
          LOAD_REACTIONS,
          LOAD_ERASED_BANS,
          END_FURTHER,
          DOUBT_REACTIONS,
          RESTORE,
          KIND_NOT_SET ->
          false;
    };
  }

  ConversationOutcome.Builder apply(RestoreConversationRequest.Step step) throws IOException {
    boolean isOnlyFrozen =
        records.state().hasRestoring() && !records.state().getRestoring().getCleared();
    Status status =
        !records.hasState()
            ? Status.NOT_A_MEMBER
            : switch (step) {
              case STEP_FREEZE -> freeze();
              case STEP_CLEAR -> clear();
              case STEP_FINISH -> finish();
              case STEP_UNSPECIFIED, UNRECOGNIZED -> Status.DONE;
            };
    context.conversations().noteRestoreStep(conversation);
    return ConversationOutcome.newBuilder()
        .setStatus(status)
        .setOnlyThawed(isOnlyFrozen && !records.state().hasRestoring())
        .setCleared(records.state().getRestoring().getCleared());
  }

  private Status freeze() throws IOException {
    records.putState(records.state().toBuilder().setRestoring(records.state().getRestoring()));
    return records.state().getRestoring().getCleared() || isDelivered()
        ? Status.DONE
        : Status.UNDELIVERED;
  }

  private boolean isDelivered() throws IOException {
    DueWork due = records.due();
    return due == null
        || (due.getDeliveredThrough() >= context.head(conversation).lastSequenceId()
            && !due.getHasUnpublished()
            && due.getWithdrawThrough() == 0
            && !records.state().getEnded().hasNextUser());
  }

  private Status clear() throws IOException {
    ConversationState state = records.state();
    if (!state.hasRestoring()) {
      return Status.NOT_RESTORING;
    }
    if (state.getRestoring().getCleared()) {
      return Status.DONE;
    }
    ApplyContext.Head head = context.head(conversation);
    if (!isDelivered()) {
      return Status.UNDELIVERED;
    }
    List<Kept> kept = kept(head.epoch());
    if (kept == null) {
      return Status.TOO_MANY_RECORDS;
    }
    context.out.erase(conversation);
    kept.forEach(one -> context.out.putRecord(one.table, one.key, one.value, one.expiresAtMillis));
    ConversationState.Builder cleared = state.toBuilder().clearReactions();
    cleared
        .getRestoringBuilder()
        .setCleared(true)
        .setLastSequenceId(head.lastSequenceId())
        .setLastTimeMs(head.lastMillis())
        .setAppendedCount(head.appendedCount())
        .setEpoch(head.epoch());
    records.putState(cleared);
    return Status.DONE;
  }

  /** Null if they are too many. */
  private @Nullable List<Kept> kept(long epoch) throws IOException {
    List<Kept> kept = new ArrayList<>();
    long bytes = 0;
    for (int table : KEPT_TABLES) {
      try (RecordCursor all = recordsIn(table)) {
        while (all.next() && bytes <= KEPT_BYTES_MAX) {
          Kept one = new Kept(table, all.key(), all.value(), all.expiresAtMillis());
          if (!(table == RecordTables.TAGGED && TaggedKeys.isReaction(conversation, one.key))
              && !(table == RecordTables.CURSOR
                  && CursorRecord.decode(one.value).epoch() != epoch)) {
            kept.add(one);
            bytes += (long) one.key.length + one.value.length;
          }
        }
      }
    }
    return bytes <= KEPT_BYTES_MAX ? kept : null;
  }

  private RecordCursor recordsIn(int table) throws IOException {
    return context.view.records(table, conversation, IdentifierCodec.prefixEnd(conversation));
  }

  private Status finish() throws IOException {
    ConversationState.Builder state = records.state().toBuilder().clearRestoring();
    InPlaceRestore before = records.state().getRestoring();
    if (before.getCleared() && before.getLastSequenceId() > 0) {
      Loader.raiseHead(
          context,
          conversation,
          before.getLastSequenceId(),
          before.getLastTimeMs(),
          before.getAppendedCount());
      raiseEpoch(before.getEpoch() + 1);
      state.setGeneration(Math.max(context.stamp, state.getGeneration() + 1));
      // Copies may show what the restore has undone. As references they follow their originals.
      records.putDue(
          context
              .conversations()
              .due(conversation)
              .setDeliveredThrough(before.getLastSequenceId())
              .setDeliveredCount(context.head(conversation).appendedCount())
              .setWithdrawThrough(before.getLastSequenceId())
              .clearWithdrawFromTimeMs()
              .setRecheckVersion(context.commandNumber()));
    }
    if (records.state().hasRestoring() && context.isActive(ClusterVersion.V0_7)) {
      records.deleteRestoreStep();
    }
    records.putState(state);
    new Expiries(context, conversation).resume();
    return Status.DONE;
  }

  /** Readers of the timeline then begin anew. Cursors are carried over. */
  private void raiseEpoch(long epoch) throws IOException {
    ApplyContext.Head head = context.head(conversation);
    context.out.raiseEpoch(conversation, epoch - head.epoch());
    context.setHead(conversation, head.withEpoch(epoch));
    try (RecordCursor cursors = recordsIn(RecordTables.CURSOR)) {
      while (cursors.next()) {
        CursorRecord cursor = CursorRecord.decode(cursors.value());
        context.putCursor(
            cursors.key(), new CursorRecord(epoch, cursor.sequenceId(), cursor.updateTimeMillis()));
      }
    }
  }
}
