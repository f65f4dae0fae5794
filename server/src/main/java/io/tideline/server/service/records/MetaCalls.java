package io.tideline.server.service.records;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_META_ALREADY_EXISTS;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_META_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.ReadView;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.FieldUpdate;
import io.tideline.proto.v1.DeleteMetaRequest;
import io.tideline.proto.v1.DeleteMetaResponse;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.GetMetaRequest;
import io.tideline.proto.v1.GetMetaResponse;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Meta;
import io.tideline.proto.v1.MetaServiceGrpc;
import io.tideline.proto.v1.Projection;
import io.tideline.proto.v1.PutMetaRequest;
import io.tideline.proto.v1.PutMetaResponse;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.UpdateMetaRequest;
import io.tideline.proto.v1.UpdateMetaResponse;
import io.tideline.server.command.Command;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.WireFields;
import io.tideline.server.command.result.PutMetaResult;
import io.tideline.server.fields.FilterEvaluator;
import io.tideline.server.projection.Projector;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.WriteOutcome;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.ObjectSize;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.call.ReplyBuffer;
import io.tideline.server.service.call.SessionToken;
import io.tideline.server.service.call.Write;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.read.FieldSelection;
import io.tideline.server.service.read.StoredEntry;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.PartitionReads;
import io.tideline.server.service.routing.Reads;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.MessageValidator;
import io.tideline.server.service.validate.MetaValidator;
import io.tideline.server.service.write.OperationWrites;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;

/** MetaService; its listing is in {@link MetaListing}. */
public final class MetaCalls {

  private static final ObjectSize FIELDS = ObjectSize.of(Message.getDescriptor());

  /** A meta without its fields. */
  private static final int META_BYTES = 256;

  private static final FieldPath TIMELINE = FieldPath.of("timeline");

  /**
   * How often an update starts over because a put or a delete came in between; updates wait for
   * each other. Each round is a read and a write, so more under such contention only add to it.
   */
  private static final int UPDATE_ROUNDS_MAX = 16;

  /** By then the writes that came in between are through. */
  private static final long CONTENTION_RETRY_AFTER_MILLIS = 100;

  private final Stores stores;
  private final Forwarding forwarding;
  private final PartitionReads partitions;
  private final MetaValidator validator;
  private final MessageValidator messages;
  private final OperationWrites operations;
  private final MembershipWrites memberships;

  public MetaCalls(
      Stores stores,
      Forwarding forwarding,
      MessageValidator messages,
      OperationWrites operations,
      MembershipWrites memberships) {
    this.memberships = memberships;
    this.stores = stores;
    this.forwarding = forwarding;
    this.partitions = new PartitionReads(stores, forwarding);
    this.validator = new MetaValidator(messages);
    this.messages = messages;
    this.operations = operations;
  }

  public Write<Reply> planPut(PutMetaRequest request, CallContext context) throws Exception {
    validator.validate(request);
    StoreDescriptor store = stores.requireWritable(request.getStore(), context);
    byte[] key =
        Identifiers.encode(TIMELINE, request.hasTimeline(), request.getTimeline(), store.schema());
    Partition partition = context.writesTo(stores.route(store, key, request.getRoute()));
    long expected =
        request.getMustNotExist() ? Command.PutMeta.ABSENT : Command.PutMeta.ANY_VERSION;
    Command.PutMeta command =
        new Command.PutMeta(
            key,
            expected,
            StoredEntry.encode(request.getFields()),
            new byte[0],
            memberships.guards(store, key, request.getFields(), context));
    return Write.of(context, () -> partition.write(command))
        .map(applied -> putReply(request, store, partition, applied));
  }

