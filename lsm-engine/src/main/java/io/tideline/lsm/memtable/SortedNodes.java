package io.tideline.lsm.memtable;

import io.tideline.lsm.MemoryOnly;
import io.tideline.lsm.memory.SlabArena;

/**
 * The nodes of a memtable in key order, sorted on demand and kept: appends do not pay for it, and a
 * walk pays for what is new since the last one.
 *
 * <p>Threading: safe; concurrent walks wait for one sort.
 */
final class SortedNodes {

  /** Up to this share of new nodes, looking up the place of each costs less than sorting all. */
  private static final int FEW_SHARE = 8;

  /** New nodes that an attempt to read from memory may sort: some hundred microseconds. */
  private static final int AT_ONCE_NODES_MAX = 256;

  private final SlabArena arena;
  private final NodeTable nodes;

  /** Written under the lock of this. The nodes that were added first, in key order. */
  private volatile int[] sorted = new int[0];

  SortedNodes(SlabArena arena, NodeTable nodes) {
    this.arena = arena;
    this.nodes = nodes;
  }

  /** Nodes in key order; those that came after a reader's limit show it no element. */
  int[] all() {
    int[] known = sorted;
    int unsorted = nodes.nodeCount() - known.length;
    if (unsorted > AT_ONCE_NODES_MAX) {
      MemoryOnly.beforeWaiting();
    }
    return unsorted > 0 ? sort() : known;
  }

  private synchronized int[] sort() {
    if (nodes.nodeCount() > sorted.length) {
      // A few new nodes are sorted alone: whoever looks for the cursors of a timeline walks here
      // too.
      boolean few = nodes.nodeCount() - sorted.length <= sorted.length / FEW_SHARE;
      int[] unsorted = nodes.nodesFrom(few ? sorted.length : 0);
      NodeSort.sort(arena, unsorted);
      sorted = few ? NodeSort.merge(arena, sorted, unsorted) : unsorted;
    }
    return sorted;
  }
}
