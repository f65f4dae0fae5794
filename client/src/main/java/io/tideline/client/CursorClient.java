package io.tideline.client;

import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.tideline.proto.v1.CommitCursorsRequest;
import io.tideline.proto.v1.CommitCursorsResponse;
import io.tideline.proto.v1.CountUnreadRequest;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.GetCursorsRequest;
import io.tideline.proto.v1.ListCursorsRequest;
import io.tideline.proto.v1.ListCursorsResponse;
import io.tideline.proto.v1.RemoveCursorsRequest;
import io.tideline.proto.v1.RemoveCursorsResponse;
import io.tideline.proto.v1.SetCursorsRequest;
import io.tideline.proto.v1.TailCursorsRequest;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Keeps, for named readers, the last consumed id of timelines. Get it from {@link
 * TidelineClient#cursors()}.
 *
 * <p>A commit never goes back: a smaller id than the stored one leaves the cursor where it is. So a
 * commit may be repeated, and is retried after an unknown outcome; devices of one user may share a
 * reader. Only {@link #set} moves a cursor backward.
 *
 * <p>Thread-safe. Blocking methods throw {@link TidelineException}; the futures of the others are
 * completed with it.
 */
public final class CursorClient {

  private static final int PAGE_SIZE = 1_000;

  private final ClientCore core;
  private final Caller caller;
  private final CallSettings settings;

  CursorClient(ClientCore core, CallSettings settings) {
    this.core = core;
    this.caller = core.caller();
    this.settings = settings;
  }

  /**
   * Moves one cursor forward. Errors: OUT_OF_RANGE (beyond the timeline's last id).
   *
   * @param reader 1 to 128 bytes of UTF-8: a user, or one of its devices
   * @param sequenceId the last consumed id
   * @return the cursor as it stands now, which may be further
   */
  public Cursor commit(TimelineKey timeline, String reader, long sequenceId) {
    return commitAll(timeline.store(), reader, Map.of(timeline.identifier(), sequenceId))
        .get(0)
        .orThrow();
  }

  /** As {@link #commit}, without waiting. */
  public CompletableFuture<Cursor> commitAsync(
      TimelineKey timeline, String reader, long sequenceId) {
    return Futures.map(
        commitAllAsync(timeline.store(), reader, Map.of(timeline.identifier(), sequenceId)),
        results -> results.get(0).orThrow());
  }

  /**
   * Moves one reader's cursors in up to 1,000 timelines of a store.
   *
   * @param positions the last consumed id by timeline
   * @return one result per timeline, in the order of the map
   */
  public List<CursorResult> commitAll(
      String store, String reader, Map<Identifier, Long> positions) {
    return Caller.await(commitAllAsync(store, reader, positions), true);
  }

  /** As {@link #commitAll}, without waiting. */
  public CompletableFuture<List<CursorResult>> commitAllAsync(
      String store, String reader, Map<Identifier, Long> positions) {
    long begun = caller.clock().nanoTime();
    AtomicBoolean isRetry = new AtomicBoolean();
    return moveAll(
        CursorServiceGrpc.getCommitCursorsMethod(),
        store,
        positions,
        moves -> {
          CommitCursorsRequest request =
              CommitCursorsRequest.newBuilder()
                  .setStore(store)
                  .addAllCursors(toWire(reader, moves))
                  .build();
          return () ->
              isRetry.getAndSet(true)
                  ? request.toBuilder()
                      .setRetryAgeMs(
                          TimeUnit.NANOSECONDS.toMillis(caller.clock().nanoTime() - begun))
                      .build()
                  : request;
        });
  }

  /**
   * Puts one cursor at exactly this id, also backward: to mark messages as unread. Retries undo no
   * later move. Errors: OUT_OF_RANGE (beyond the timeline's last id).
   *
   * @param sequenceId the last id that counts as consumed; 0 for none
   */
  public Cursor set(TimelineKey timeline, String reader, long sequenceId) {
    return Caller.await(setAsync(timeline, reader, sequenceId), true);
  }

  /** As {@link #set}, without waiting. */
  public CompletableFuture<Cursor> setAsync(TimelineKey timeline, String reader, long sequenceId) {
    return Futures.map(
        setAllAsync(timeline.store(), reader, Map.of(timeline.identifier(), sequenceId)),
        results -> results.get(0).orThrow());
  }

  /** As {@link #commitAll}, for {@link #set}. */
  public List<CursorResult> setAll(String store, String reader, Map<Identifier, Long> positions) {
    return Caller.await(setAllAsync(store, reader, positions), true);
  }

  /** As {@link #setAll}, without waiting. */
  public CompletableFuture<List<CursorResult>> setAllAsync(
      String store, String reader, Map<Identifier, Long> positions) {
    String requestId = core.requestIds().next();
    return moveAll(
        CursorServiceGrpc.getSetCursorsMethod(),
        store,
        positions,
        moves -> {
          SetCursorsRequest request =
              SetCursorsRequest.newBuilder()
                  .setStore(store)
                  .addAllCursors(toWire(reader, moves))
                  .setRequestId(requestId)
                  .build();
          return () -> request;
        });
  }

  /**
   * Removes a reader's cursors. Stop the reader first. Its name leaves the disks as all removed
   * data does, at once with {@link AdminClient#compact}. This may take many calls, each with the
   * deadline, and may be repeated. It needs the right manage.
   *
   * @return how many were removed, without those of an attempt that had to be repeated
   */
  public long remove(CursorRemoval removal) {
    RemoveCursorsRequest request = removal.request();
    long count = 0;
    do {
      RemoveCursorsResponse response =
          Caller.await(
              caller.call(
                  CursorServiceGrpc.getRemoveCursorsMethod(),
                  request,
                  WriteKind.REPEATABLE,
                  request.getStore(),
                  settings),
              true);
      settings.saw(response.getSessionToken());
      count += response.getRemovedCount();
      request = request.toBuilder().setPageToken(response.getNextPageToken()).build();
    } while (!request.getPageToken().isEmpty());
    return count;
  }

  private static List<Map.Entry<Identifier, Long>> moves(Map<Identifier, Long> positions) {
    MultiRead.requireCount(positions.keySet());
    return positions.entrySet().stream()
        .map(move -> Map.entry(move.getKey(), move.getValue()))
        .toList();
  }

  private static List<io.tideline.proto.v1.Cursor> toWire(
      String reader, List<Map.Entry<Identifier, Long>> moves) {
    return moves.stream()
        .map(
            move ->
                io.tideline.proto.v1.Cursor.newBuilder()
                    .setTimeline(WireValues.toWire(move.getKey()))
                    .setReader(reader)
                    .setSequenceId(move.getValue())
                    .build())
        .toList();
  }

  /** Repeats the moves that fail for a while. {@code attempts} gives each attempt's request. */
  private <Q> CompletableFuture<List<CursorResult>> moveAll(
      MethodDescriptor<Q, CommitCursorsResponse> method,
      String store,
      Map<Identifier, Long> positions,
      Function<List<Map.Entry<Identifier, Long>>, Supplier<Q>> attempts) {
    return new ItemRounds<Map.Entry<Identifier, Long>, CursorResult>(
            caller,
            (moves, round) -> move(method, attempts.apply(moves), store, moves, round),
            CursorResult::error,
            (move, error) -> new CursorResult(new TimelineKey(store, move.getKey()), null, error))
        .run(moves(positions), settings);
  }

  private <Q> CompletableFuture<List<CursorResult>> move(
      MethodDescriptor<Q, CommitCursorsResponse> method,
      Supplier<Q> request,
      String store,
      List<Map.Entry<Identifier, Long>> moves,
      CallSettings round) {
    List<Identifier> asked = moves.stream().map(Map.Entry::getKey).toList();
    return caller.call(
        method,
        request,
        WriteKind.REPEATABLE,
        store,
        new TimelineKey(store, asked.get(0)),
        round,
        response -> {
          round.saw(response.getSessionToken());
          return MultiRead.cursors(store, asked, response.getResultsList(), WriteKind.REPEATABLE);
        },
        UnaryOperator.identity());
  }

  /**
   * Follows one reader's cursors in up to 1,000 timelines of a store: for a user's other devices.
   * Returns at once; close it when it is no longer needed, or with the client.
   */
  public CursorTail tail(String store, String reader, Collection<Identifier> timelines) {
    if (reader.isEmpty()) {
      throw new IllegalArgumentException("the reader is empty; name one, or call tailAll");
    }
    return open(store, reader, timelines);
  }

  /** As {@link #tail}, of all readers: for read receipts. */
  public CursorTail tailAll(String store, Collection<Identifier> timelines) {
    return open(store, "", timelines);
  }

  private CursorTail open(String store, String reader, Collection<Identifier> timelines) {
    TailCursorsRequest.Builder request =
        TailCursorsRequest.newBuilder().setStore(store).setReader(reader);
    MultiRead.require(timelines).stream()
        .distinct()
        .forEach(timeline -> request.addTimelines(WireValues.toWire(timeline)));
    return new CursorTail(core, settings, request.build()).begin();
  }

  /**
   * One reader's cursors in up to 1,000 timelines of a store, in the order asked. A cursor that was
   * never committed has id 0.
   */
  public List<CursorResult> get(String store, String reader, Collection<Identifier> timelines) {
    return Caller.await(getAsync(store, reader, timelines), false);
  }

  /** As {@link #get}, without waiting. */
  public CompletableFuture<List<CursorResult>> getAsync(
      String store, String reader, Collection<Identifier> timelines) {
    GetCursorsRequest.Builder request =
        GetCursorsRequest.newBuilder()
            .setStore(store)
            .setReader(reader)
            .setRead(settings.readOptions());
    List<Identifier> asked = MultiRead.require(timelines);
    asked.forEach(timeline -> request.addTimelines(WireValues.toWire(timeline)));
    return Futures.map(
        caller.call(
            CursorServiceGrpc.getGetCursorsMethod(),
            request.build(),
            WriteKind.READ,
            store,
            settings),
        response -> {
          settings.saw(response.getSessionToken());
          return MultiRead.cursors(store, asked, response.getResultsList(), WriteKind.READ);
        });
  }

  /**
   * All readers of a timeline that ever committed, by the bytes of their names. Lazy: pages are
   * fetched as the iteration goes on, each within the client's deadline, and {@code next()} and
   * {@code hasNext()} throw {@link TidelineException}. Each {@code iterator()} begins a listing of
   * its own.
   */
  public Iterable<Cursor> list(TimelineKey timeline) {
    return () -> new PageIterator<>(token -> page(timeline, token));
  }

  private PageIterator.ListingPage<Cursor> page(TimelineKey timeline, ByteString token) {
    ListCursorsResponse response =
        Caller.await(
            caller.call(
                CursorServiceGrpc.getListCursorsMethod(),
                ListCursorsRequest.newBuilder()
                    .setStore(timeline.store())
                    .setTimeline(WireValues.toWire(timeline.identifier()))
                    .setLimit(PAGE_SIZE)
                    .setPageToken(token)
                    .build(),
                WriteKind.READ,
                timeline.store(),
                settings),
            false);
    settings.saw(response.getSessionToken());
    List<Cursor> cursors = new ArrayList<>();
    response.getCursorsList().forEach(cursor -> cursors.add(cursor(timeline, cursor)));
    return new PageIterator.ListingPage<>(cursors, response.getNextPageToken());
  }

  /**
   * What one reader has not consumed of up to 1,000 timelines of a store, in the order asked: a
   * whole conversation list in one call. Only messages count, not their edits and reactions, nor
   * those that have expired or were trimmed, deleted or recalled. The node looks at up to 1,000
   * messages of each timeline, and at fewer in a large call; see {@link Unread#isCapped}.
   */
  public List<UnreadResult> unread(String store, String reader, Collection<Identifier> timelines) {
    return Caller.await(unreadAsync(store, reader, timelines), false);
  }

  /** As {@link #unread(String, String, Collection)}, without waiting. */
  public CompletableFuture<List<UnreadResult>> unreadAsync(
      String store, String reader, Collection<Identifier> timelines) {
    List<Identifier> asked = MultiRead.require(timelines);
    CountUnreadRequest.Builder request =
        CountUnreadRequest.newBuilder()
            .setMessagesOnly(true)
            .setStore(store)
            .setReader(reader)
            .setRead(settings.readOptions());
    asked.forEach(timeline -> request.addTimelines(WireValues.toWire(timeline)));
    return Futures.map(
        caller.call(
            CursorServiceGrpc.getCountUnreadMethod(),
            request.build(),
            WriteKind.READ,
            store,
            settings),
        response -> {
          settings.saw(response.getSessionToken());
          return MultiRead.unread(store, asked, response);
        });
  }

  static Cursor cursor(TimelineKey timeline, io.tideline.proto.v1.Cursor cursor) {
    return new Cursor(
        timeline,
        cursor.getReader(),
        cursor.getSequenceId(),
        cursor.getUpdateTimeMs() == 0 ? null : Instant.ofEpochMilli(cursor.getUpdateTimeMs()));
  }
}
