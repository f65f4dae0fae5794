package io.tideline.server.command;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.lsm.ReadView;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.FieldUpdate;
import io.tideline.proto.internal.v1.FieldUpdateOrBuilder;
import io.tideline.proto.internal.v1.FieldUpdateOutcome;
import io.tideline.proto.internal.v1.RememberedUpdate;
import io.tideline.proto.v1.ChangeType;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.UpdateMode;
import io.tideline.server.command.delivery.MembershipRecords;
import io.tideline.server.command.format.DedupRecord;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.Revision;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.command.result.EditResult;
import io.tideline.server.command.result.Effect;
import io.tideline.server.command.result.PutResult;
import io.tideline.server.fields.FieldOperations;
import io.tideline.server.fields.FieldTimes;
import io.tideline.server.fields.Recalls;
import io.tideline.server.fields.UpdateModes;
import io.tideline.server.fields.Withholding;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Applies one {@link Command.UpdateFields}. */
public final class FieldUpdates {

  private static final FieldUpdateOutcome CONFLICT =
      FieldUpdateOutcome.newBuilder().setConflict(true).build();

  private static final Message NO_FIELDS = Message.getDefaultInstance();

  private final ApplyContext context;
  private final Command.UpdateFields command;
  private final FieldUpdate update;

  /** The entry; null if it is missing, or if the update is of meta. */
  private final ApplyContext.@Nullable Row row;

  /** The meta; null if it is missing, or if the update is of an entry. */
  private final @Nullable MetaRecord meta;

  private FieldUpdates(ApplyContext context, Command.UpdateFields command) throws IOException {
    this.context = context;
    this.command = command;
    this.update = ProtoFormat.parse(FieldUpdate.parser(), command.update(), "an update of fields");
    OptionalLong id = command.sequenceId();
    this.row = id.isPresent() ? context.row(command.timeline(), id.getAsLong()) : null;
    this.meta = id.isPresent() ? null : context.meta(command.timeline());
  }

  /** Whether an update with the request id of this one was applied within the dedup window. */
  public static boolean isRemembered(
      ReadView view, byte[] timeline, OptionalLong sequenceId, FieldUpdateOrBuilder update)
      throws IOException {
    byte[] requestId = update.getRequestIdBytes().toByteArray();
    if (requestId.length == 0) {
      return false;
    }
    return sequenceId.isPresent()
        ? RememberedEdit.first(view, timeline, sequenceId.getAsLong(), requestId, kind(update))
            != null
        : view.record(RecordTables.DEDUP, metaKey(timeline, requestId)).isPresent();
  }

  /** Whether it would create its entry if that were absent. */
  public static boolean mayCreateEntry(Command.UpdateFields command) {
    UpdateMode mode;
    try {
      mode = FieldUpdate.parseFrom(command.update()).getMode();
    } catch (InvalidProtocolBufferException _) {
      return false; // Applying it tells.
    }
    return command.sequenceId().isPresent() && UpdateModes.creates(mode);
  }

  static CommandResult apply(ApplyContext context, Command.UpdateFields command)
      throws IOException {
    return new CommandResult.FieldsUpdated(new FieldUpdates(context, command).apply());
  }

