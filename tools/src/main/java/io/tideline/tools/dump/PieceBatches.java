package io.tideline.tools.dump;

import io.tideline.client.EntryExtras;
import io.tideline.client.Identifier;
import io.tideline.client.LoadResult;
import io.tideline.client.Reaction;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelinePiece;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Loads pieces of timelines in their order, many to a call. One batch is on its way while the next
 * is collected, so a failure is thrown by a later call. Not thread-safe.
 */
public final class PieceBatches {
  private static final int BATCH_ITEMS = 4_000;
  private static final int BATCH_BYTES = 1 << 20;

  private final TidelineClient client;
  private final String store;

  private final List<TimelinePiece> batch = new ArrayList<>();
  private final Map<Identifier, Map<Long, EntryExtras>> extras = new HashMap<>();
  private final Map<Identifier, Duration> ttls = new HashMap<>();
  private final Map<Identifier, Duration> timers = new HashMap<>();
  private final Map<Identifier, byte[]> erasedBans = new HashMap<>();
  private final List<Identifier> closed = new ArrayList<>();
  private final Map<Identifier, List<Reaction>> removedReactions = new HashMap<>();
  private final Map<Identifier, List<Reaction>> addedReactions = new HashMap<>();
  private int reactionCount;
  private int items;
  private long bytes;

  /** The sum of all batches that were sent. */
  private CompletableFuture<LoadResult> sent =
      CompletableFuture.completedFuture(new LoadResult(0, 0, 0));

  /**
   * @param client stays the caller's to close
   */
  public PieceBatches(TidelineClient client, String store) {
    this.client = client;
    this.store = store;
  }

  public void add(TimelinePiece piece) {
    batch.add(piece);
    items += 1 + piece.entries().size() + piece.deletedIds().size() + piece.cursors().size();
    piece.entries().forEach(entry -> bytes += entry.message().encodedBytes());
    piece.meta().ifPresent(meta -> bytes += meta.fields().encodedBytes());
    if (items >= BATCH_ITEMS || bytes >= BATCH_BYTES) {
      send();
    }
  }

  /** With the extras of its entries, by id. */
  public void add(TimelinePiece piece, Map<Long, EntryExtras> more) {
    more.values()
        .forEach(one -> one.earlier().forEach(version -> bytes += version.fields().encodedBytes()));
    extras.computeIfAbsent(piece.timeline(), _ -> new HashMap<>()).putAll(more);
    add(piece);
  }

  /** What differs is written after the pieces so far. */
  public void changeTtl(StoreItem.Ttl present, StoreItem.Ttl wanted) {
    if (!wanted.ttl().equals(present.ttl())) {
      ttls.put(wanted.timeline(), wanted.ttl());
    }
    if (!wanted.timer().equals(present.timer())) {
      timers.put(wanted.timeline(), wanted.timer());
    }
    if (!wanted.erasedBans().equals(present.erasedBans())) {
      erasedBans.put(wanted.timeline(), wanted.erasedBans().toByteArray());
    }
    if (wanted.isClosed() && !present.isClosed()) {
      closed.add(wanted.timeline());
    }
    if (ttls.size() + timers.size() + closed.size() + erasedBans.size() >= BATCH_ITEMS) {
      var _ = flush();
    }
  }

  /**
   * It is written after the pieces so far. Of two changes of one reaction, give the removal first.
   */
  public void changeReaction(Identifier conversation, Reaction reaction, boolean adds) {
    (adds ? addedReactions : removedReactions)
        .computeIfAbsent(conversation, _ -> new ArrayList<>())
        .add(reaction);
    if (++reactionCount >= BATCH_ITEMS) {
      var _ = flush();
    }
  }

  /** Writes all pieces so far, and returns the sum since the start. */
  public LoadResult flush() {
    send();
    LoadResult sum = awaitSent();
    client.history().conversations(store).loadReactions(removedReactions, addedReactions);
    removedReactions.clear();
    addedReactions.clear();
    reactionCount = 0;

    client.history().conversations(store).loadTtls(ttls);
    client.history().conversations(store).loadTimers(timers);
    client.history().conversations(store).loadClosed(closed);
    erasedBans.forEach(client.history().conversations(store)::loadErasedBans);
    erasedBans.clear();
    closed.clear();
    ttls.clear();
    timers.clear();
    return sum;
  }

  private void send() {
    LoadResult before = awaitSent();
    sent =
        client
            .history()
            .loadWithExtrasAsync(store, List.copyOf(batch), Map.copyOf(extras))
            .thenApply(
                more ->
                    new LoadResult(
                        before.writtenCount() + more.writtenCount(),
                        before.leftOutEntryCount() + more.leftOutEntryCount(),
                        before.leftOutCursorCount() + more.leftOutCursorCount()));
    batch.clear();
    extras.clear();
    items = 0;
    bytes = 0;
  }

  private LoadResult awaitSent() {
    try {
      return sent.join();
    } catch (CompletionException failed) {
      throw failed.getCause() instanceof RuntimeException cause ? cause : failed;
    }
  }
}
