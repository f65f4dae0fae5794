package io.tideline.server.search.index;

import io.tideline.lsm.Follower;
import io.tideline.lsm.WriteBatch;
import io.tideline.proto.v1.IndexKind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * The changes of one index on their way from the thread that applies the log to the indexer.
 * Nothing is dropped, for it could not be had again: where there is no room, applying waits.
 *
 * <p>Threading: safe for many threads; one offers, one takes.
 */
final class IndexFeed {

  /**
   * A search waits for the backlog. Writers are slowed down at half of this, which is indexed in
   * about 200 ms.
   */
  private static final int CHANGES_MAX = 20_000;

  /**
   * Timelines share so many places that say when they were changed. Between two refreshes some
   * dozens are changed, so most places tell the truth; the others cause a needless refresh.
   */
  private static final int PLACES = 512;

  /** The changes of one log entry. */
  record Batch(long position, List<Change> changes, long bytes) {}

  /**
   * What was taken.
   *
   * @param position with it the taker has everything up to here
   */
  record Taken(List<Batch> batches, long position) {}

  private final IndexKind kind;
  private final NodeIndexes node;
  private final long from;
  private final AtomicLongArray changedAt = new AtomicLongArray(PLACES);
  private final AtomicInteger changes = new AtomicInteger();
  private volatile long lastChangedAt;

  // Guarded by this.
  private final ArrayDeque<Batch> queue = new ArrayDeque<>();
  private long position;
  private boolean closed;

  /**
   * @param from it will be offered every batch after this position
   */
  IndexFeed(IndexKind kind, NodeIndexes node, long from) {
    this.kind = kind;
    this.node = node;
    this.from = from;
    this.position = from;
  }

  long from() {
    return from;
  }

  /** What of a batch concerns the index. Waits until there is room for it. */
  Batch prepare(WriteBatch batch) {
    long at = batch.position().index();
    List<Change> found = new ArrayList<>();
    long bytes = 0;
    for (int i = 0; i < batch.size(); i++) {
      Change change = Change.of(kind, batch, i);
      if (change != null) {
        found.add(change);
        bytes += change.heapBytes();
        changedAt.set(place(change.timeline()), at);
      }
    }
    if (batch.erasures() > 0) {
      // Nobody knows which timelines begin with a prefix.
      for (int place = 0; place < PLACES; place++) {
        changedAt.set(place, at);
      }
    }
    if (!found.isEmpty()) {
      lastChangedAt = at;
      node.awaitRoom(this);
    }
    return new Batch(at, found, bytes);
  }

  /** Never waits. Returns whether there is something to index. */
  synchronized boolean offer(Batch batch) {
    position = batch.position();
    if (closed || batch.changes().isEmpty()) {
      return false;
    }
    queue.add(batch);
    changes.addAndGet(batch.changes().size());
    node.queued(batch.bytes());
    return true;
  }

  /** Takes the batches up to a position. They count as backlog until they are {@link #done}. */
  synchronized Taken take(long through) {
    List<Batch> batches = new ArrayList<>();
    while (!queue.isEmpty() && queue.getFirst().position() <= through) {
      batches.add(queue.removeFirst());
    }
    return new Taken(batches, Math.min(position, through));
  }

  void done(Batch batch) {
    changes.addAndGet(-batch.changes().size());
    node.queued(-batch.bytes());
  }

  /** Drops what waits, and all that is offered from now on. */
  synchronized void close() {
    closed = true;
    take(Long.MAX_VALUE).batches().forEach(this::done);
  }

  /** Changes that are not indexed yet. */
  int changes() {
    return changes.get();
  }

  /** As {@link Follower#backlog}. */
  double backlog() {
    return Math.max((double) changes.get() / CHANGES_MAX, node.backlog());
  }

  /**
   * Whether the documents of some timelines are surely still what they were at a position.
   *
   * @param timelines none for all
   */
  boolean isUnchangedSince(long since, List<byte[]> timelines) {
    if (since < from || lastChangedAt <= since) {
      return since >= from;
    }
    for (byte[] timeline : timelines) {
      if (changedAt.get(place(timeline)) > since) {
        return false;
      }
    }
    return !timelines.isEmpty();
  }

  private static int place(byte[] timeline) {
    int hash = Arrays.hashCode(timeline);
    return (hash ^ (hash >>> 9) ^ (hash >>> 18)) & (PLACES - 1);
  }
}
