package io.tideline.server.service.records;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_TOKEN;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.TimelineHead;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.CountUnreadRequest;
import io.tideline.proto.v1.CountUnreadResponse;
import io.tideline.proto.v1.Cursor;
import io.tideline.proto.v1.CursorResult;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.GetCursorsRequest;
import io.tideline.proto.v1.GetCursorsResponse;
import io.tideline.proto.v1.ListCursorsRequest;
import io.tideline.proto.v1.ListCursorsResponse;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.proto.v1.RouteHint;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.UnreadResult;
import io.tideline.server.command.format.CursorRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.ManyTimelines;
import io.tideline.server.service.routing.PartitionReads;
import io.tideline.server.service.routing.RemoteRead;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.CursorValidator;
import io.tideline.server.service.validate.Identifiers;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * The reads of CursorService. Cursors are in the partition of their timeline, beside its head, so
 * that one view shows a cursor and the entries after it.
 *
 * <p>A page token of ListCursors is a version byte and the reader the next page begins at.
 */
public final class CursorCalls {

  private static final FieldPath TIMELINE = FieldPath.of("timeline");
  private static final FieldPath TIMELINES = FieldPath.of("timelines");
  private static final FieldPath PAGE_TOKEN = FieldPath.of("page_token");
  private static final byte TOKEN_VERSION = 1;

  /** Memory a cursor takes in a reply, identifier and reader aside. */
  static final int CURSOR_BYTES = 128;

  private final Stores stores;
  private final Forwarding forwarding;
  private final PartitionReads partitions;

  public CursorCalls(Stores stores, Forwarding forwarding) {
    this.stores = stores;
    this.forwarding = forwarding;
    this.partitions = new PartitionReads(stores, forwarding);
  }

  static CursorResult failed(Failure failure) {
    return CursorResult.newBuilder().setError(ErrorMapper.toItemError(failure)).build();
  }

  /** Makes the part of a reply that is about one timeline. */
  private interface Answer<R> {
    R of(ReaderPosition position, int place, Pace pace) throws IOException, InterruptedException;
  }

  public Reply get(GetCursorsRequest request, CallContext context) throws Exception {
    CursorValidator.validate(request);
    List<CursorResult> results = new ArrayList<>();
    ByteString token =
        readMany(
            request.getStore(),
            request.getReader(),
            request.getTimelinesList(),
            request.getRead(),
            context,
            results,
            (position, place, _) ->
                CursorResult.newBuilder()
                    .setCursor(position.toProto(request.getTimelines(place), request.getReader()))
                    .build(),
            many ->
                new RemoteRead<>(
                    CursorServiceGrpc.getGetCursorsMethod(),
                    GetCursorsResponse.parser(),
                    places ->
                        request.toBuilder()
                            .clearTimelines()
                            .addAllTimelines(places.stream().map(request::getTimelines).toList())
                            .build(),
                    there -> {
                      many.note(there.getSessionToken());
                      return there.getResultsList();
                    },
                    CursorResult::hasError),
            CursorCalls::failed);
    return Reply.of(
        GetCursorsResponse.newBuilder().addAllResults(results).setSessionToken(token).build(),
        context);
  }

  public Reply countUnread(CountUnreadRequest request, CallContext context) throws Exception {
    CursorValidator.validate(request);
    boolean wantsIds = wantsIds(request);
    List<UnreadResult> results = new ArrayList<>();
    ByteString token =
        readMany(
            request.getStore(),
            request.getReader(),
            request.getTimelinesList(),
            request.getRead(),
            context,
            results,
            (position, _, pace) ->
                UnreadResult.newBuilder()
                    .setUnread(
                        wantsIds && !position.hasJumpAhead()
                            ? position.countIds()
                            : position.countUnread(request.getTimelinesCount(), pace))
                    .build(),
            many ->
                new RemoteRead<>(
                    CursorServiceGrpc.getCountUnreadMethod(),
                    CountUnreadResponse.parser(),
                    places ->
                        request.toBuilder()
                            .clearTimelines()
                            .addAllTimelines(places.stream().map(request::getTimelines).toList())
                            .setCountIds(wantsIds)
                            .setMessagesOnly(!wantsIds) // A node of 0.7 must be told.
                            .build(),
                    there -> {
                      many.note(there.getSessionToken());
                      return there.getResultsList();
                    },
                    UnreadResult::hasError),
            failure ->
                UnreadResult.newBuilder().setError(ErrorMapper.toItemError(failure)).build());
    return Reply.of(
        CountUnreadResponse.newBuilder().addAllResults(results).setSessionToken(token).build(),
        context);
  }

  /** Whether a request asks for a count of ids instead of messages. */
  public static boolean wantsIds(CountUnreadRequest request) {
    return request.getCountIds() && !request.getMessagesOnly();
  }

