package io.tideline.server.service.write;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_SEQUENCE_MODE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TIMELINE_NOT_FOUND;

import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.FieldUpdate;
import io.tideline.proto.v1.ChangeType;
import io.tideline.proto.v1.DeleteRequest;
import io.tideline.proto.v1.DeleteResponse;
import io.tideline.proto.v1.DeleteTimelineRequest;
import io.tideline.proto.v1.DeleteTimelineResponse;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.proto.v1.RecallRequest;
import io.tideline.proto.v1.RecallResponse;
import io.tideline.proto.v1.RouteHint;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.proto.v1.UpdateRequest;
import io.tideline.proto.v1.UpdateResponse;
import io.tideline.server.command.Command;
import io.tideline.server.command.RememberedEdit;
import io.tideline.server.command.result.DeleteTimelineResult;
import io.tideline.server.command.result.EditResult;
import io.tideline.server.command.result.Effect;
import io.tideline.server.command.result.Restoring;
import io.tideline.server.fields.FieldTimes;
import io.tideline.server.fields.Recalls;
import io.tideline.server.fields.UpdateModes;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.WriteOutcome;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.SessionToken;
import io.tideline.server.service.call.Write;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.RestoreRefusal;
import io.tideline.server.service.read.RowDecoder;
import io.tideline.server.service.read.StoredEntry;
import io.tideline.server.service.read.TimelineFacts;
import io.tideline.server.service.read.TimelineReads;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.PartitionReads;
import io.tideline.server.service.routing.Reads;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.MessageValidator;
import io.tideline.server.service.validate.TimelineValidator;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.OptionalLong;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The writes of TimelineService that change what a timeline has.
 *
 * <p>Update and Recall read the entry, decide what it becomes, and put that on condition that the
 * entry still is what was read; if it is not they start over. A Recall then drops that condition,
 * because operations through other nodes could come between every time. An Update with operations,
 * or a Recall that keeps fields, goes to {@link OperationWrites} instead.
 */
public final class TimelineEdits {

  private static final FieldPath TIMELINE = FieldPath.of("timeline");
  private static final FieldPath SEQUENCE_ID = FieldPath.of("sequence_id");

  /**
   * How often an edit starts over because another came in between; those of one node wait for each
   * other. Each round is a read and a write, so more under such contention only add to it.
   */
  private static final int ROUNDS_MAX = 16;

  /** By then the writes that came in between are through. */
  private static final long CONTENTION_RETRY_AFTER_MILLIS = 100;

  private final Stores stores;
  private final Forwarding forwarding;
  private final TimelineValidator validator;
  private final MessageValidator messages;
  private final OperationWrites operations;

  public TimelineEdits(
      Stores stores,
      Forwarding forwarding,
      TimelineValidator validator,
      MessageValidator messages,
      OperationWrites operations) {
    this.stores = stores;
    this.forwarding = forwarding;
    this.validator = validator;
    this.messages = messages;
    this.operations = operations;
  }

  /** What the requests about one entry have in common. */
  private record EntryCall(
      String store,
      boolean hasTimeline,
      TimelineId timeline,
      long sequenceId,
      boolean announce,
      RouteHint route) {

    static EntryCall of(UpdateRequest request) {
      return new EntryCall(
          request.getStore(),
          request.hasTimeline(),
          request.getTimeline(),
          request.getSequenceId(),
          request.getAnnounce(),
          request.getRoute());
    }

    static EntryCall of(RecallRequest request) {
      return new EntryCall(
          request.getStore(),
          request.hasTimeline(),
          request.getTimeline(),
          request.getSequenceId(),
          request.getAnnounce(),
          request.getRoute());
    }

    static EntryCall of(DeleteRequest request) {
      return new EntryCall(
          request.getStore(),
          request.hasTimeline(),
          request.getTimeline(),
          request.getSequenceId(),
          request.getAnnounce(),
          request.getRoute());
    }
  }

  /** Answers a call where the entry's partition is led. */
  private interface Here {
    Write<Reply> plan(EditTarget target) throws Exception;
  }