  private static Reply putReply(
      PutMetaRequest request,
      StoreDescriptor store,
      Partition partition,
      WriteOutcome.Applied<PutMetaResult> applied) {
    return switch (applied.result()) {
      case PutMetaResult.Done done ->
          Reply.of(
              PutMetaResponse.newBuilder()
                  .setRevision(done.revision())
                  .setSessionToken(token(partition, applied.position()))
                  .build());
      case PutMetaResult.Conflict conflict ->
          throw exists(conflict, store, request.getTimeline()).toException();
    };
  }

  static Failure exists(
      PutMetaResult.Conflict conflict, StoreDescriptor store, TimelineId timeline) {
    return Failure.of(
            ERROR_REASON_META_ALREADY_EXISTS,
            "the timeline has meta already, at revision "
                + conflict.revision()
                + "; update it, or put without must_not_exist to replace it")
        .withField("must_not_exist")
        .withValue("revision " + conflict.revision())
        .withStore(store.name())
        .withTimeline(timeline);
  }

  public Write<Reply> planUpdate(UpdateMetaRequest sent, CallContext context) throws Exception {
    validator.validate(sent);
    UpdateMetaRequest request = sent;
    if (isAppliedInLog(sent)) {
      if (sent.hasMode()) {
        OperationWrites.requireRights(
            sent.getStore(),
            sent.getMode(),
            sent.getOperationsMap(),
            sent.getOmitValues(),
            context);
      }
      if (!OperationWrites.maySeeValues(sent.getStore(), context)) {
        request = sent.toBuilder().setOmitValues(true).build();
      }
    }
    StoreDescriptor store = stores.requireWritable(request.getStore(), context);
    byte[] key =
        Identifiers.encode(TIMELINE, request.hasTimeline(), request.getTimeline(), store.schema());
    return planUpdate(request, store, key, context);
  }

  /** Of a valid request, whose caller has the permissions. */
  public Write<Reply> planUpdate(
      UpdateMetaRequest request, StoreDescriptor store, byte[] key, CallContext context)
      throws Exception {
    Partition partition = context.writesTo(stores.route(store, key, request.getRoute()));
    // The put depends on what was read, so it is decided where that can be read.
    PartitionDescriptor placed = store.partitionOf(key);
    if (forwarding.isElsewhere(placed, context)) {
      return Write.done(
          forwarding.write(placed, MetaServiceGrpc.getUpdateMetaMethod(), request, context));
    }
    if (isAppliedInLog(request)) {
      return operate(request, store, partition, key, context);
    }
    return operations
        .locks()
        .exclusive(
            partition.partitionId(),
            key,
            context,
            () -> update(request, store, partition, key, 0, context));
  }

  private static boolean isAppliedInLog(UpdateMetaRequest request) {
    return request.getOperationsCount() > 0 || request.hasMode();
  }

  private Write<Reply> operate(
      UpdateMetaRequest request,
      StoreDescriptor store,
      Partition partition,
      byte[] key,
      CallContext context)
      throws Exception {
    FieldUpdate.Builder update =
        FieldUpdate.newBuilder()
            .putAllOperations(request.getOperationsMap())
            .setRequestId(request.getRequestId())
            .setCreateIfAbsent(request.getCreateIfAbsent())
            .setOfMembership(memberships.guards(store, key, request, context))
            .setOmitValues(request.getOmitValues());
    if (request.hasMode()) {
      update.setMode(request.getMode()).addAllLaterRequestIds(request.getLaterRequestIdsList());
    }
    OperationWrites.Subject subject =
        new OperationWrites.Subject(
            store.name(),
            request.getTimeline(),
            key,
            OptionalLong.empty(),
            partition,
            request.hasCondition() || request.hasExpectedRevision(),
            view -> {
              MetaRecord present = present(request, store, view, key, context);
              // Damaged fields are a conflict to the partition, and are reported here.
              var _ = decode(present.value());
              return present.version();
            });
    return operations
        .plan(subject, update, context)
        .map(
            updated ->
                updated.reply(
                    UpdateMetaResponse.newBuilder()
                        .setRevision(updated.done().getRevision())
                        .setDuplicate(updated.done().getDuplicate())
                        .setUpdateTimeMs(updated.done().getTimeMs())
                        .setSessionToken(updated.sessionToken())
                        .build(),
                    UpdateMetaResponse.VALUES_FIELD_NUMBER));
  }