  private FieldUpdateOutcome apply() throws IOException {
    int storedBytes = row != null ? row.value().length : meta != null ? meta.value().length : 0;
    if (storedBytes > command.roomBytes()) {
      return needsRoom(storedBytes);
    }
    Entry present = present();
    RememberedUpdate first =
        update.getRequestId().isEmpty() ? null : remembered(update.getRequestId());
    if (first != null) {
      return repeated(first, present == null ? NO_FIELDS : present.getMessage());
    }
    for (String later : update.getLaterRequestIdsList()) {
      if (remembered(later) != null) {
        return refusedId(ErrorReason.ERROR_REASON_CONDITION_FAILED, later);
      }
    }
    if (present == null || !isAsExpected()) {
      return CONFLICT;
    }
    if (update.getRecallExceptCount() > 0) {
      return recall(present);
    }
    UpdateMode mode = update.getMode();
    if (update.hasMode() && present.getRecalled() && present.hasMessage()) {
      // Taken for absent, its kept fields would outlive a delete, or be lost in a merge.
      boolean mayExist = mode.getExistence() == UpdateMode.Existence.EXISTENCE_OPTIONAL;
      return mayExist && UpdateModes.deletes(mode) ? delete() : CONFLICT;
    }
    boolean exists = row == null ? meta != null : hasFields(present);
    if (exists && UpdateModes.needsAbsent(mode)) {
      return refused(
          row == null
              ? ErrorReason.ERROR_REASON_META_ALREADY_EXISTS
              : ErrorReason.ERROR_REASON_SEQUENCE_ID_EXISTS,
          "");
    }
    if (!exists && !UpdateModes.allowsAbsent(mode) && !update.getCreateIfAbsent()) {
      return CONFLICT;
    }
    if (!exists && update.hasMode() && onlyRemoves()) {
      return finish(RememberedUpdate.newBuilder(), NO_FIELDS, false);
    }
    if (UpdateModes.deletes(mode)) {
      return delete();
    }
    FieldUpdateOutcome.Refusal barred =
        row == null ? null : context.conversations().refusalOfReactions(command.timeline(), update);
    if (barred != null) {
      return FieldUpdateOutcome.newBuilder().setRefusal(barred).build();
    }
    boolean startsAnew = !exists || UpdateModes.replaces(mode);
    try {
      Message fields = FieldOperations.apply(startsAnew ? NO_FIELDS : present.getMessage(), update);
      if (update.getOfMembership()) {
        fields = MembershipRecords.written(exists ? present.getMessage() : null, fields);
      }
      if (startsAnew && command.sequenceId().isPresent() && Edits.isManual(context)) {
        return put(fields);
      }
      return exists || command.sequenceId().isEmpty() ? write(present, fields) : CONFLICT;
    } catch (FieldOperations.Refused refused) {
      return FieldUpdateOutcome.newBuilder().setRefusal(refused.refusal()).build();
    }
  }

  /** What is stored, meta as the message of an entry; empty if nothing is, null if damaged. */
  private @Nullable Entry present() {
    try {
      if (row != null) {
        return Entry.parseFrom(row.value());
      }
      if (meta != null) {
        return Entry.newBuilder().setMessage(Message.parseFrom(meta.value())).build();
      }
    } catch (InvalidProtocolBufferException _) {
      // It must not stop every replica. The caller reads it after the conflict, and reports it.
      return null;
    }
    return Entry.getDefaultInstance();
  }

  private boolean hasFields(Entry entry) {
    return entry.getRecalled()
        ? !update.hasMode() && Recalls.keeps(entry, update.getOperationsMap().keySet())
        : entry.getKind() == EntryKind.ENTRY_KIND_MESSAGE;
  }

  private boolean onlyRemoves() {
    return update.getOperationsMap().values().stream()
        .allMatch(operation -> operation.hasRemove() || operation.hasRemoveFromSet());
  }

  private boolean isAsExpected() {
    if (!update.hasExpectedState()) {
      return true;
    }
    return row != null
        ? Command.ReplaceEntry.fingerprint(row.kind(), row.value()) == update.getExpectedState()
        : meta != null && meta.version() == update.getExpectedState();
  }

  private FieldUpdateOutcome write(Entry present, Message fields) throws IOException {
    byte[] timeline = command.timeline();
    FieldUpdateOutcome.Refusal barred =
        row == null
            ? null
            : context.conversations().refusalOfSender(timeline, present.getMessage(), fields);
    if (barred != null) {
      return FieldUpdateOutcome.newBuilder().setRefusal(barred).build();
    }
    int entryRevision = present.getRevision() + 1;
    Entry.Builder entry = FieldTimes.withFields(present, fields).setRevision(entryRevision);
    RememberedUpdate.Builder result = sums(fields);
    // In a conversation, the names would tell former members of edits that are withheld.
    if (update.getStampsFields() && !context.conversations().areTracked()) {
      update.getOperationsMap().keySet().stream()
          .filter(fields::containsFields)
          .forEach(name -> entry.putFieldTimesMs(name, context.stamp));
      result.setFieldTimeMs(context.stamp);
    }
    byte[] value = ProtoFormat.encode(row == null ? fields : entry.build());
    int writtenBytes = value.length + result.build().getSerializedSize();
    if (writtenBytes > command.roomBytes()) {
      return needsRoom(writtenBytes);
    }
    if (row == null) {
      result.setRevision(context.putNextMeta(timeline, meta, value).revision());
      if (update.getOfMembership()) {
        MembershipRecords.noteFieldsChanged(context.out, timeline);
      }
    } else {
      result.setChangeSequenceId(
          replace(row, value, Withholding.of(update, present.getMessage(), fields)));
      result.setRevision(Integer.toUnsignedLong(entryRevision));
    }
    if (update.hasMode()) {
      result.setTimeMs(row == null ? context.stamp : row.timestampMillis());
    }
    return finish(result, fields, false);
  }

