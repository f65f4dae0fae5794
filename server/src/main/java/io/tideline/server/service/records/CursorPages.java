package io.tideline.server.service.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tideline.lsm.ReadView;
import io.tideline.lsm.TimelineHead;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.CursorPage;
import io.tideline.proto.internal.v1.CursorPageServiceGrpc;
import io.tideline.proto.internal.v1.CursorQuery;
import io.tideline.proto.internal.v1.ReadCursorsRequest;
import io.tideline.proto.internal.v1.ReadCursorsResponse;
import io.tideline.proto.v1.Cursor;
import io.tideline.proto.v1.ListCursorsResponse;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.command.ReaderRecords;
import io.tideline.server.command.format.CursorRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.read.SyncReads;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.ManyTimelines;
import io.tideline.server.service.routing.Stores;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Reads cursors for tails, here or from a node that has a replica. */
public final class CursorPages {

  private static final FieldPath QUERIES = FieldPath.of("queries");

  private final Stores stores;
  private final Forwarding forwarding;

  public CursorPages(Stores stores, Forwarding forwarding) {
    this.stores = stores;
    this.forwarding = forwarding;
  }

  public Reply read(ReadCursorsRequest request, CallContext context) throws Exception {
    StoreDescriptor store =
        SyncReads.requireSame(stores.require(request.getStore(), context), request.getStoreId());
    List<TimelineId> timelines =
        request.getQueriesList().stream().map(CursorQuery::getTimeline).toList();
    List<byte[]> keys = ManyTimelines.encode(QUERIES, timelines, store);
    context.reserve((long) CursorCalls.CURSOR_BYTES * keys.size());
    ReadCursorsResponse.Builder reply = ReadCursorsResponse.newBuilder();
    try (ManyTimelines many =
        ManyTimelines.open(stores, forwarding, store, keys, request.getRead(), context)) {
      reply.addAllPages(
          many.answers(
              (partition, places) -> {
                ReadCursorsRequest.Builder ask = request.toBuilder().clearQueries();
                places.forEach(place -> ask.addQueries(request.getQueries(place)));
                ReadCursorsResponse there =
                    forwarding.read(
                        partition,
                        CursorPageServiceGrpc.getReadCursorsMethod(),
                        ask.build(),
                        ReadCursorsResponse.parser(),
                        context);
                many.note(there.getSessionToken());
                return there.getPagesList();
              },
              (view, place) -> {
                try (CallContext.Part part = context.smallPart();
                    Pace pace = new Pace(part.context())) {
                  var _ =
                      page(
                          request.getQueries(place),
                          many.key(place),
                          1,
                          view,
                          pace,
                          part.context());
                }
              },
              (view, place, pace) ->
                  page(
                      request.getQueries(place),
                      many.key(place),
                      request.getLimit(),
                      view,
                      pace,
                      context),
              failure ->
                  CursorPage.newBuilder().setError(ErrorMapper.toItemError(failure)).build()));
      reply.setSessionToken(many.token());
    }
    return Reply.of(reply.build(), context);
  }

  private static CursorPage page(
      CursorQuery query, byte[] key, int limit, ReadView view, Pace pace, CallContext context)
      throws IOException, InterruptedException {
    Optional<TimelineHead> head = view.head(key);
    if (head.isEmpty()) {
      return CursorPage.getDefaultInstance();
    }
    long epoch = head.get().epoch();
    Cursor common = Cursor.getDefaultInstance();
    ListCursorsResponse.Builder found = ListCursorsResponse.newBuilder();
    if (query.hasPageToken()) {
      byte[] from = CursorCalls.firstReader(query.getPageToken());
      CursorCalls.list(common, key, from, limit, epoch, view, found, pace, context);
    }
    for (String reader : query.getReadersList()) {
      pace.work(Pace.TIMELINE_BYTES);
      Optional<byte[]> stored =
          view.record(RecordTables.CURSOR, CursorRecord.key(key, reader.getBytes(UTF_8)));
      CursorRecord cursor = stored.isPresent() ? CursorRecord.decode(stored.get()) : null;
      if (cursor != null && cursor.epoch() == epoch) {
        context.reserve(CursorCalls.CURSOR_BYTES + reader.length());
        found.addCursors(CursorCalls.toProto(common, reader, cursor));
      }
    }
    return CursorPage.newBuilder()
        .setEpoch(epoch)
        .setRemoval(ReaderRecords.lastRemoval(view, key))
        .setFound(found)
        .build();
  }
}