  /** An entry as it was read. */
  private record Present(Entry entry, int kind, byte[] value) {}

  /** What an entry becomes. */
  private interface Change {
    Entry of(Present present) throws InterruptedException;
  }

  /** What an edit led to, and the session token that tells of it. */
  private record Edited(
      int revision, long changeSequenceId, Effect effect, ByteString sessionToken) {}

  public Reply update(UpdateRequest request, CallContext context) throws Exception {
    return planUpdate(request, context).run();
  }

  public Write<Reply> planUpdate(UpdateRequest request, CallContext context) throws Exception {
    validator.validate(request);
    if (request.getOperationsCount() > 0 || request.hasMode()) {
      if (request.hasMode()) {
        OperationWrites.requireRights(
            request.getStore(),
            request.getMode(),
            request.getOperationsMap(),
            request.getOmitValues(),
            context);
      }
      UpdateRequest allowed =
          OperationWrites.maySeeValues(request.getStore(), context)
              ? request
              : request.toBuilder().setOmitValues(true).build();
      return whereItIsLed(
          EntryCall.of(allowed),
          TimelineServiceGrpc.getUpdateMethod(),
          allowed,
          context,
          target -> operate(allowed, target, context));
    }
    return whereItIsLed(
        EntryCall.of(request),
        TimelineServiceGrpc.getUpdateMethod(),
        request,
        context,
        target -> update(request, target, context));
  }

  private Write<Reply> update(UpdateRequest request, EditTarget target, CallContext context)
      throws Exception {
    Change change = present -> updated(request, target, present.entry(), context);
    return edit(target, change, EditRequest.of(request), context)
        .map(
            edited ->
                Reply.of(
                    UpdateResponse.newBuilder()
                        .setRevision(edited.revision())
                        .setChangeSequenceId(edited.changeSequenceId())
                        .setSessionToken(edited.sessionToken())
                        .build()));
  }

  private Write<Reply> operate(UpdateRequest request, EditTarget target, CallContext context)
      throws Exception {
    FieldUpdate.Builder update =
        FieldUpdate.newBuilder()
            .putAllOperations(request.getOperationsMap())
            .setRequestId(request.getRequestId())
            .setOmitValues(request.getOmitValues());
    if (request.hasMode()) {
      target.requireAllows(request.getMode());
      update.setMode(request.getMode()).addAllLaterRequestIds(request.getLaterRequestIdsList());
    }
    if (request.getAnnounce()) {
      ChangeType type =
          UpdateModes.deletes(request.getMode())
              ? ChangeType.CHANGE_TYPE_DELETED
              : ChangeType.CHANGE_TYPE_UPDATED;
      update.setAnnouncement(ByteString.copyFrom(StoredEntry.ofChange(target.id(), type)));
    }
    OperationWrites.Subject subject =
        target.subject(
            request.hasCondition() || request.hasExpectedRevision(),
            view -> {
              Present present = present(view, target, context);
              target.requireUpdatable(request, present.entry(), context);
              return Command.ReplaceEntry.fingerprint(present.kind(), present.value());
            });
    return operations
        .plan(subject, update, context)
        .map(
            updated ->
                updated.reply(
                    UpdateResponse.newBuilder()
                        .setRevision((int) updated.done().getRevision())
                        .setChangeSequenceId(updated.done().getChangeSequenceId())
                        .setDuplicate(updated.done().getDuplicate())
                        .setAppendTimeMs(updated.done().getTimeMs())
                        .setFieldTimeMs(updated.done().getFieldTimeMs())
                        .setSessionToken(updated.sessionToken())
                        .build(),
                    UpdateResponse.VALUES_FIELD_NUMBER));
  }

  private Entry updated(
      UpdateRequest request, EditTarget target, Entry present, CallContext context)
      throws InterruptedException {
    target.requireUpdatable(request, present, context);
    Message message =
        messages
            .of(request.getStore())
            .requireWhole(
                operations.merge(
                    request.getStore(),
                    present.getMessage(),
                    request.getSetFieldsMap(),
                    request.getRemoveFieldsList()),
                "Recall or Delete");
    return FieldTimes.withFields(present, message).setRevision(present.getRevision() + 1).build();
  }

