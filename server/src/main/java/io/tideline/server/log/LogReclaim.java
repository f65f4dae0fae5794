package io.tideline.server.log;

import io.tideline.lsm.Reclaimed;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentMap;
import org.jspecify.annotations.Nullable;

/**
 * Takes entries that no group needs off the disk. It ends the newest segment that has any, and
 * copies the live entries of all segments up to that one to the end of the log. The {@link
 * LogCollector} then deletes those segments, as it does any that are empty.
 *
 * <p>It copies a little after each batch, so that appends wait for milliseconds. All who ask during
 * one round share the next.
 *
 * <p>Threading: {@link #request} by any thread; the rest on the writer thread, with nothing staged.
 */
final class LogReclaim {

  private static final int STEP_BYTES = 1 << 20;

  /** Each is a read of its own. */
  private static final int STEP_ENTRIES = 1_000;

  private record Live(LogGroup group, long index) {}

  private final Segments segments;
  private final LogWriter writer;
  private final LogHolds holds;
  private final LogCounters counters;
  private final ConcurrentMap<Long, LogGroup> groups;

  // Guarded by this.
  private final List<CompletableFuture<Reclaimed>> next = new ArrayList<>();
  private @Nullable Throwable refusal;

  private final List<CompletableFuture<Reclaimed>> present = new ArrayList<>();

  /** The round under way ends when this segment is deleted. */
  private long lastSegment;

  private long bytesBefore;
  private long bytesCopied;

  /** What was live in {@link #listedSegment}, and has yet to be copied. */
  private final Deque<Live> toCopy = new ArrayDeque<>();

  private long listedSegment;

  LogReclaim(
      Segments segments,
      LogWriter writer,
      LogHolds holds,
      LogCounters counters,
      ConcurrentMap<Long, LogGroup> groups) {
    this.segments = segments;
    this.writer = writer;
    this.holds = holds;
    this.counters = counters;
    this.groups = groups;
  }

  synchronized CompletableFuture<Reclaimed> request() {
    if (refusal != null) {
      return CompletableFuture.failedFuture(refusal);
    }
    CompletableFuture<Reclaimed> done = new CompletableFuture<>();
    next.add(done);
    return done;
  }

  /** Whether a round is under way, which may wait for a segment to be deleted. */
  boolean isUnderWay() {
    return !present.isEmpty();
  }

  /**
   * Does a few milliseconds of work, if there is any.
   *
   * @return whether the next step should follow without a pause
   * @throws IOException as {@link LogCollector#collect}
   */
  boolean step() throws IOException {
    if (present.isEmpty()) {
      return takeRequests() && begin();
    }
    if (segments.count() == 0 || segments.oldest().number() > lastSegment) {
      Reclaimed reclaimed =
          new Reclaimed(Math.max(0, bytesBefore - segments.fileBytes()), bytesCopied);
      present.forEach(waiter -> waiter.complete(reclaimed));
      present.clear();
      return true;
    }
    Segment oldest = segments.oldest();
    if (oldest.liveEntries() == 0) {
      return false;
    }
    copySome(oldest);
    return true;
  }

  private synchronized boolean takeRequests() {
    present.addAll(next);
    next.clear();
    return !present.isEmpty();
  }

  private boolean begin() throws IOException {
    writer.forceUnforced(); // Only then are truncated prefixes given up.
    lastSegment = segments.lastWithGarbage();
    bytesBefore = segments.fileBytes();
    bytesCopied = 0;
    toCopy.clear();
    if (segments.count() > 0 && lastSegment == segments.newest().number()) {
      IOException full = writer.endSegment();
      if (full != null) {
        fail(full);
        return true;
      }
    }
    if (segments.count() > 0 && lastSegment >= segments.oldest().number()) {
      holds.wantGone(lastSegment);
    }
    return true;
  }

  private void copySome(Segment segment) throws IOException {
    writer.forceUnforced();
    if (toCopy.isEmpty() || listedSegment != segment.number()) {
      list(segment);
    }
    List<LogRequest.Copy> copies = new ArrayList<>();
    long bytes = 0;
    while (!toCopy.isEmpty() && bytes < STEP_BYTES && copies.size() < STEP_ENTRIES) {
      Live live = toCopy.removeFirst();
      if (live.group.index().isLiveIn(live.index, segment.number())) {
        LogEntry entry;
        try {
          entry = LogCollector.read(segment, live.group, live.index);
        } catch (IOException e) {
          fail(e);
          return;
        }
        copies.add(new LogRequest.Copy(live.group, live.index, entry, new CompletableFuture<>()));
        bytes += copies.getLast().bytes();
      }
    }
    for (LogRequest.Copy copy : copies) {
      writer.stage(copy);
    }
    writer.commit();
    for (LogRequest.Copy copy : copies) {
      if (copy.done().isCompletedExceptionally()) {
        fail(copy.done().exceptionNow());
      } else {
        counters.addRewrittenEntry();
        bytesCopied += copy.bytes();
      }
    }
  }

  private void list(Segment segment) {
    toCopy.clear();
    listedSegment = segment.number();
    for (LogGroup group : groups.values()) {
      group.index().liveIn(listedSegment).forEach(index -> toCopy.add(new Live(group, index)));
    }
  }

  private void fail(Throwable cause) {
    present.forEach(waiter -> waiter.completeExceptionally(cause));
    present.clear();
  }

  /** Fails all requests, also later ones: the writer thread ends. */
  void end(Throwable cause) {
    synchronized (this) {
      refusal = cause;
    }
    takeRequests();
    fail(cause);
  }
}
