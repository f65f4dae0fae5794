package io.tideline.lsm.memtable;

import io.tideline.lsm.MemoryOnly;
import io.tideline.lsm.memory.SlabArena;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The nodes of one space of a memtable in key order, sorted on demand and kept: appends do not pay
 * for it, and a walk pays for what is new in its own space since the last one.
 *
 * <p>Threading: one writer; concurrent walks wait for one sort.
 */
final class SortedNodes {

  /** Up to this share of new nodes, looking up the place of each costs less than sorting all. */
  private static final int FEW_SHARE = 8;

  /** New nodes that an attempt to read from memory may sort: some hundred microseconds. */
  private static final int AT_ONCE_NODES_MAX = 256;

  private static final int[] NONE = {};

  private final SlabArena arena;

  /** The nodes in the order they were added, the first {@link #count}; written before that. */
  private volatile int[] added = NONE;

  private final AtomicInteger count = new AtomicInteger();

  /** Written under the lock of this. The nodes that were added first, in key order. */
  private volatile NodeList sorted = NodeList.EMPTY;

  SortedNodes(SlabArena arena) {
    this.arena = arena;
  }

  /** Adds a node whose fields are written. */
  void add(int node) {
    int size = count.get();
    if (size == added.length) {
      added = Arrays.copyOf(added, 2 * size + 1);
    }
    added[size] = node;
    count.setRelease(size + 1);
  }

  /** All nodes but the first {@code skipped}, in the order they were added: that of addresses. */
  int[] addedFrom(int skipped) {
    int size = count.get();
    return Arrays.copyOfRange(added, skipped, size);
  }

  /** Nodes in key order; those that came after a reader's limit show it no element. */
  NodeList all() {
    NodeList known = sorted;
    int unsorted = count.get() - known.size();
    if (unsorted > AT_ONCE_NODES_MAX) {
      MemoryOnly.beforeWaiting();
    }
    return unsorted > 0 ? sort() : known;
  }

  private synchronized NodeList sort() {
    int unsorted = count.get() - sorted.size();
    if (unsorted > sorted.size() / FEW_SHARE) {
      int[] all = addedFrom(0);
      NodeSort.sort(arena, all);
      sorted = NodeList.of(all);
    } else if (unsorted > 0) {
      sorted = NodeSort.insert(arena, sorted, addedFrom(sorted.size()));
    }
    return sorted;
  }
}
