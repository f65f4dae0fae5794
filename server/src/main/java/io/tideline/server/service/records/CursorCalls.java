package io.tideline.server.service.records;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_TOKEN;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.TimelineHead;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.CommitCursorsRequest;
import io.tideline.proto.v1.CommitCursorsResponse;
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
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.UnreadResult;
import io.tideline.server.command.Command;
import io.tideline.server.command.CursorRecord;
import io.tideline.server.command.CursorsResult;
import io.tideline.server.command.RecordTables;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.WriteOutcome;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.call.SessionToken;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.Outcomes;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.ManyTimelines;
import io.tideline.server.service.routing.Reads;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.CursorValidator;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.TimelineValidator;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * CursorService. Cursors are in the partition of their timeline, beside its head, so that one view
 * shows a cursor and the entries after it.
 *
 * <p>A page token of ListCursors is a version byte and the reader the next page begins at.
 */
public final class CursorCalls {

  private static final FieldPath CURSORS = FieldPath.of("cursors");
  private static final FieldPath TIMELINE = FieldPath.of("timeline");
  private static final FieldPath TIMELINES = FieldPath.of("timelines");
  private static final FieldPath PAGE_TOKEN = FieldPath.of("page_token");
  private static final byte TOKEN_VERSION = 1;

  /** Memory a cursor takes in a reply, identifier and reader aside. */
  private static final int CURSOR_BYTES = 128;

  private final Stores stores;
  private final Forwarding forwarding;

  public CursorCalls(Stores stores, Forwarding forwarding) {
    this.stores = stores;
    this.forwarding = forwarding;
  }

  // --- Commit ---

  /** The cursors of one partition, and where they stand in the request. */
  private record Group(List<Integer> places, List<Command.CursorMove> moves) {
    Group() {
      this(new ArrayList<>(), new ArrayList<>());
    }
  }

  public Reply commit(CommitCursorsRequest request, CallContext context) throws Exception {
    CursorValidator.validate(request);
    StoreDescriptor store = stores.requireWritable(request.getStore(), context);
    context.reserve((long) CURSOR_BYTES * request.getCursorsCount());
    CursorResult[] results = new CursorResult[request.getCursorsCount()];
    List<Failure> refusals = new ArrayList<>();
    Map<Partition, Group> groups = new LinkedHashMap<>();
    List<byte[]> keys = new ArrayList<>(request.getCursorsCount());
    for (int place = 0; place < request.getCursorsCount(); place++) {
      Cursor cursor = request.getCursors(place);
      FieldPath path = CURSORS.index(place);
      byte[] key =
          Identifiers.encode(
              path.field("timeline"), cursor.hasTimeline(), cursor.getTimeline(), store.schema());
      TimelineValidator.validatePosition(
          path.field("sequence_id"), cursor.getSequenceId(), store.options().getSequenceMode());
      keys.add(key);
      Partition partition;
      try {
        partition = stores.route(store, key);
      } catch (FailureException unusable) {
        refusals.add(unusable.failure());
        fail(results, List.of(place), unusable.failure());
        continue;
      }
      Group group = groups.computeIfAbsent(partition, p -> new Group());
      group.places().add(place);
      group
          .moves()
          .add(new Command.CursorMove(key, bytes(cursor.getReader()), cursor.getSequenceId()));
    }
    ManyTimelines.requireRoom(CURSORS, keys);
    Map<Partition, CompletableFuture<WriteOutcome<CursorsResult>>> writes = new LinkedHashMap<>();
    groups.forEach(
        (partition, group) ->
            writes.put(
                partition,
                context
                    .writesTo(partition)
                    .commitCursors(new Command.CommitCursors(group.moves()))));
    return Reply.of(answers(request, store, groups, writes, results, refusals, context));
  }

  /**
   * @param results those of cursors whose partition cannot be used are there already
   * @param refusals why they cannot
   */
  private static CommitCursorsResponse answers(
      CommitCursorsRequest request,
      StoreDescriptor store,
      Map<Partition, Group> groups,
      Map<Partition, CompletableFuture<WriteOutcome<CursorsResult>>> writes,
      CursorResult[] results,
      List<Failure> refusals,
      CallContext context)
      throws Exception {
    if (groups.size() > 1) {
      context.keepTimeToAnswer();
    }
    boolean anythingWritten = false;
    SessionToken seen = SessionToken.NONE;
    for (Map.Entry<Partition, Group> entry : groups.entrySet()) {
      Partition partition = entry.getKey();
      List<Integer> places = entry.getValue().places();
      switch (context.awaitPart(Objects.requireNonNull(writes.get(partition)))) {
        case WriteOutcome.Applied<CursorsResult> applied -> {
          anythingWritten = true;
          seen = seen.and(partition.partitionId(), applied.position());
          for (int i = 0; i < places.size(); i++) {
            int place = places.get(i);
            results[place] =
                result(applied.result().results().get(i), place, request.getCursors(place), store);
          }
        }
        case WriteOutcome.Refused<CursorsResult> refused -> {
          Failure failure = Outcomes.toFailure(refused.refusal()).withStore(store.name());
          refusals.add(failure);
          fail(results, places, failure);
        }
        case WriteOutcome.Unknown<CursorsResult> unknown -> {
          anythingWritten = true;
          fail(results, places, Outcomes.unknown(unknown.why()).withStore(store.name()));
        }
      }
    }
    if (!anythingWritten) {
      throw refusals.getFirst().toException();
    }
    return CommitCursorsResponse.newBuilder()
        .addAllResults(List.of(results))
        .setSessionToken(seen.encode())
        .build();
  }

