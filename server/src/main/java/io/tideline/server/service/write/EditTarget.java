package io.tideline.server.service.write;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FIELD_TYPE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_SEQUENCE_MODE;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.StepOutcome.Fault;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.UpdateMode;
import io.tideline.proto.v1.UpdateRequest;
import io.tideline.proto.v1.Value;
import io.tideline.server.fields.FilterEvaluator;
import io.tideline.server.fields.Recalls;
import io.tideline.server.fields.UpdateModes;
import io.tideline.server.replica.Partition;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.call.SessionToken;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.RequestIds;
import io.tideline.server.service.routing.Reads;
import java.util.List;
import java.util.OptionalLong;

/** The entry that an edit is about: where it is, and what it must be like. */
record EditTarget(
    StoreDescriptor store, TimelineId timeline, byte[] key, Partition partition, long id) {

  Failure about(Failure failure) {
    return failure.withStore(store.name()).withTimeline(timeline);
  }

  Failure reused(String requestId) {
    return about(RequestIds.reused(requestId, "another edit of entry " + id));
  }

  /** The entry as the subject of a change that is applied in the log. */
  OperationWrites.Subject subject(boolean isConditional, OperationWrites.Inspection inspection) {
    return new OperationWrites.Subject(
        store.name(), timeline, key, OptionalLong.of(id), partition, isConditional, inspection);
  }

  ByteString token(long position) {
    return SessionToken.of(partition.partitionId(), position);
  }

  /** Throws if the mode may create the entry, but the store gives the ids. */
  void requireAllows(UpdateMode mode) {
    if (UpdateModes.creates(mode)
        && store.options().getSequenceMode() != SequenceMode.SEQUENCE_MODE_MANUAL) {
      throw about(
              Failure.of(
                      ERROR_REASON_SEQUENCE_MODE,
                      "mode.existence is %s, which may create entry %d, but store %s gives the ids; use Append, or a MANUAL store"
                          .formatted(mode.getExistence(), id, store.name()))
                  .withField("mode.existence")
                  .withValue(mode.getExistence().name())
                  .withLimit("MANUAL stores"))
          .toException();
    }
  }

  /** Throws if an edit gives a conversation's message to a sender who is banned from it. */
  void requireNoBannedSender(Entry before, Entry after, Reads reads) throws Exception {
    String field = store.options().getDelivery().getSenderField();
    Value sender = after.getMessage().getFieldsMap().get(field);
    if (!store.options().hasDelivery()
        || sender == null
        || sender.equals(before.getMessage().getFieldsMap().get(field))) {
      return;
    }
    try (ReadView view = reads.view(partition)) {
      if (TimelineWrites.namesBannedUser(view, key, sender)) {
        throw about(RuleRefusals.of(Fault.BANNED, "")).toException();
      }
    }
  }

  /** Throws unless the entry has fields, and meets the conditions of the request. */
  void requireUpdatable(UpdateRequest request, Entry present, CallContext context)
      throws InterruptedException {
    requireMessage(present, "updated");
    if (present.getRecalled() && !changesKeptFields(request, present)) {
      throw about(
              Failure.of(
                      ERROR_REASON_CONDITION_FAILED,
                      "entry "
                          + id
                          + " was recalled; "
                          + (present.hasMessage()
                              ? "update only the fields that it has kept, without a mode"
                              : "it has no content to update"))
                  .withField("sequence_id")
                  .withValue("recalled")
                  .withLimit("an entry that is not recalled"))
          .toException();
    }
    long revision = Integer.toUnsignedLong(present.getRevision());
    long expected = Integer.toUnsignedLong(request.getExpectedRevision());
    if (request.hasExpectedRevision() && expected != revision) {
      throw about(
              Failure.of(
                      ERROR_REASON_CONDITION_FAILED,
                      "entry "
                          + id
                          + " is at revision "
                          + revision
                          + ", not the expected "
                          + expected
                          + "; read it and decide again")
                  .withField("expected_revision")
                  .withValue(Long.toString(revision))
                  .withLimit(Long.toString(expected)))
          .toException();
    }
    if (request.hasCondition() && !meets(request.getCondition(), present.getMessage(), context)) {
      throw about(
              Failure.of(
                      ERROR_REASON_CONDITION_FAILED,
                      "entry "
                          + id
                          + ", revision "
                          + revision
                          + ", does not match the condition; read it and decide again")
                  .withField("condition")
                  .withValue("revision " + revision))
          .toException();
    }
  }

  private static boolean changesKeptFields(UpdateRequest request, Entry present) {
    return !request.hasMode()
        && Recalls.keeps(present, request.getOperationsMap().keySet())
        && Recalls.keeps(present, request.getSetFieldsMap().keySet())
        && Recalls.keeps(present, request.getRemoveFieldsList());
  }

  /** Throws unless a recall can keep all that it names. */
  void requireKeepable(Entry present, List<String> names) {
    requireMessage(present, "recalled");
    String path = Recalls.lostPath(present, names).orElse(null);
    if (path != null) {
      throw about(
              Failure.of(
                      ERROR_REASON_FIELD_TYPE,
                      "keep_fields has "
                          + path
                          + ", a path into a JSON value; name the whole field")
                  .withField("keep_fields")
                  .withValue(path)
                  .withLimit("top-level fields"))
          .toException();
    }
  }

  void requireMessage(Entry present, String edited) {
    if (present.getKind() != EntryKind.ENTRY_KIND_MESSAGE) {
      throw about(
              Failure.of(
                      ERROR_REASON_CONDITION_FAILED,
                      "entry "
                          + id
                          + " records a change to entry "
                          + present.getTargetSequenceId()
                          + " and cannot be "
                          + edited
                          + "; use that entry")
                  .withField("sequence_id")
                  .withValue("CHANGE")
                  .withLimit("MESSAGE"))
          .toException();
    }
  }

  private static boolean meets(Filter condition, Message present, CallContext context)
      throws InterruptedException {
    try (Pace pace = new Pace(context)) {
      return FilterEvaluator.matches(condition, present, pace);
    }
  }
}
