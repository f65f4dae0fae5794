package io.tideline.server.service.write;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;

import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.tideline.lsm.ReadView;
import io.tideline.proto.internal.v1.FieldUpdate;
import io.tideline.proto.internal.v1.FieldUpdateOutcome;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.Need;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.UpdateMode;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.Command;
import io.tideline.server.command.FieldUpdates;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.fields.FieldOperations;
import io.tideline.server.fields.UpdateModes;
import io.tideline.server.json.JsonValues;
import io.tideline.server.pacing.ApplyWork;
import io.tideline.server.replica.Partition;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.SessionToken;
import io.tideline.server.service.call.Write;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.routing.PartitionReads;
import io.tideline.server.service.validate.MessageValidator;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/**
 * Sends the operations of Update and UpdateMeta through the log.
 *
 * <p>An update without a condition reads nothing, and shares its log entry with concurrent ones. A
 * condition may be long work, so it is checked here, and the command names the state that met it.
 *
 * <p>Threading: safe for many threads.
 */
public final class OperationWrites {

  /** Most messages fit, and so do a hundred commands into one log entry. */
  public static final int FIRST_ROOM_BYTES = 8 << 10;

  /** No meta has this version, and an entry has it as its fingerprint once in 2^64. */
  private static final long NO_STATE = -1;

  /** Enough to double the first room to the largest message, with rounds left for conflicts. */
  private static final int ROUNDS_MAX = 24;

  /** By then the writes that came in between are through. */
  private static final long CONTENTION_RETRY_AFTER_MILLIS = 100;

  /** Reads the entry or meta, and throws unless the request may update it. */
  public interface Inspection {
    /** Returns the entry's fingerprint, or the meta's version. */
    long stateIn(ReadView view) throws Exception;
  }

  /**
   * What is updated.
   *
   * @param sequenceId of the entry; empty for the timeline's meta
   * @param isConditional whether the request has a condition or an expected revision
   */
  public record Subject(
      String store,
      TimelineId timeline,
      byte[] key,
      OptionalLong sequenceId,
      Partition partition,
      boolean isConditional,
      Inspection inspection) {}

  /** What an update gave, and the session token that tells of it. */
  public record Updated(FieldUpdateOutcome.Done done, ByteString sessionToken) {

    /**
     * A reply of {@code head} and the values, which are not decoded. Its memory was reserved before
     * the write: a refusal now would invite the caller to repeat what is done.
     */
    public Reply reply(Message head, int valuesField) {
      if (done.getValues().isEmpty()) {
        return Reply.of(head);
      }
      UnknownFieldSet.Field values =
          UnknownFieldSet.Field.newBuilder().addLengthDelimited(done.getValues()).build();
      return Reply.of(
          head.toBuilder()
              .setUnknownFields(UnknownFieldSet.newBuilder().addField(valuesField, values).build())
              .build());
    }
  }

  private final MessageValidator messages;
  private final UpdateLocks locks = new UpdateLocks();

  public OperationWrites(MessageValidator messages) {
    this.messages = messages;
  }

  /** Of all writes to a timeline's entries and meta. No guarantee depends on them, only speed. */
  public UpdateLocks locks() {
    return locks;
  }

  /** Only the node that the client called can tell, so ask before the call is passed on. */
  public static boolean maySeeValues(String store, CallContext context) {
    return context.permit().allows(Need.NEED_READ, store);
  }

  /** The rights that a mode needs beside the method's own; likewise asked before that. */
  public static void requireRights(
      String store,
      UpdateMode mode,
      Map<String, FieldOperation> operations,
      boolean omitsValues,
      CallContext context) {
    if (UpdateModes.deletes(mode)) {
      context.permit().requireAlso(Need.NEED_EDIT, store);
    }
    if (!omitsValues
        && operations.values().stream().anyMatch(one -> !one.hasSet() && !one.hasRemove())) {
      context.permit().requireAlso(Need.NEED_READ, store);
    }
  }

  /**
   * @param update with what the request gives
   */
  public Write<Updated> plan(Subject subject, FieldUpdate.Builder update, CallContext context)
      throws Exception {
    update
        .putAllOperations(stored(update.getOperationsMap()))
        .setBytesMax(messages.of(subject.store()).bytesMax())
        .setFollowsPaths(true)
        .setStampsFields(update.hasMode() && subject.sequenceId().isPresent());
    long partitionId = subject.partition().partitionId();
    UpdateLocks.Plan<Updated> plan = unlock -> new Rounds(subject, update, unlock, context).first();
    // A conditional update keeps its lock in any case, or concurrent ones would fail each other.
    return subject.isConditional()
        ? locks.exclusive(partitionId, subject.key(), context, () -> plan.plan(() -> {}))
        : locks.shared(partitionId, subject.key(), context, plan);
  }

