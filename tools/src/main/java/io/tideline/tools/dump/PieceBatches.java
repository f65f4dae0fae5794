package io.tideline.tools.dump;

import io.tideline.client.Identifier;
import io.tideline.client.LoadResult;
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
  private final Map<Identifier, Map<Long, Long>> editIds = new HashMap<>();
  private final Map<Identifier, Duration> ttls = new HashMap<>();
  private int items;
  private long bytes;
  private boolean takesEditIds;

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

  /** With the id of each edited message's last edit. */
  public void add(TimelinePiece piece, Map<Long, Long> edits) {
    if (!edits.isEmpty() && !takesEditIds) {
      // A node before 0.5 would drop them in silence, but refuses this call.
      var _ =
          client
              .history()
              .conversations(store)
              .ttls(piece.timeline().values())
              .iterator()
              .hasNext();
      takesEditIds = true;
    }
    editIds.computeIfAbsent(piece.timeline(), _ -> new HashMap<>()).putAll(edits);
    add(piece);
  }

  /** It is written after the pieces so far. Zero removes a conversation's TTL. */
  public void addTtl(Identifier conversation, Duration ttl) {
    ttls.put(conversation, ttl);
    if (ttls.size() >= BATCH_ITEMS) {
      var _ = flush();
    }
  }

  /** Writes all pieces so far, and returns the sum since the start. */
  public LoadResult flush() {
    send();
    LoadResult sum = awaitSent();
    client.history().conversations(store).loadTtls(ttls);
    ttls.clear();
    return sum;
  }

  private void send() {
    LoadResult before = awaitSent();
    sent =
        client
            .history()
            .loadAsync(store, List.copyOf(batch), Map.copyOf(editIds))
            .thenApply(
                more ->
                    new LoadResult(
                        before.writtenCount() + more.writtenCount(),
                        before.leftOutEntryCount() + more.leftOutEntryCount(),
                        before.leftOutCursorCount() + more.leftOutCursorCount()));
    batch.clear();
    editIds.clear();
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