  private Write<Reply> update(
      UpdateMetaRequest request,
      StoreDescriptor store,
      Partition partition,
      byte[] key,
      int round,
      CallContext context)
      throws Exception {
    if (round == UPDATE_ROUNDS_MAX) {
      throw contended(request, store);
    }
    MetaRecord present;
    try (ReadView view = PartitionReads.view(partition, context)) {
      present = present(request, store, view, key, context);
    }
    Message merged =
        messages
            .of(request.getStore())
            .requireWhole(
                operations.merge(
                    request.getStore(),
                    decode(present.value()),
                    request.getSetFieldsMap(),
                    request.getRemoveFieldsList()),
                "DeleteMeta");
    Command.PutMeta command =
        new Command.PutMeta(
            key,
            present.version(),
            StoredEntry.encode(merged),
            new byte[0],
            memberships.guards(store, key, request, context));
    return Write.of(context, () -> partition.write(command), PutMetaResult.Done.class::isInstance)
        .map(
            applied ->
                applied.result() instanceof PutMetaResult.Done done
                    ? Reply.of(
                        UpdateMetaResponse.newBuilder()
                            .setRevision(done.revision())
                            .setSessionToken(token(partition, applied.position()))
                            .build())
                    : update(request, store, partition, key, round + 1, context).run());
  }

  private static FailureException contended(UpdateMetaRequest request, StoreDescriptor store) {
    return Failure.of(
            ERROR_REASON_PARTITION_UNAVAILABLE,
            "the meta was changed by others "
                + UPDATE_ROUNDS_MAX
                + " times; nothing was written, retry")
        .withRetryAfterMillis(CONTENTION_RETRY_AFTER_MILLIS)
        .withStore(store.name())
        .withTimeline(request.getTimeline())
        .toException();
  }

  /** The meta to change, which meets the update's conditions. */
  private static MetaRecord present(
      UpdateMetaRequest request,
      StoreDescriptor store,
      ReadView view,
      byte[] key,
      CallContext context)
      throws Exception {
    MetaRecord present =
        read(view, key).orElseThrow(() -> notFound(store, request.getTimeline()).toException());
    context.reserve(heapBytes(present));
    if (request.hasExpectedRevision() && request.getExpectedRevision() != present.revision()) {
      throw Failure.of(
              ERROR_REASON_CONDITION_FAILED,
              "the meta is at revision "
                  + present.revision()
                  + ", not the expected "
                  + request.getExpectedRevision()
                  + "; read it and decide again")
          .withField("expected_revision")
          .withValue(Long.toString(present.revision()))
          .withLimit(Long.toString(request.getExpectedRevision()))
          .withStore(store.name())
          .withTimeline(request.getTimeline())
          .toException();
    }
    if (request.hasCondition() && !meets(request.getCondition(), present, context)) {
      throw Failure.of(
              ERROR_REASON_CONDITION_FAILED,
              "the present meta, revision "
                  + present.revision()
                  + ", does not match the condition; read it and decide again")
          .withField("condition")
          .withValue("revision " + present.revision())
          .withStore(store.name())
          .withTimeline(request.getTimeline())
          .toException();
    }
    return present;
  }

  /** What a record takes with the fields that are read from it. */
  static long heapBytes(MetaRecord record) {
    return heapBytes(record.value());
  }

  /** What a meta with these encoded fields takes. */
  static long heapBytes(byte[] fields) {
    return META_BYTES + fields.length + FIELDS.measure(fields, fields.length);
  }

  private static boolean meets(Filter condition, MetaRecord present, CallContext context)
      throws Exception {
    try (Pace pace = new Pace(context)) {
      pace.work(heapBytes(present));
      return FilterEvaluator.matches(condition, decode(present.value()), pace);
    }
  }

