package io.tideline.server.service.records;

import com.google.common.collect.Iterables;
import io.tideline.lsm.ReadView;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.BatchGetMetaRequest;
import io.tideline.proto.v1.BatchGetMetaResponse;
import io.tideline.proto.v1.BatchGetMetaResult;
import io.tideline.proto.v1.BatchPutMetaItem;
import io.tideline.proto.v1.BatchPutMetaRequest;
import io.tideline.proto.v1.BatchPutMetaResponse;
import io.tideline.proto.v1.BatchPutMetaResult;
import io.tideline.proto.v1.ItemError;
import io.tideline.proto.v1.Meta;
import io.tideline.proto.v1.MetaServiceGrpc;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.command.Command;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.result.PutMetaResult;
import io.tideline.server.replica.Partition;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.call.Write;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.read.StoredEntry;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.ManyTimelines;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.routing.WriteScatter;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.MetaValidator;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/** BatchPutMeta and BatchGetMeta. */
public final class MetaBatches {

  private static final FieldPath ITEMS = FieldPath.of("items");
  private static final FieldPath TIMELINES = FieldPath.of("timelines");

  /** Of the metas in a reply, beside the rest of its results. More than the largest meta. */
  private static final int METAS_BYTES_MAX =
      Limits.REPLY_BYTES_MAX
          - Limits.REPLY_OVERHEAD_BYTES
          - Limits.TIMELINES_MAX * Limits.RESULT_BYTES;

  private static final BatchGetMetaResult LEFT_OUT =
      BatchGetMetaResult.newBuilder().setLeftOut(true).build();

  private final Stores stores;
  private final Forwarding forwarding;
  private final MetaValidator validator;
  private final MembershipWrites memberships;

  public MetaBatches(
      Stores stores, Forwarding forwarding, MetaValidator validator, MembershipWrites memberships) {
    this.memberships = memberships;
    this.stores = stores;
    this.forwarding = forwarding;
    this.validator = validator;
  }

  public Write<Reply> planPut(BatchPutMetaRequest request, CallContext context) throws Exception {
    validator.validate(request);
    StoreDescriptor store = stores.requireWritable(request.getStore(), context);
    byte[] requestId = request.getRequestIdBytes().toByteArray();
    // Now, for no want of memory may hide what was written.
    context.reserve((long) Limits.RESULT_BYTES * request.getItemsCount());
    List<Command.PutMeta> puts = new ArrayList<>(request.getItemsCount());
    for (BatchPutMetaItem item : request.getItemsList()) {
      FieldPath path = ITEMS.index(puts.size()).field("timeline");
      byte[] key = Identifiers.encode(path, item.hasTimeline(), item.getTimeline(), store.schema());
      puts.add(
          new Command.PutMeta(
              key,
              item.getMustNotExist() ? Command.PutMeta.ABSENT : Command.PutMeta.ANY_VERSION,
              StoredEntry.encode(item.getFields()),
              requestId,
              memberships.guards(store, key, item.getFields(), context)));
    }
    List<byte[]> keys = puts.stream().map(Command.PutMeta::timeline).toList();
    ManyTimelines.requireRoom(ITEMS, keys);
    WriteScatter<Command.PutMeta> scatter = new WriteScatter<>(stores, context);
    puts.forEach(put -> scatter.add(store, put.timeline(), put));
    Write<WriteScatter.Answer<BatchPutMetaResult>> write =
        scatter.planAnswer(
            Partition::writeAll,
            (results, index, place) ->
                result(results.get(index), store, request.getItems(place).getTimeline()),
            MetaBatches::failed);
    return write.map(
        answer ->
            Reply.of(
                BatchPutMetaResponse.newBuilder()
                    .addAllResults(answer.results())
                    .setSessionToken(answer.sessionToken())
                    .build()));
  }

  private static BatchPutMetaResult result(
      PutMetaResult result, StoreDescriptor store, TimelineId timeline) {
    return switch (result) {
      case PutMetaResult.Done done ->
          BatchPutMetaResult.newBuilder().setRevision(done.revision()).build();
      case PutMetaResult.Conflict conflict ->
          failed(ErrorMapper.toItemError(MetaCalls.exists(conflict, store, timeline)));
    };
  }

  private static BatchPutMetaResult failed(ItemError error) {
    return BatchPutMetaResult.newBuilder().setError(error).build();
  }

  public Reply get(BatchGetMetaRequest request, CallContext context) throws Exception {
    MetaValidator.validate(request);
    return Reply.of(get(request, stores.require(request.getStore(), context), context), context);
  }

