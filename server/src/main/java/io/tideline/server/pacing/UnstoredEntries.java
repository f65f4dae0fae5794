package io.tideline.server.pacing;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Counts the entries that the groups of a node have applied before its own log has them. The other
 * members are a majority without this one, so its disk holds nobody up; but the entries stay on the
 * heap until it has them. Before they are applied, others count them.
 *
 * <p>Threading: safe for many threads.
 */
public final class UnstoredEntries {

  private final long bytesMax;
  private final AtomicLong bytes = new AtomicLong();
  private final AtomicBoolean wasFull = new AtomicBoolean();

  /** Those of which something is counted. */
  private final Set<Group> groups = ConcurrentHashMap.newKeySet();

  /**
   * @param bytesMax of all groups together; above it the node is to take no more entries
   */
  public UnstoredEntries(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  /**
   * Adds a group.
   *
   * @param storedIndex the last entry that is durable in its log here
   */
  public Group join(LongSupplier storedIndex) {
    return new Group(storedIndex);
  }

  /** Whether there are too many. Cheap while there are not. */
  public boolean isFull() {
    if (bytes.get() <= bytesMax) {
      return false;
    }
    groups.forEach(Group::forgetStored);
    boolean isFull = bytes.get() > bytesMax;
    if (isFull) {
      wasFull.set(true);
    }
    return isFull;
  }

  /** Whether it was found full at any time since the last call. */
  public boolean sample() {
    boolean isFull = isFull();
    return wasFull.getAndSet(false) || isFull;
  }

  /** Bytes that were not stored when it was last looked at. */
  public long bytes() {
    return bytes.get();
  }

  public long bytesMax() {
    return bytesMax;
  }

  private record Applied(long index, long size) {}

  /** One group's part. */
  public final class Group {
    private final LongSupplier storedIndex;

    /** Guarded by this. */
    private final Deque<Applied> counted = new ArrayDeque<>();

    private Group(LongSupplier storedIndex) {
      this.storedIndex = storedIndex;
    }

    /** An entry of so many bytes is applied; indexes ascend. */
    public synchronized void applied(long index, long size) {
      long stored = storedIndex.getAsLong();
      forgetUpTo(stored);
      if (index > stored) {
        counted.add(new Applied(index, size));
        bytes.addAndGet(size);
        groups.add(this);
      }
    }

    /** The group applies nothing more, and keeps nothing. */
    public synchronized void leave() {
      forgetUpTo(Long.MAX_VALUE);
    }

    private synchronized void forgetStored() {
      forgetUpTo(storedIndex.getAsLong());
    }

    private void forgetUpTo(long index) {
      while (!counted.isEmpty() && counted.getFirst().index() <= index) {
        bytes.addAndGet(-counted.removeFirst().size());
        if (counted.isEmpty()) {
          groups.remove(this);
        }
      }
    }
  }
}