  public Reply get(GetMetaRequest request, CallContext context) throws Exception {
    validator.validate(request);
    StoreDescriptor store = stores.require(request.getStore(), context);
    byte[] key =
        Identifiers.encode(TIMELINE, request.hasTimeline(), request.getTimeline(), store.schema());
    return partitions.encoded(
        store,
        key,
        request.getRoute(),
        request.getRead(),
        MetaServiceGrpc.getGetMetaMethod(),
        request,
        context,
        (view, reads) -> get(request, store, key, view, reads, context));
  }

  private static Reply get(
      GetMetaRequest request,
      StoreDescriptor store,
      byte[] key,
      ReadView view,
      Reads reads,
      CallContext context)
      throws IOException {
    MetaRecord present =
        read(view, key)
            .orElseThrow(
                () ->
                    notFound(store, request.getTimeline())
                        .withSessionToken(reads.refusalToken())
                        .toException());
    ReplyBuffer meta = new ReplyBuffer(context);
    meta.encoded(Meta.FIELDS_FIELD_NUMBER, projected(present, request.getProjection()));
    meta.append(head(request.getTimeline(), present).build());
    ReplyBuffer reply = new ReplyBuffer(context);
    reply.nested(GetMetaResponse.META_FIELD_NUMBER, meta);
    reply.append(GetMetaResponse.newBuilder().setSessionToken(reads.token()).build());
    return reply.toReply();
  }

  public Write<Reply> planDelete(DeleteMetaRequest request, CallContext context) {
    validator.validate(request);
    StoreDescriptor store = stores.requireWritable(request.getStore(), context);
    byte[] key =
        Identifiers.encode(TIMELINE, request.hasTimeline(), request.getTimeline(), store.schema());
    Partition partition = context.writesTo(stores.route(store, key, request.getRoute()));
    Command.DeleteMeta command = new Command.DeleteMeta(key, stores.guardsDeletes(store));
    return Write.of(context, () -> partition.write(command))
        .map(
            applied ->
                Reply.of(
                    DeleteMetaResponse.newBuilder()
                        .setExisted(applied.result().existed())
                        .setSessionToken(token(partition, applied.position()))
                        .build()));
  }

  private static Optional<MetaRecord> read(ReadView view, byte[] key) throws IOException {
    return view.record(RecordTables.META, key).map(MetaRecord::decode);
  }

  static Meta toProto(TimelineId timeline, MetaRecord record, Projection projection)
      throws IOException {
    return head(timeline, record).setFields(decode(projected(record, projection))).build();
  }

  /** Parses nothing: a meta of many small values would take too long for one slice of work. */
  private static byte[] projected(MetaRecord record, Projection projection) {
    byte[] all = record.value();
    return Projector.isAll(projection)
        ? all
        : FieldSelection.of(projection).select(new WireFields(all)).toByteArray();
  }

  /** All but the fields. */
  private static Meta.Builder head(TimelineId timeline, MetaRecord record) {
    return Meta.newBuilder()
        .setTimeline(timeline)
        .setRevision(record.revision())
        .setUpdateTimeMs(record.updateTimeMillis());
  }

  private static Message decode(byte[] fields) throws CorruptionException {
    try {
      return Message.parseFrom(fields);
    } catch (InvalidProtocolBufferException e) {
      throw new CorruptionException(
          Path.of("meta"), 0, "an encoded message", String.valueOf(e.getMessage()));
    }
  }

  private static Failure notFound(StoreDescriptor store, TimelineId timeline) {
    return Failure.of(
            ERROR_REASON_META_NOT_FOUND, "the timeline has no meta; put it before you change it")
        .withStore(store.name())
        .withTimeline(timeline);
  }

  private static ByteString token(Partition partition, long position) {
    return SessionToken.of(partition.partitionId(), position);
  }
}
