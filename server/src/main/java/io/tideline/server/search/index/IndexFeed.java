package io.tideline.server.search.index;

import io.tideline.lsm.Follower;
import io.tideline.lsm.WriteBatch;
import io.tideline.lsm.disk.WatchedDisk;
import io.tideline.proto.v1.IndexKind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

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

  /** Waking an indexer costs more than a document, so a busy node does it only so often a tick. */
  static final int PROMPT_WAKE_UPS = 20;

  /** After that, so many changes collect first: a search waits some milliseconds for them. */
  static final int WAKE_UP_CHANGES = 256;

  /** Of the node's room for feeds, so much may collect. Far less than slows writers down. */
  private static final double WAKE_UP_BACKLOG = 0.03;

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
  private final WatchedDisk disk;
  private final AtomicLong queuedBytes = new AtomicLong();
  private final long from;
  private final AtomicInteger changes = new AtomicInteger();
  private volatile long lastChangedAt;
  private volatile boolean isIndexerStuck;

  // Guarded by this.
  private final ArrayDeque<Batch> queue = new ArrayDeque<>();
  private long position;

  private boolean closed;

  /** Null while it is not known, or there is no reader. */
  private @Nullable RecentChanges recent;

  /**
   * @param from it will be offered every batch after this position
   */
  IndexFeed(IndexKind kind, NodeIndexes node, WatchedDisk disk, long from) {
    this.kind = kind;
    this.node = node;
    this.disk = disk;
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
      }
    }
    if (!found.isEmpty()) {
      lastChangedAt = at;
      node.awaitRoom(this);
    }
    return new Batch(at, found, bytes);
  }

  /** Never waits. Returns whether to wake an indexer now; else the next {@link #tick} does. */
  synchronized boolean offer(Batch batch) {
    position = batch.position();
    if (closed || batch.changes().isEmpty()) {
      return false;
    }
    queue.add(batch);
    changes.addAndGet(batch.changes().size());
    queuedBytes.addAndGet(batch.bytes());
    node.queued(batch.bytes());
    track(batch);
    return node.batchesSinceTick.getAndIncrement() < PROMPT_WAKE_UPS
        || changes.get() >= WAKE_UP_CHANGES
        || node.backlog(isStranded()) >= WAKE_UP_BACKLOG;
  }

  /** Called every second. Returns whether there is something to index. */
  synchronized boolean tick() {

    return !queue.isEmpty();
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
    queuedBytes.addAndGet(-batch.bytes());
    node.queued(-batch.bytes());
  }

  /** Drops what waits, and all that is offered from now on. */
  synchronized void close() {
    closed = true;
    stopTracking();
    take(Long.MAX_VALUE).batches().forEach(this::done);
  }

  /** Changes that are not indexed yet. */
  int changes() {
    return changes.get();
  }

  /** Its own disk may be sound while its indexer waits for that of a cold file. */
  void setIndexerStuck(boolean isStuck) {
    isIndexerStuck = isStuck;
  }

  private boolean isStranded() {
    return isIndexerStuck || disk.isStalled();
  }

  /** Bytes that wait for a stalled disk. */
  long strandedBytes() {
    return isStranded() ? queuedBytes.get() : 0;
  }

  /** As {@link Follower#backlog}. */
  double backlog() {
    return Math.max((double) changes.get() / CHANGES_MAX, node.backlog(isStranded()));
  }

  /** Keeps track of the changes after a refresh, which has all that was taken. */
  synchronized void trackSince(long refreshed) {
    recent = new RecentChanges(refreshed);
    queue.forEach(this::track);
  }

  private void track(Batch batch) {
    if (recent != null && !recent.add(batch)) {
      stopTracking();
    }
  }

  synchronized void stopTracking() {
    recent = null;
  }

  /** Heap that {@link #stopTracking} would free. */
  synchronized long trackingBytes() {
    return recent == null ? 0 : recent.heapBytes();
  }

  /**
   * The changes that a search must add to a reader, for its documents to be those of some rows.
   * Empty if it needs a refresh.
   *
   * @param reader its position, and {@code rows} theirs
   * @param timelines that are searched; none for all
   */
  synchronized Optional<RecentChanges.Missing> missing(
      long reader, long rows, List<byte[]> timelines) {
    if (Math.max(from, lastChangedAt) <= Math.min(reader, rows)) {
      return Optional.of(RecentChanges.Missing.NOTHING);
    }
    return recent == null || recent.since() != reader || rows < reader || timelines.isEmpty()
        ? Optional.empty()
        : recent.claim(timelines);
  }
}