  public Reply recall(RecallRequest request, CallContext context) throws Exception {
    return planRecall(request, context).run();
  }

  public Write<Reply> planRecall(RecallRequest request, CallContext context) throws Exception {
    validator.validate(request);
    boolean keeps = request.getKeepFieldsCount() > 0;
    return whereItIsLed(
        EntryCall.of(request),
        TimelineServiceGrpc.getRecallMethod(),
        request,
        context,
        target ->
            keeps ? recallKeeping(request, target, context) : recall(request, target, context));
  }

  private Write<Reply> recall(RecallRequest request, EditTarget target, CallContext context)
      throws Exception {
    Change change = present -> recalled(target, present.entry());
    return edit(target, change, EditRequest.of(request), context).map(TimelineEdits::recallReply);
  }

  private static Reply recallReply(Edited edited) {
    RecallResponse.Builder reply =
        RecallResponse.newBuilder().setChangeSequenceId(edited.changeSequenceId());
    edited.effect().ifKnown(reply::setChanged);
    return Reply.of(reply.setSessionToken(edited.sessionToken()).build());
  }

  private Write<Reply> recallKeeping(RecallRequest request, EditTarget target, CallContext context)
      throws Exception {
    FieldUpdate.Builder update =
        FieldUpdate.newBuilder()
            .addAllRecallExcept(new TreeSet<>(request.getKeepFieldsList()))
            .setRequestId(request.getRequestId());
    if (request.getAnnounce()) {
      update.setAnnouncement(
          ByteString.copyFrom(StoredEntry.ofChange(target.id(), ChangeType.CHANGE_TYPE_RECALLED)));
    }
    OperationWrites.Subject subject =
        target.subject(
            false,
            view -> {
              Present present = present(view, target, context);
              target.requireKeepable(present.entry(), request.getKeepFieldsList());
              return Command.ReplaceEntry.fingerprint(present.kind(), present.value());
            });
    return operations
        .plan(subject, update, context)
        .map(
            updated ->
                Reply.of(
                    RecallResponse.newBuilder()
                        .setChangeSequenceId(updated.done().getChangeSequenceId())
                        .setChanged(updated.done().getChanged())
                        .setSessionToken(updated.sessionToken())
                        .build()));
  }

  private static Entry recalled(EditTarget target, Entry present) {
    target.requireMessage(present, "recalled");
    return Recalls.apply(present, List.of());
  }

  public Write<Reply> planDelete(DeleteRequest request, CallContext context) throws Exception {
    validator.validate(request);
    return whereItIsLed(
        EntryCall.of(request),
        TimelineServiceGrpc.getDeleteMethod(),
        request,
        context,
        target -> delete(request, target, 0, context));
  }

  private Write<Reply> delete(
      DeleteRequest request, EditTarget target, int round, CallContext context) {
    requireRoundLeft(round, target);
    Command.DeleteEntry command =
        new Command.DeleteEntry(
            target.key(),
            target.id(),
            announcement(request.getAnnounce(), target, ChangeType.CHANGE_TYPE_DELETED),
            request.getRequestId().getBytes(StandardCharsets.UTF_8));
    return Write.of(
            context, () -> target.partition().write(command), EditResult.Done.class::isInstance)
        .map(
            applied ->
                switch (applied.result()) {
                  case EditResult.Done done -> deleteReply(done, target.token(applied.position()));
                  case Restoring _ -> throw RestoreRefusal.failure().toException();
                  case EditResult.NoIdForAnnouncement _ ->
                      throw cannotAnnounce(target).toException();
                  case EditResult.Missing _ -> {
                    requireDeletable(target, context); // Throws unless there is one by now.
                    yield delete(request, target, round + 1, context).run();
                  }
                  case EditResult.Conflict _ ->
                      throw target.reused(request.getRequestId()).toException();
                });
  }

