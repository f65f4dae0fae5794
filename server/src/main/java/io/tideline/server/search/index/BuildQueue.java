package io.tideline.server.search.index;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.Set;

/**
 * Lets the builds of a node read their slices in turn, a few at a time. So the other indexers are
 * free for writes, flushes and searches, however many indexes are being built.
 *
 * <p>Threading: safe for many threads.
 */
final class BuildQueue {

  // Guarded by this.
  private final SequencedSet<PartitionIndex> waiting = new LinkedHashSet<>();
  private final Set<PartitionIndex> granted = new HashSet<>();
  private final int atOnce;

  BuildQueue(int atOnce) {
    this.atOnce = atOnce;
  }

  /** Whether an index may read a slice in the turn that it begins. */
  synchronized boolean isGranted(PartitionIndex index) {
    return granted.contains(index);
  }

  /**
   * Called at the end of a turn, and when an index is closed.
   *
   * @param hasRead whether it has used its grant, or gives it back
   * @param goesOn whether it has more to read
   */
  void turnEnded(PartitionIndex index, boolean hasRead, boolean goesOn) {
    List<PartitionIndex> due = new ArrayList<>();
    synchronized (this) {
      if (hasRead || !goesOn) {
        granted.remove(index);
        waiting.remove(index);
      }
      if (goesOn && !granted.contains(index)) {
        waiting.add(index);
      }
      while (granted.size() < atOnce && !waiting.isEmpty()) {
        due.add(waiting.removeFirst());
        granted.add(due.getLast());
      }
    }
    due.forEach(PartitionIndex::schedule);
  }
}
