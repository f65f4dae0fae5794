package io.tideline.server.command;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.lsm.ReadView;
import io.tideline.proto.internal.v1.FieldUpdate;
import io.tideline.proto.internal.v1.FieldUpdateOutcome;
import io.tideline.proto.internal.v1.RememberedUpdate;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Value;
import io.tideline.server.fields.FieldOperations;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Applies one {@link Command.UpdateFields}. */
public final class FieldUpdates {

  private static final FieldUpdateOutcome CONFLICT =
      FieldUpdateOutcome.newBuilder().setConflict(true).build();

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

  /** Whether an update with this request id was applied within the dedup window. */
  public static boolean isRemembered(
      ReadView view, byte[] timeline, OptionalLong sequenceId, String requestId)
      throws IOException {
    return !requestId.isEmpty()
        && view.record(RecordTables.DEDUP, key(timeline, sequenceId, requestId)).isPresent();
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
        update.getRequestId().isEmpty() ? null : context.rememberedUpdate(key());
    if (first != null) {
      return repeated(first, present == null ? Message.getDefaultInstance() : present.getMessage());
    }
    if (present == null || !isAsExpected()) {
      return CONFLICT;
    }
    try {
      return write(
          present,
          FieldOperations.apply(
              present.getMessage(), update.getOperationsMap(), update.getBytesMax()));
    } catch (FieldOperations.Refused refused) {
      return FieldUpdateOutcome.newBuilder().setRefusal(refused.refusal()).build();
    }
  }

  /** What is updated, meta as the message of an entry; null if there is nothing to update. */
  private @Nullable Entry present() {
    try {
      if (row != null) {
        Entry entry = Entry.parseFrom(row.value());
        boolean hasFields = entry.getKind() == EntryKind.ENTRY_KIND_MESSAGE && !entry.getRecalled();
        return hasFields ? entry : null;
      }
      if (meta != null) {
        return Entry.newBuilder().setMessage(Message.parseFrom(meta.value())).build();
      }
    } catch (InvalidProtocolBufferException _) {
      // It must not stop every replica. The caller reads it after the conflict, and reports it.
      return null;
    }
    return update.getCreateIfAbsent() ? Entry.getDefaultInstance() : null;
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
    int entryRevision = present.getRevision() + 1;
    byte[] value =
        ProtoFormat.encode(
            row == null
                ? fields
                : present.toBuilder().setMessage(fields).setRevision(entryRevision).build());
    RememberedUpdate.Builder result =
        RememberedUpdate.newBuilder().putAllSums(named(fields, FieldOperation::hasIncrement));
    int writtenBytes = value.length + result.build().getSerializedSize();
    if (writtenBytes > command.roomBytes()) {
      return needsRoom(writtenBytes);
    }
    if (row == null) {
      result.setRevision(context.putNextMeta(timeline, meta, value).revision());
    } else {
      // The time stays that of the append: an edit does not put off expiry.
      long id = command.sequenceId().orElseThrow();
      context.out.put(timeline, id, row.timestampMillis(), row.kind(), value);
      result.setRevision(Integer.toUnsignedLong(entryRevision));
    }
    if (!update.getAnnouncement().isEmpty()) {
      result.setChangeSequenceId(
          context.append(
              context.timeline(timeline),
              EntryKind.ENTRY_KIND_CHANGE_VALUE,
              update.getAnnouncement().toByteArray()));
    }
    if (!update.getRequestId().isEmpty()) {
      result.setFingerprint(fingerprint()).setExpiresAtMs(Edits.forgottenAtMillis(context));
      context.putRememberedUpdate(key(), result.build());
    }
    return done(result.build(), fields, false);
  }

  private FieldUpdateOutcome repeated(RememberedUpdate first, Message present) {
    if (first.getFingerprint() == fingerprint()) {
      return done(first, present, true);
    }
    return FieldUpdateOutcome.newBuilder()
        .setRefusal(
            FieldUpdateOutcome.Refusal.newBuilder()
                .setReason(ErrorReason.ERROR_REASON_MESSAGE_KEY_REUSED)
                .setValue(update.getRequestId()))
        .build();
  }

  private FieldUpdateOutcome done(RememberedUpdate result, Message fields, boolean duplicate) {
    FieldUpdateOutcome.Done.Builder done =
        FieldUpdateOutcome.Done.newBuilder()
            .setRevision(result.getRevision())
            .setChangeSequenceId(result.getChangeSequenceId())
            .setDuplicate(duplicate);
    if (!update.getOmitValues()) {
      Message values =
          Message.newBuilder()
              .putAllFields(named(fields, one -> !one.hasSet() && !one.hasRemove()))
              .putAllFields(result.getSumsMap())
              .build();
      done.setValues(UnsafeByteOperations.unsafeWrap(ProtoFormat.encode(values)));
    }
    return FieldUpdateOutcome.newBuilder().setDone(done).build();
  }

  /** Those of the fields that have an operation of some kind. */
  private Map<String, Value> named(Message fields, Predicate<FieldOperation> kind) {
    Map<String, Value> named = new HashMap<>();
    update
        .getOperationsMap()
        .forEach(
            (name, operation) -> {
              if (kind.test(operation) && fields.containsFields(name)) {
                named.put(name, fields.getFieldsOrThrow(name));
              }
            });
    return named;
  }

  private static FieldUpdateOutcome needsRoom(int bytes) {
    return FieldUpdateOutcome.newBuilder().setRoomBytes(bytes).build();
  }

  private long fingerprint() {
    FieldUpdate operations =
        FieldUpdate.newBuilder().putAllOperations(update.getOperationsMap()).build();
    return DedupRecord.fingerprint(0, ProtoFormat.encode(operations));
  }

  private byte[] key() {
    return key(command.timeline(), command.sequenceId(), update.getRequestId());
  }

  private static byte[] key(byte[] timeline, OptionalLong sequenceId, String requestId) {
    return DedupRecord.editKey(
        timeline,
        sequenceId.isPresent() ? DedupRecord.EDIT_ENTRY_FIELDS : DedupRecord.EDIT_META_FIELDS,
        sequenceId.orElse(0),
        requestId.getBytes(StandardCharsets.UTF_8));
  }
}
