package io.tideline.server.command.changes;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;

/**
 * Which timelines the newest log entries of one replica have given a note, so that a reader who
 * keeps up need not look at all timelines. It also wakes those who wait. It keeps nothing until a
 * reader asks.
 *
 * <p>Invariant: it has every note with an index in {@code (afterIndex, throughIndex]}.
 *
 * <p>Threading: safe for many threads; {@code this} guards the state.
 */
public final class RecentChanges {

  /** Some ten thousand timelines: seconds of a busy partition. */
  private static final long BYTES_MAX = 512 << 10;

  /** So that a node's many quiet partitions do not all fill their share. */
  private static final long AGE_MILLIS_MAX = 30_000;

  /** What an object or array takes beside its content. */
  private static final int OBJECT_BYTES = 24;

  private record Noted(long index, long timeMillis, List<byte[]> timelines) {
    long bytes() {
      long bytes = 3 * OBJECT_BYTES;
      for (byte[] timeline : timelines) {
        bytes += OBJECT_BYTES + timeline.length;
      }
      return bytes;
    }
  }

  private final Deque<Noted> entries = new ArrayDeque<>(0);
  private final Set<CountDownLatch> waiting = new HashSet<>();
  private long afterIndex;
  private long throughIndex;
  private long bytes;
  private boolean isWanted;

  /** Forgets all: the replica goes on from content that ends at this index. */
  public synchronized void restartAt(long index) {
    entries.clear();
    bytes = 0;
    afterIndex = index;
    throughIndex = index;
    wake();
  }

  /** Called for each log entry while the stream is on, before views show it. */
  public synchronized void add(long index, long timeMillis, List<byte[]> timelines) {
    throughIndex = index;
    if (!isWanted) {
      afterIndex = index;
    } else if (!timelines.isEmpty()) {
      entries.add(new Noted(index, timeMillis, timelines));
      bytes += entries.getLast().bytes();
    }
    while (!entries.isEmpty()
        && (bytes > BYTES_MAX || entries.getFirst().timeMillis < timeMillis - AGE_MILLIS_MAX)) {
      Noted oldest = entries.removeFirst();
      bytes -= oldest.bytes();
      afterIndex = oldest.index;
    }
  }

  /** The timelines with notes in {@code (after, through]}; empty if that is not known. */
  public Optional<NavigableSet<byte[]>> timelines(long after, long through) {
    List<Noted> found;
    synchronized (this) {
      isWanted = true;
      if (after < afterIndex || through > throughIndex) {
        return Optional.empty();
      }
      found = entries.reversed().stream().takeWhile(noted -> noted.index > after).toList();
    }
    NavigableSet<byte[]> timelines = new TreeSet<>(Arrays::compareUnsigned);
    found.stream()
        .filter(noted -> noted.index <= through)
        .forEach(noted -> timelines.addAll(noted.timelines));
    return Optional.of(timelines);
  }

  /** Has the latch opened at the next change. */
  public synchronized void watch(CountDownLatch news) {
    isWanted = true;
    waiting.add(news);
  }

  public synchronized void unwatch(CountDownLatch news) {
    waiting.remove(news);
  }

  /** Called once views show a change. */
  public synchronized void wake() {
    waiting.forEach(CountDownLatch::countDown);
    waiting.clear();
  }
}