  /** What set_fields and remove_fields make of a message, whose limits the caller checks. */
  public io.tideline.proto.v1.Message merge(
      String store,
      io.tideline.proto.v1.Message present,
      Map<String, Value> setFields,
      List<String> removeFields) {
    FieldUpdate.Builder update =
        FieldUpdate.newBuilder().setBytesMax(messages.of(store).bytesMax());
    setFields.forEach(
        (name, value) ->
            update.putOperations(name, FieldOperation.newBuilder().setSet(value).build()));
    removeFields.forEach(
        name -> update.putOperations(name, FieldOperation.newBuilder().setRemove(true).build()));
    try {
      return FieldOperations.merge(present, update.setFollowsPaths(true).build());
    } catch (FieldOperations.Refused refused) {
      throw OperationRefusals.ofFields(refused.refusal(), removeFields).toException();
    }
  }

  /** With JSON in the form that is stored. */
  public static Map<String, FieldOperation> stored(Map<String, FieldOperation> operations) {
    return Map.copyOf(Maps.transformValues(operations, one -> stored(one)));
  }

  private static FieldOperation stored(FieldOperation operation) {
    if (operation.hasSet()) {
      return operation.toBuilder().setSet(JsonValues.stored(operation.getSet())).build();
    }
    return operation.hasSetIfAbsent()
        ? operation.toBuilder()
            .setSetIfAbsent(JsonValues.stored(operation.getSetIfAbsent()))
            .build()
        : operation;
  }

  /** Sends one update until it has neither met a conflict nor lacked room. */
  private static final class Rounds {
    private final Subject subject;
    private final FieldUpdate.Builder update;
    private final Runnable unlock;
    private final CallContext context;
    private int roomBytes;
    private int count;

    Rounds(Subject subject, FieldUpdate.Builder update, Runnable unlock, CallContext context) {
      this.unlock = unlock;
      this.subject = subject;
      this.update = update;
      this.context = context;
    }

    Write<Updated> first() throws Exception {
      int updateBytes = update.build().getSerializedSize();
      roomBytes = FIRST_ROOM_BYTES + updateBytes;
      // The command, and the values of its result with a copy.
      context.reserve(updateBytes + 2L * roomBytes);
      return next(subject.isConditional());
    }

    private Write<Updated> next(boolean inspects) throws Exception {
      if (count++ == ROUNDS_MAX) {
        throw contended(subject);
      }
      if (inspects) {
        inspect(subject, update, context);
      }
      Command.UpdateFields command =
          new Command.UpdateFields(
              subject.key(), subject.sequenceId(), roomBytes, ProtoFormat.encode(update.build()));
      UpdateLocks.beforeProposing(ApplyWork.of(command), unlock);
      return Write.of(
              context,
              () -> subject.partition().write(command),
              result -> result.outcome().hasDone())
          .map(applied -> after(applied.result().outcome(), applied.position()));
    }

    private Updated after(FieldUpdateOutcome outcome, long position) throws Exception {
      if (outcome.hasDone()) {
        return new Updated(
            outcome.getDone(), SessionToken.of(subject.partition().partitionId(), position));
      }
      if (outcome.hasRefusal()) {
        throw about(subject, OperationRefusals.of(outcome.getRefusal(), update.getOperationsMap()));
      }
      if (outcome.hasRoomBytes()) {
        // Twice as much, because concurrent updates may make the value grow.
        int needed = outcome.getRoomBytes();
        int larger =
            Math.min(2 * needed, Math.max(needed, update.getBytesMax()) + FIRST_ROOM_BYTES);
        context.reserve(2L * (larger - roomBytes));
        roomBytes = larger;
      }
      return next(outcome.hasConflict()).run();
    }
  }

  private static FailureException contended(Subject subject) {
    return about(
        subject,
        Failure.of(
                ERROR_REASON_PARTITION_UNAVAILABLE,
                "other writes came between the condition and the update "
                    + ROUNDS_MAX
                    + " times; nothing was written, retry")
            .withRetryAfterMillis(CONTENTION_RETRY_AFTER_MILLIS));
  }

  /** Throws why the subject cannot be updated, or has the update name the state that it needs. */
  private static void inspect(Subject subject, FieldUpdate.Builder update, CallContext context)
      throws Exception {
    try (ReadView view = PartitionReads.view(subject.partition(), context)) {
      // A repetition need not meet the condition. It must not write if it is forgotten meanwhile.
      boolean isRepeated =
          FieldUpdates.isRemembered(view, subject.key(), subject.sequenceId(), update);
      long state = isRepeated ? NO_STATE : subject.inspection().stateIn(view);
      if (subject.isConditional()) {
        update.setExpectedState(state);
      }
    }
  }

  private static FailureException about(Subject subject, Failure failure) {
    return failure.withStore(subject.store()).withTimeline(subject.timeline()).toException();
  }
}
