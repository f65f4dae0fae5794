package io.tideline.client;

import io.tideline.proto.v1.HistoryServiceGrpc;
import io.tideline.proto.v1.LoadTimelinesRequest;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Writes timelines as another store had them, with their ids, times and revisions. Needs the right
 * to manage the store. Get it from {@link TidelineClient#history()}.
 *
 * <p>Thread-safe. Blocking methods throw {@link TidelineException}; the futures of the others are
 * completed with it.
 */
public final class HistoryClient {

  private final Caller caller;
  private final CallSettings settings;

  HistoryClient(Caller caller, CallSettings settings) {
    this.caller = caller;
    this.settings = settings;
  }

  /**
   * Writes pieces of timelines, in their order. Nothing goes back: what the store has in the same
   * or a newer state stays. So a load may be repeated, and a later one catches up with the source.
   *
   * <p>Pass a timeline's entries in the order of their ids, its head in the piece with the last of
   * them, and then its cursors. Unless the store is MANUAL, an id that the timeline has passed gets
   * no entry any more. So never load one timeline in two calls at once.
   *
   * <p>The pieces may have any size. They are sent in as many calls as needed, one after another,
   * each with the client's deadline. After a failure some may have been written.
   */
  public LoadResult load(String store, List<TimelinePiece> pieces) {
    return Caller.await(loadAsync(store, pieces), true);
  }

  /** As {@link #load}, without waiting. */
  public CompletableFuture<LoadResult> loadAsync(String store, List<TimelinePiece> pieces) {
    return loadAsync(store, pieces, Map.of());
  }

  /**
   * As {@link #load}, without waiting, and with each timeline's {@link
   * ConversationHistory#editIds}.
   */
  public CompletableFuture<LoadResult> loadAsync(
      String store, List<TimelinePiece> pieces, Map<Identifier, Map<Long, Long>> editIds) {
    Map<Identifier, Map<Long, EntryExtras>> extras = new HashMap<>();
    editIds.forEach(
        (timeline, ids) -> {
          Map<Long, EntryExtras> ofTimeline = new HashMap<>();
          ids.forEach(
              (id, edit) -> ofTimeline.put(id, new EntryExtras(edit, Duration.ZERO, false)));
          extras.put(timeline, ofTimeline);
        });
    return loadWithExtrasAsync(store, pieces, extras);
  }

  /**
   * As {@link #load}, without waiting, and with each timeline's {@link ConversationHistory#extras}.
   */
  public CompletableFuture<LoadResult> loadWithExtrasAsync(
      String store, List<TimelinePiece> pieces, Map<Identifier, Map<Long, EntryExtras>> extras) {
    CompletableFuture<LoadResult> done = CompletableFuture.completedFuture(new LoadResult(0, 0, 0));
    HistoryClient ofCall = new HistoryClient(caller, settings.ofCall());
    for (LoadTimelinesRequest request : LoadRequests.of(store, pieces, extras)) {
      done = Futures.then(done, before -> ofCall.send(request, before));
    }
    return done;
  }

  /** What delivery keeps beside the timelines of a conversation store. Makes no call. */
  public ConversationHistory conversations(String store) {
    return new ConversationHistory(new StoreCalls(caller, settings, store));
  }

  private CompletableFuture<LoadResult> send(LoadTimelinesRequest request, LoadResult before) {
    return Futures.map(
        caller.call(
            HistoryServiceGrpc.getLoadTimelinesMethod(),
            request,
            WriteKind.REPEATABLE,
            request.getStore(),
            settings),
        response -> {
          settings.saw(response.getSessionToken());
          return new LoadResult(
              before.writtenCount() + response.getWrittenCount(),
              before.leftOutEntryCount() + response.getLeftOutEntryCount(),
              before.leftOutCursorCount() + response.getLeftOutCursorCount());
        });
  }
}