  private static CursorResult result(
      CursorsResult.Move move, int place, Cursor asked, StoreDescriptor store) {
    return switch (move) {
      case CursorsResult.Stored stored ->
          CursorResult.newBuilder()
              .setCursor(
                  asked.toBuilder()
                      .setSequenceId(stored.sequenceId())
                      .setUpdateTimeMs(stored.updateTimeMillis()))
              .build();
      case CursorsResult.BeyondLast beyond ->
          beyond(beyond.lastSequenceId(), place, asked, store.name());
    };
  }

  /** Of a cursor that was to be moved beyond the last id. */
  public static CursorResult beyond(long last, int place, Cursor asked, String store) {
    FieldPath path = CURSORS.index(place).field("sequence_id");
    return failed(
        Failure.of(
                ERROR_REASON_OUT_OF_RANGE,
                path
                    + " is "
                    + asked.getSequenceId()
                    + ", beyond the timeline's last id "
                    + last
                    + "; commit at most that id")
            .withField(path.toString())
            .withValue(Long.toString(asked.getSequenceId()))
            .withLimit("at most " + last)
            .withStore(store)
            .withTimeline(asked.getTimeline()));
  }

  private static void fail(CursorResult[] results, List<Integer> places, Failure failure) {
    CursorResult failed = failed(failure);
    for (int place : places) {
      results[place] = failed;
    }
  }

  private static CursorResult failed(Failure failure) {
    return CursorResult.newBuilder().setError(ErrorMapper.toItemError(failure)).build();
  }

  // --- Reads ---

  /** Makes the part of a reply that is about one timeline. */
  private interface Answer<R> {
    R of(ReaderPosition position, int place, Pace pace) throws IOException, InterruptedException;
  }

  /** Asks another node for some of the timelines. */
  private interface Elsewhere<R> {
    List<R> ask(ManyTimelines many, PartitionDescriptor partition, List<Integer> places)
        throws Exception;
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
            (many, partition, places) -> {
              GetCursorsRequest.Builder ask = request.toBuilder().clearTimelines();
              places.forEach(place -> ask.addTimelines(request.getTimelines(place)));
              GetCursorsResponse there =
                  forwarding.read(
                      partition,
                      CursorServiceGrpc.getGetCursorsMethod(),
                      ask.build(),
                      GetCursorsResponse.parser(),
                      context);
              many.note(there.getSessionToken());
              return there.getResultsList();
            },
            CursorCalls::failed);
    return Reply.of(
        GetCursorsResponse.newBuilder().addAllResults(results).setSessionToken(token).build(),
        context);
  }

  public Reply countUnread(CountUnreadRequest request, CallContext context) throws Exception {
    CursorValidator.validate(request);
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
                    .setUnread(position.countUnread(request.getTimelinesCount(), pace))
                    .build(),
            (many, partition, places) -> {
              CountUnreadRequest.Builder ask = request.toBuilder().clearTimelines();
              places.forEach(place -> ask.addTimelines(request.getTimelines(place)));
              CountUnreadResponse there =
                  forwarding.read(
                      partition,
                      CursorServiceGrpc.getCountUnreadMethod(),
                      ask.build(),
                      CountUnreadResponse.parser(),
                      context);
              many.note(there.getSessionToken());
              return there.getResultsList();
            },
            failure ->
                UnreadResult.newBuilder().setError(ErrorMapper.toItemError(failure)).build());
    return Reply.of(
        CountUnreadResponse.newBuilder().addAllResults(results).setSessionToken(token).build(),
        context);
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
      Elsewhere<R> elsewhere,
      Function<Failure, R> failed)
      throws Exception {
    StoreDescriptor store = stores.require(storeName, context);
    List<byte[]> keys = ManyTimelines.encode(TIMELINES, timelines, store);
    context.reserve((long) (CURSOR_BYTES + reader.length()) * keys.size());
    byte[] readerBytes = bytes(reader);
    try (ManyTimelines many =
        ManyTimelines.open(stores, forwarding, store, keys, options, context)) {
      results.addAll(
          many.answers(
              (partition, places) -> elsewhere.ask(many, partition, places),
              (view, place, pace) ->
                  answer.of(
                      ReaderPosition.read(
                          view, many.key(place), readerBytes, store.options().getSequenceMode()),
                      place,
                      pace),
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
    Partition partition = stores.route(store, key);
    Optional<Reply> elsewhere =
        forwarding.read(
            store.partitionOf(key), CursorServiceGrpc.getListCursorsMethod(), request, context);
    if (elsewhere.isPresent()) {
      return elsewhere.get();
    }
    ListCursorsResponse.Builder reply = ListCursorsResponse.newBuilder();
    try (ReadView view = new Reads(ReadOptions.getDefaultInstance(), context).view(partition)) {
      reply.setSessionToken(Reads.tokenOf(partition, view));
      Optional<TimelineHead> head = view.head(key);
      if (head.isPresent()) {
        list(request.getTimeline(), key, from, limit, head.get().epoch(), view, reply, context);
      }
    }
    return Reply.of(reply.build(), context);
  }

  private static void list(
      TimelineId timeline,
      byte[] key,
      byte[] from,
      int limit,
      long epoch,
      ReadView view,
      ListCursorsResponse.Builder reply,
      CallContext context)
      throws IOException, InterruptedException {
    long bytes = 0;
    try (Pace pace = new Pace(context);
        RecordCursor records =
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
        reply.addCursors(
            Cursor.newBuilder()
                .setTimeline(timeline)
                .setReader(reader)
                .setSequenceId(cursor.sequenceId())
                .setUpdateTimeMs(cursor.updateTimeMillis()));
      }
    }
  }

  private static byte[] firstReader(ByteString token) {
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
