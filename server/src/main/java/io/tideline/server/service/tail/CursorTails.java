package io.tideline.server.service.tail;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ReadCursorsRequest;
import io.tideline.proto.v1.TailCursorsRequest;
import io.tideline.server.replica.TimelineWatchers;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Handler;
import io.tideline.server.service.call.ObjectSize;
import io.tideline.server.service.call.OpenStream;
import io.tideline.server.service.call.Outbound;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.records.CursorPages;
import io.tideline.server.service.routing.ManyTimelines;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.CursorValidator;
import java.util.List;

/** CursorService.TailCursors. Its streams are among the node's {@link Tails}. */
public final class CursorTails {

  private static final FieldPath TIMELINES = FieldPath.of("timelines");
  private static final ObjectSize REQUEST = ObjectSize.of(TailCursorsRequest.getDescriptor());

  private final Stores stores;
  private final CursorPages pages;
  private final Tails tails;

  public CursorTails(Stores stores, CursorPages pages, Tails tails) {
    this.stores = stores;
    this.pages = pages;
    this.tails = tails;
  }

  public OpenStream open(TailCursorsRequest request, CallContext context, Outbound out) {
    CursorValidator.validate(request);
    return open(request, pages::read, context, out);
  }

  /** Opens the tail of a valid request, which reads from {@code source}. */
  public OpenStream open(
      TailCursorsRequest request,
      Handler<ReadCursorsRequest> source,
      CallContext context,
      Outbound out) {
    StoreDescriptor store = stores.require(request.getStore(), context);
    byte[] reader = request.getReaderBytes().toByteArray();
    boolean isOfAll = reader.length == 0;
    List<byte[]> watched =
        ManyTimelines.encode(TIMELINES, request.getTimelinesList(), store).stream()
            .map(
                key ->
                    isOfAll
                        ? TimelineWatchers.cursorsOf(key)
                        : TimelineWatchers.cursorOf(key, reader))
            .toList();
    byte[] kept = request.toByteArray();
    long bytes =
        REQUEST.measure(kept, kept.length)
            + (CursorFeed.TIMELINE_BYTES + reader.length) * watched.size()
            + (isOfAll ? CursorFeed.WAITING_BYTES : 0);
    return tails.open(
        new Tails.Subject(
            store, request.getTimelinesList(), watched, request.getHeartbeatIntervalMs(), bytes),
        new CursorFeed(request, source, store.storeId()),
        context,
        out);
  }
}