  /** Of a valid request, whose caller has the permissions. At least one meta is not left out. */
  public BatchGetMetaResponse get(
      BatchGetMetaRequest request, StoreDescriptor store, CallContext context) throws Exception {
    context.reserve((long) Limits.RESULT_BYTES * request.getTimelinesCount());
    BatchGetMetaResponse.Builder reply = read(request, store, context);
    if (!context.isForwarded() && reply.getResultsList().stream().allMatch(LEFT_OUT::equals)) {
      // Each was larger than its partition's share. One alone has the whole reply.
      BatchGetMetaResponse.Builder first = read(part(request, List.of(0)), store, context);
      reply
          .setResults(0, first.getResults(0))
          .setSessionToken(reply.getSessionToken().concat(first.getSessionToken()));
    }
    return reply.build();
  }

  /**
   * Reads as many of the first timelines' metas as fit a reply, and at least one. An absent one has
   * the revision 0.
   */
  public List<Meta> leading(StoreDescriptor store, List<byte[]> keys, CallContext context)
      throws Exception {
    BatchGetMetaRequest.Builder request = BatchGetMetaRequest.newBuilder().setStore(store.name());
    long bytes = 0;
    for (byte[] key : Iterables.limit(keys, Limits.TIMELINES_MAX)) {
      bytes += key.length;
      if (bytes <= Limits.TIMELINES_BYTES_MAX) {
        request.addTimelines(Identifiers.decode(key));
      }
    }
    List<Meta> metas = new ArrayList<>();
    for (BatchGetMetaResult result : get(request.build(), store, context).getResultsList()) {
      if (result.hasError()) {
        throw ErrorMapper.fromItemError(result.getError()).toException();
      }
      if (result.getLeftOut()) {
        return metas.isEmpty() ? leading(store, keys.subList(0, 1), context) : metas;
      }
      metas.add(result.getMeta());
    }
    return metas;
  }

  private static BatchGetMetaRequest part(BatchGetMetaRequest request, List<Integer> places) {
    return request.toBuilder()
        .clearTimelines()
        .addAllTimelines(places.stream().map(request::getTimelines).toList())
        .build();
  }

  private BatchGetMetaResponse.Builder read(
      BatchGetMetaRequest request, StoreDescriptor store, CallContext context) throws Exception {
    List<byte[]> keys = ManyTimelines.encode(TIMELINES, request.getTimelinesList(), store);
    // Below 0 once a meta has not fitted.
    AtomicLong room = new AtomicLong(Math.min(METAS_BYTES_MAX, context.entryBytesMax()));
    try (ManyTimelines many =
        ManyTimelines.open(stores, forwarding, store, keys, request.getRead(), context)) {
      List<BatchGetMetaResult> results =
          many.answers(
              (partition, places) -> {
                BatchGetMetaResponse there =
                    forwarding.read(
                        partition,
                        MetaServiceGrpc.getBatchGetMetaMethod(),
                        part(request, places),
                        BatchGetMetaResponse.parser(),
                        context,
                        many.shareOf(METAS_BYTES_MAX));
                many.note(there.getSessionToken());
                return there.getResultsList().stream().map(one -> fitted(one, room)).toList();
              },
              (view, place) -> {
                if (room.get() >= 0) {
                  var _ = view.record(RecordTables.META, many.key(place));
                }
              },
              (view, place, pace) ->
                  room.get() < 0
                      ? LEFT_OUT
                      : read(request, place, many.key(place), view, room, pace, context),
              failure ->
                  BatchGetMetaResult.newBuilder()
                      .setError(ErrorMapper.toItemError(failure))
                      .build());
      return BatchGetMetaResponse.newBuilder().addAllResults(results).setSessionToken(many.token());
    }
  }

  private static BatchGetMetaResult fitted(BatchGetMetaResult result, AtomicLong room) {
    boolean fits = !result.hasMeta() || room.addAndGet(-result.getMeta().getSerializedSize()) >= 0;
    return fits ? result : LEFT_OUT;
  }

  /** All stored bytes take room, also those that a projection drops: they bound the work. */
  private static BatchGetMetaResult read(
      BatchGetMetaRequest request,
      int place,
      byte[] key,
      ReadView view,
      AtomicLong room,
      Pace pace,
      CallContext context)
      throws IOException, InterruptedException {
    Optional<MetaRecord> stored = view.record(RecordTables.META, key).map(MetaRecord::decode);
    if (stored.isEmpty()) {
      return BatchGetMetaResult.getDefaultInstance();
    }
    TimelineId timeline = request.getTimelines(place);
    if (room.addAndGet(-(long) stored.get().value().length - timeline.getSerializedSize()) < 0) {
      return LEFT_OUT;
    }
    long heapBytes = MetaCalls.heapBytes(stored.get());
    context.reserve(heapBytes);
    pace.work(heapBytes);
    return BatchGetMetaResult.newBuilder()
        .setMeta(MetaCalls.toProto(timeline, stored.get(), request.getProjection()))
        .build();
  }
}
