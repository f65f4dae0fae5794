package io.tideline.server.service.write;

import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.stream.Stream;

/**
 * Locks for writes that depend on what was read before, by timeline: those that come through this
 * node are carried out one after the other instead of overtaking each other until one gives up.
 * Other nodes have locks of their own, so nothing may depend on them but speed.
 *
 * <p>Each partition has its own: they are held while it answers, and one that stands still must not
 * keep the others waiting.
 */
public final class UpdateLocks {

  /** Of a partition: enough that updates of different timelines seldom share one. */
  private static final int LOCKS = 64;

  private final Map<Long, ReadWriteLock[]> byPartition = new ConcurrentHashMap<>();

  /** The lock for the updates of a timeline. */
  public Lock of(long partitionId, byte[] timeline) {
    return both(partitionId, timeline).writeLock();
  }

  /**
   * That lock as the write lock. Operations that read nothing share the read lock, because a stream
   * of them would overtake an edit or a recall every time.
   */
  ReadWriteLock both(long partitionId, byte[] timeline) {
    ReadWriteLock[] locks = byPartition.computeIfAbsent(partitionId, id -> make());
    return locks[Math.floorMod(Arrays.hashCode(timeline), LOCKS)];
  }

  private static ReadWriteLock[] make() {
    return Stream.generate(() -> new ReentrantReadWriteLock(true))
        .limit(LOCKS)
        .toArray(ReadWriteLock[]::new);
  }
}