  private static Reply deleteReply(EditResult.Done done, ByteString token) {
    DeleteResponse.Builder reply =
        DeleteResponse.newBuilder().setChangeSequenceId(done.changeSequenceId());
    done.effect().ifKnown(reply::setChanged);
    return Reply.of(reply.setSessionToken(token).build());
  }

  public Reply deleteTimeline(DeleteTimelineRequest request, CallContext context) throws Exception {
    validator.validate(request);
    StoreDescriptor store = stores.requireWritable(request.getStore(), context);
    byte[] key =
        Identifiers.encode(TIMELINE, request.hasTimeline(), request.getTimeline(), store.schema());
    Partition partition = context.writesTo(stores.route(store, key, request.getRoute()));
    WriteOutcome.Applied<DeleteTimelineResult> applied =
        context.awaitApplied(
            partition.write(new Command.DeleteTimeline(key, stores.guardsDeletes(store))));
    return switch (applied.result()) {
      case Restoring _ -> throw RestoreRefusal.failure().toException();
      case DeleteTimelineResult.Done done -> {
        DeleteTimelineResponse.Builder reply =
            DeleteTimelineResponse.newBuilder()
                .setLastSequenceId(done.lastSequenceId())
                .setSessionToken(SessionToken.of(partition.partitionId(), applied.position()));
        done.effect().ifKnown(reply::setChanged);
        yield Reply.of(reply.build());
      }
      case DeleteTimelineResult.TimelineNotFound missing ->
          throw Failure.of(
                  ERROR_REASON_TIMELINE_NOT_FOUND,
                  "the timeline never had an entry and has no meta; there is nothing to delete")
              .withStore(store.name())
              .withTimeline(request.getTimeline())
              .toException();
    };
  }

  /**
   * Answers a call about an entry, or passes it on: what an edit makes of an entry depends on what
   * it is, so it is decided where that can be read.
   */
  private <Q extends com.google.protobuf.Message> Write<Reply> whereItIsLed(
      EntryCall call, MethodDescriptor<Q, ?> method, Q request, CallContext context, Here here)
      throws Exception {
    EditTarget target = target(call, context);
    PartitionDescriptor placed = target.store().partitionOf(target.key());
    return forwarding.isElsewhere(placed, context)
        ? Write.done(forwarding.write(placed, method, request, context))
        : here.plan(target);
  }

  private EditTarget target(EntryCall call, CallContext context) {
    StoreDescriptor store = stores.requireWritable(call.store(), context);
    byte[] key = Identifiers.encode(TIMELINE, call.hasTimeline(), call.timeline(), store.schema());
    TimelineValidator.validateEntryId(
        SEQUENCE_ID, call.sequenceId(), store.options().getSequenceMode());
    EditTarget target =
        new EditTarget(
            store,
            call.timeline(),
            key,
            context.writesTo(stores.route(store, key, call.route())),
            call.sequenceId());
    if (call.announce() && store.options().getSequenceMode() == SequenceMode.SEQUENCE_MODE_MANUAL) {
      throw cannotAnnounce(target).toException();
    }
    return target;
  }

  private Write<Edited> edit(
      EditTarget target, Change change, EditRequest request, CallContext context) throws Exception {
    return operations
        .locks()
        .exclusive(
            target.partition().partitionId(),
            target.key(),
            context,
            () -> edit(target, change, request, 0, context));
  }