  /** Returns the id of the announcement, 0 if there is none. */
  private long replace(ApplyContext.Row old, byte[] value, Withholding withholding)
      throws IOException {
    return Edits.update(
        context,
        command.timeline(),
        command.sequenceId().orElseThrow(),
        new ApplyContext.Row(old.timestampMillis(), old.kind(), value),
        announcement(),
        withholding);
  }

  /** It fits its room, because all its fields come from the command. */
  private FieldUpdateOutcome put(Message fields) throws IOException {
    long id = command.sequenceId().orElseThrow();
    byte[] value =
        ProtoFormat.encode(
            Entry.newBuilder().setKind(EntryKind.ENTRY_KIND_MESSAGE).setMessage(fields).build());
    PutResult put =
        TimelineStateMachine.put(
            context,
            new Command.Put(
                command.timeline(), id, true, EntryKind.ENTRY_KIND_MESSAGE_VALUE, value));
    if (put instanceof PutResult.Trimmed trimmed) {
      return refused(
          ErrorReason.ERROR_REASON_NOT_RETAINED, "above " + trimmed.trimmedThroughSequenceId());
    }
    ApplyContext.Row written = context.row(command.timeline(), id);
    int revision = written == null ? 0 : Revision.of(written.value());
    return finish(
        sums(fields).setRevision(Integer.toUnsignedLong(revision)).setTimeMs(context.stamp),
        fields,
        true);
  }

  private FieldUpdateOutcome delete() throws IOException {
    RememberedUpdate.Builder result = RememberedUpdate.newBuilder();
    if (meta != null) {
      Edits.deleteMeta(context, command.timeline(), meta, update.getOfMembership());
      return finish(result, NO_FIELDS, false);
    }
    Command.DeleteEntry delete =
        new Command.DeleteEntry(
            command.timeline(), command.sequenceId().orElseThrow(), announcement(), new byte[0]);
    return Edits.delete(context, delete) instanceof EditResult.Done done
        ? finish(result.setChangeSequenceId(done.changeSequenceId()), NO_FIELDS, false)
        : CONFLICT;
  }

  private FieldUpdateOutcome recall(Entry present) throws IOException {
    if (row == null
        || present.getKind() != EntryKind.ENTRY_KIND_MESSAGE
        || Recalls.lostPath(present, update.getRecallExceptList()).isPresent()) {
      return CONFLICT;
    }
    long id = command.sequenceId().orElseThrow();
    Entry recalled = Recalls.apply(present, update.getRecallExceptList());
    boolean changes = recalled.getRevision() != present.getRevision();
    if (changes) {
      context.out.put(
          command.timeline(), id, row.timestampMillis(), row.kind(), ProtoFormat.encode(recalled));
    }
    RememberedUpdate.Builder result = RememberedUpdate.newBuilder().setChanged(changes);
    Command.Announcement announcement =
        changes
            ? context
                .conversations()
                .announcement(announcement(), id, ChangeType.CHANGE_TYPE_RECALLED)
            : announcement();
    if (announcement != null) {
      result.setChangeSequenceId(
          Edits.announceRecall(context, command.timeline(), id, announcement, Effect.of(changes)));
    }
    return finish(result, NO_FIELDS, false);
  }

  private Command.@Nullable Announcement announcement() {
    return update.getAnnouncement().isEmpty()
        ? null
        : new Command.Announcement(
            EntryKind.ENTRY_KIND_CHANGE_VALUE, update.getAnnouncement().toByteArray());
  }

  private RememberedUpdate.Builder sums(Message fields) {
    return RememberedUpdate.newBuilder()
        .putAllSums(FieldOperations.named(fields, update, FieldOperation::hasIncrement));
  }

  private FieldUpdateOutcome finish(RememberedUpdate.Builder result, Message fields, boolean isPut)
      throws IOException {
    if (!update.getRequestId().isEmpty()) {
      result.setFingerprint(fingerprint()).setExpiresAtMs(Edits.forgottenAtMillis(context));
      context.putRememberedUpdate(freeKey(), result.build());
    }
    return FieldUpdateOutcome.newBuilder()
        .setDone(done(result.build(), fields).setIsPut(isPut))
        .build();
  }