  /**
   * Reads a reader's positions in many timelines.
   *
   * @param results gets one per timeline, in order
   * @return the session token of the reply
   */
  private <R> ByteString readMany(
      String storeName,
      String reader,
      List<TimelineId> timelines,
      ReadOptions options,
      CallContext context,
      List<R> results,
      Answer<R> answer,
      Function<ManyTimelines, RemoteRead<?, R>> remote,
      Function<Failure, R> failed)
      throws Exception {
    StoreDescriptor store = stores.require(storeName, context);
    List<byte[]> keys = ManyTimelines.encode(TIMELINES, timelines, store);
    context.reserve((long) (CURSOR_BYTES + reader.length()) * keys.size());
    byte[] readerBytes = bytes(reader);
    SequenceMode mode = store.options().getSequenceMode();
    try (ManyTimelines many =
        ManyTimelines.open(stores, forwarding, store, keys, options, context)) {
      results.addAll(
          many.answers(
              remote.apply(many),
              (view, place) -> ReaderPosition.read(view, many.key(place), readerBytes, mode),
              (view, place, pace) ->
                  answer.of(
                      ReaderPosition.read(view, many.key(place), readerBytes, mode), place, pace),
              failed));
      return many.token();
    }
  }

  // --- All readers of a timeline ---

  public Reply list(ListCursorsRequest request, CallContext context) throws Exception {
    CursorValidator.validate(request);
    StoreDescriptor store = stores.require(request.getStore(), context);
    byte[] key =
        Identifiers.encode(TIMELINE, request.hasTimeline(), request.getTimeline(), store.schema());
    byte[] from = firstReader(request.getPageToken());
    int limit = request.hasLimit() ? request.getLimit() : Limits.PAGE_ENTRIES_DEFAULT;
    return partitions.encoded(
        store,
        key,
        RouteHint.getDefaultInstance(),
        ReadOptions.getDefaultInstance(),
        CursorServiceGrpc.getListCursorsMethod(),
        request,
        context,
        (view, reads) -> {
          ListCursorsResponse.Builder reply =
              ListCursorsResponse.newBuilder().setSessionToken(reads.token());
          Optional<TimelineHead> head = view.head(key);
          if (head.isPresent()) {
            Cursor common = Cursor.newBuilder().setTimeline(request.getTimeline()).build();
            try (Pace pace = new Pace(context)) {
              list(common, key, from, limit, head.get().epoch(), view, reply, pace, context);
            }
          }
          return Reply.of(reply.build(), context);
        });
  }

  /**
   * Adds a page of a timeline's cursors to a reply.
   *
   * @param common what each of them has beside reader, id and time
   */
  static void list(
      Cursor common,
      byte[] key,
      byte[] from,
      int limit,
      long epoch,
      ReadView view,
      ListCursorsResponse.Builder reply,
      Pace pace,
      CallContext context)
      throws IOException, InterruptedException {
    long bytes = 0;
    try (RecordCursor records =
        view.records(
            RecordTables.CURSOR, CursorRecord.lowestKey(key, from), CursorRecord.end(key))) {
      while (records.next()) {
        // Of an earlier epoch there may be any number.
        pace.work(CURSOR_BYTES);
        CursorRecord cursor = CursorRecord.decode(records.value());
        if (cursor.epoch() != epoch) {
          continue;
        }
        String reader = CursorRecord.reader(key, records.key());
        // Each repeats the timeline, so that of a long name there are fewer.
        bytes += key.length + reader.length() + CURSOR_BYTES;
        boolean isFull = reply.getCursorsCount() > 0 && bytes > Limits.PAGE_BYTES_DEFAULT;
        if (reply.getCursorsCount() == limit || isFull) {
          reply.setNextPageToken(token(reader));
          return;
        }
        context.reserve(CURSOR_BYTES + reader.length());
        reply.addCursors(toProto(common, reader, cursor));
      }
    }
  }

  static Cursor toProto(Cursor common, String reader, CursorRecord cursor) {
    return common.toBuilder()
        .setReader(reader)
        .setSequenceId(cursor.sequenceId())
        .setUpdateTimeMs(cursor.updateTimeMillis())
        .build();
  }

  static byte[] firstReader(ByteString token) {
    if (token.isEmpty()) {
      return new byte[0];
    }
    if (token.byteAt(0) != TOKEN_VERSION || token.size() > 1 + Limits.READER_BYTES_MAX) {
      throw invalidToken();
    }
    return token.substring(1).toByteArray();
  }

  /** Of the page that begins at a reader. */
  public static ByteString token(String reader) {
    return ByteString.copyFrom(new byte[] {TOKEN_VERSION}).concat(ByteString.copyFromUtf8(reader));
  }

  public static FailureException invalidToken() {
    return Check.refuse(
        ERROR_REASON_INVALID_TOKEN,
        PAGE_TOKEN,
        "",
        "next_page_token of the same listing",
        "is not one that this listing returned; repeat the call without a token from the first"
            + " page");
  }

  private static byte[] bytes(String reader) {
    return reader.getBytes(StandardCharsets.UTF_8);
  }
}
