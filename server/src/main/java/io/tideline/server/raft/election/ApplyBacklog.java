package io.tideline.server.raft.election;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Counts the entries that the groups of a node took from their leaders and have not applied yet.
 * JRaft keeps them on the heap, up to a limit for each group; here is one for all. It matters when
 * this node's disk takes the log but not the flushes: applying waits for memory then, and the
 * leaders send on.
 *
 * <p>Threading: safe for many threads. No other lock is taken under a group's.
 */
public final class ApplyBacklog {

  private final long bytesMax;
  private final AtomicLong bytes = new AtomicLong();
  private final Set<Group> groups = ConcurrentHashMap.newKeySet();

  /**
   * @param bytesMax of all groups together; beyond it each group still gets its share of it, or one
   *     request at a time
   */
  public ApplyBacklog(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  /**
   * Adds a group.
   *
   * @param appliedIndex the last entry the group has applied; throws IllegalStateException once the
   *     group has ended
   */
  Group join(LongSupplier appliedIndex) {
    Group group = new Group(appliedIndex);
    groups.add(group);
    return group;
  }

  /** Bytes that were not applied when it was last looked at. */
  long bytes() {
    return bytes.get();
  }

  /** Entries of one request. */
  private record Taken(long lastIndex, long size) {}

  /** One group's part. */
  final class Group {
    private final LongSupplier appliedIndex;

    // Guarded by this.
    private final Deque<Taken> taken = new ArrayDeque<>();
    private long takenBytes;
    private boolean ended;

    /** Up to here entries are applied without another word from the leader. */
    private long committedIndex;

    private Group(LongSupplier appliedIndex) {
      this.appliedIndex = appliedIndex;
    }

    /**
     * Counts the entries of a request if there is room. They replace all that was taken after the
     * entry before them.
     *
     * <p>Each group always has its share of the room. And it takes more while nothing waits but to
     * be committed: after a start the leader may commit none of them before this member has all.
     *
     * @param previousIndex of the entry before them
     * @param committed the last entry that is committed, as the request says
     * @return whether they may be taken
     */
    boolean take(long previousIndex, int count, long size, long committed) {
      if (bytes.get() + size > bytesMax) {
        groups.forEach(Group::forgetApplied);
      }
      synchronized (this) {
        giveBack(previousIndex);
        forgetApplied();
        if (!taken.isEmpty()
            && bytes.get() + size > bytesMax
            && takenBytes + size > bytesMax / Math.max(1, groups.size())
            && applied() < committedIndex) {
          return false;
        }
        long last = previousIndex + count;
        committedIndex = Math.max(committedIndex, Math.min(committed, last));
        if (!ended) {
          taken.add(new Taken(last, size));
          add(size);
        }
        return true;
      }
    }

    /** Entries after this one are not kept: they are replaced, or were refused after all. */
    synchronized void giveBack(long previousIndex) {
      while (!taken.isEmpty() && taken.getLast().lastIndex() > previousIndex) {
        add(-taken.removeLast().size());
      }
    }

    private void add(long size) {
      takenBytes += size;
      bytes.addAndGet(size);
    }

    private synchronized void forgetApplied() {
      if (taken.isEmpty()) {
        return;
      }
      long applied = applied();
      while (!taken.isEmpty() && taken.getFirst().lastIndex() <= applied) {
        add(-taken.removeFirst().size());
      }
    }

    private long applied() {
      try {
        return appliedIndex.getAsLong();
      } catch (IllegalStateException ended) {
        return Long.MAX_VALUE;
      }
    }

    /** The group has ended. */
    void leave() {
      groups.remove(this);
      synchronized (this) {
        ended = true;
        add(-takenBytes);
        taken.clear();
      }
    }
  }
}