  private FieldUpdateOutcome repeated(RememberedUpdate first, Message present) {
    if (first.getFingerprint() == fingerprint() && announcesAs(first)) {
      return FieldUpdateOutcome.newBuilder()
          .setDone(done(first, present).setDuplicate(true))
          .build();
    }
    return refusedId(ErrorReason.ERROR_REASON_MESSAGE_KEY_REUSED, update.getRequestId());
  }

  private static FieldUpdateOutcome refusedId(ErrorReason reason, String requestId) {
    return FieldUpdateOutcome.newBuilder()
        .setRefusal(FieldUpdateOutcome.Refusal.newBuilder().setReason(reason).setValue(requestId))
        .build();
  }

  /** The fingerprint leaves this out, so that it is the same under all cluster versions. */
  private boolean announcesAs(RememberedUpdate first) {
    if (!context.isActive(ClusterVersion.V0_5)) {
      return true;
    }
    // Of an absent entry there was nothing to announce.
    return update.getAnnouncement().isEmpty()
        ? first.getChangeSequenceId() == 0 || context.conversations().announceEdits()
        : first.getChangeSequenceId() != 0 || UpdateModes.allowsAbsent(update.getMode());
  }

  /** Of the entry or meta as a whole. */
  private FieldUpdateOutcome refused(ErrorReason reason, String limit) {
    FieldUpdateOutcome.Refusal.Builder refusal =
        FieldUpdateOutcome.Refusal.newBuilder().setReason(reason).setLimit(limit);
    command.sequenceId().ifPresent(id -> refusal.setValue(Long.toString(id)));
    return FieldUpdateOutcome.newBuilder().setRefusal(refusal).build();
  }

  private FieldUpdateOutcome.Done.Builder done(RememberedUpdate result, Message fields) {
    FieldUpdateOutcome.Done.Builder done =
        FieldUpdateOutcome.Done.newBuilder()
            .setRevision(result.getRevision())
            .setChangeSequenceId(result.getChangeSequenceId())
            .setChanged(result.getChanged())
            .setFieldTimeMs(result.getFieldTimeMs())
            .setTimeMs(result.getTimeMs());
    if (!update.getOmitValues()) {
      Message values =
          Message.newBuilder()
              .putAllFields(
                  FieldOperations.named(fields, update, one -> !one.hasSet() && !one.hasRemove()))
              .putAllFields(result.getSumsMap())
              .build();
      done.setValues(UnsafeByteOperations.unsafeWrap(ProtoFormat.encode(values)));
    }
    return done;
  }

  private static FieldUpdateOutcome needsRoom(int bytes) {
    return FieldUpdateOutcome.newBuilder().setRoomBytes(bytes).build();
  }

  private long fingerprint() {
    FieldUpdate.Builder change =
        FieldUpdate.newBuilder()
            .putAllOperations(update.getOperationsMap())
            .addAllRecallExcept(update.getRecallExceptList());
    if (UpdateModes.replaces(update.getMode()) || UpdateModes.deletes(update.getMode())) {
      change.getModeBuilder().setEffect(update.getMode().getEffect());
    }
    return DedupRecord.fingerprint(0, ProtoFormat.encode(change.build()));
  }

  private @Nullable RememberedUpdate remembered(String request) throws IOException {
    byte[] requestId = request.getBytes(StandardCharsets.UTF_8);
    OptionalLong id = command.sequenceId();
    return id.isPresent()
        ? RememberedEdit.first(context, command.timeline(), id.getAsLong(), requestId, kind(update))
        : context.rememberedUpdate(metaKey(command.timeline(), requestId));
  }

  private byte[] freeKey() throws IOException {
    byte[] requestId = update.getRequestIdBytes().toByteArray();
    OptionalLong id = command.sequenceId();
    return id.isPresent()
        ? RememberedEdit.freeKey(context, command.timeline(), id.getAsLong(), requestId)
        : metaKey(command.timeline(), requestId);
  }

  private static RememberedEdit.Kind kind(FieldUpdateOrBuilder update) {
    return update.getRecallExceptCount() > 0
        ? RememberedEdit.Kind.REPLACEMENT
        : RememberedEdit.Kind.OPERATIONS;
  }

  private static byte[] metaKey(byte[] timeline, byte[] requestId) {
    return DedupRecord.editKey(timeline, DedupRecord.EDIT_META_FIELDS, 0, requestId);
  }
}
