package io.tideline.server.raft.jraft;

import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.core.ReadOnlyServiceImpl;

/**
 * Reads of a node that wait for log entries to be applied. JRaft tells them of each entry, but not
 * of a snapshot.
 */
public final class WaitingReads {

  private WaitingReads() {}

  /** Tells readers what is applied. Called after a snapshot, also of a node that is starting. */
  public static void tell(NodeImpl node) {
    if (!(node.getReadOnlyService() instanceof ReadOnlyServiceImpl readers)) {
      return;
    }
    long applied;
    try {
      applied = node.getLastAppliedLogIndex();
    } catch (IllegalStateException ending) {
      // Nobody is told then, and whoever waits hears of the end. Thrown on, this would keep JRaft
      // from noting that the snapshot is loaded, and the node from ever ending.
      return;
    }
    readers.onApplied(applied);
  }
}