  private Write<Edited> edit(
      EditTarget target, Change change, EditRequest request, int round, CallContext context)
      throws Exception {
    requireRoundLeft(round, target);
    byte[] requestId = request.id().getBytes(StandardCharsets.UTF_8);

    Present present;
    Reads reads = new Reads(ReadOptions.getDefaultInstance(), context);
    try (ReadView view = reads.view(target.partition())) {
      RememberedEdit first =
          RememberedEdit.find(view, target.key(), target.id(), requestId).orElse(null);
      if (first != null) {
        if (!request.repeats(first)) {
          throw target.reused(request.id()).toException();
        }
        return Write.done(
            new Edited(first.revision(), first.changeSequenceId(), first.effect(), reads.token()));
      }
      present = present(view, target, context);
    }
    Entry entry = change.of(present);
    target.requireNoBannedSender(present.entry(), entry, reads);
    long expected = Command.ReplaceEntry.fingerprint(present.kind(), present.value());
    boolean isRecall = request.type() == ChangeType.CHANGE_TYPE_RECALLED;
    // Else its bytes stay: encoded again, they could differ and count as a change.
    boolean changes = entry.getRevision() != present.entry().getRevision();
    if (isRecall && round > 0 && changes) {
      expected = Command.ReplaceEntry.NOT_RECALLED;
      entry = entry.toBuilder().clearRevision().build();
    }
    int revision = entry.getRevision();
    Command.ReplaceEntry command =
        new Command.ReplaceEntry(
            target.key(),
            target.id(),
            expected,
            present.kind(),
            changes ? StoredEntry.encode(entry) : present.value(),
            announcement(request.announces(), target, request.type()),
            isRecall,
            requestId,
            OptionalLong.of(request.fingerprint()));
    return Write.of(
            context, () -> target.partition().write(command), EditResult.Done.class::isInstance)
        .map(
            applied ->
                switch (applied.result()) {
                  case EditResult.Done done ->
                      new Edited(
                          revision,
                          done.changeSequenceId(),
                          done.effect(),
                          target.token(applied.position()));
                  case Restoring _ -> throw RestoreRefusal.failure().toException();
                  case EditResult.NoIdForAnnouncement _ ->
                      throw cannotAnnounce(target).toException();
                  // Edited or removed since it was read, perhaps by an earlier attempt of this
                  // request.
                  case EditResult.Conflict _, EditResult.Missing _ ->
                      edit(target, change, request, round + 1, context).run();
                });
  }

  private static void requireRoundLeft(int round, EditTarget target) {
    if (round == ROUNDS_MAX) {
      throw contended(target).toException();
    }
  }

  private static void requireDeletable(EditTarget target, CallContext context) throws Exception {
    try (ReadView view = PartitionReads.view(target.partition(), context)) {
      Entry entry = present(view, target, context).entry();
      if (target.store().options().hasDelivery()) {
        target.requireMessage(entry, "deleted from a store with delivery");
      }
    }
  }

  /** The entry as every write acknowledged before left it; throws if there is none. */
  private static Present present(ReadView view, EditTarget target, CallContext context)
      throws Exception {
    try (RowCursor rows =
        view.scan(target.key(), target.id(), target.id() + 1, Direction.FORWARD)) {
      if (!rows.next()) {
        TimelineFacts facts = TimelineFacts.read(view, target.key(), target.store());
        throw TimelineReads.missing(target.store().name(), target.timeline(), target.id(), facts)
            .toException();
      }
      byte[] value = rows.value();
      context.reserve(value.length + RowDecoder.ENTRY.measure(value, value.length));
      return new Present(StoredEntry.decode(value, target.id()), rows.kind(), value);
    }
  }

  private static Command.@Nullable Announcement announcement(
      boolean announce, EditTarget target, ChangeType type) {
    return announce
        ? new Command.Announcement(StoredEntry.KIND_CHANGE, StoredEntry.ofChange(target.id(), type))
        : null;
  }

  private static Failure cannotAnnounce(EditTarget target) {
    return target.about(
        Failure.of(
                ERROR_REASON_SEQUENCE_MODE,
                "announce appends a CHANGE entry, but store "
                    + target.store().name()
                    + " is MANUAL, where callers give the ids; leave it unset, and Put one")
            .withField("announce")
            .withValue("true")
            .withLimit("DENSE or MONOTONIC stores"));
  }

  private static Failure contended(EditTarget target) {
    return target.about(
        Failure.of(
                ERROR_REASON_PARTITION_UNAVAILABLE,
                "entry "
                    + target.id()
                    + " was changed by others "
                    + ROUNDS_MAX
                    + " times; nothing was written, retry")
            .withRetryAfterMillis(CONTENTION_RETRY_AFTER_MILLIS));
  }
}
