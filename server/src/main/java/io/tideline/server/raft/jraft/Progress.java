package io.tideline.server.raft.jraft;

import com.alipay.sofa.jraft.FSMCaller;
import com.alipay.sofa.jraft.core.BallotBox;
import com.alipay.sofa.jraft.core.NodeImpl;
import java.util.function.LongConsumer;

/** A started node's commit index and applied index, without the node's lock. */
public final class Progress {

  private final BallotBox commits;
  private final FSMCaller applier;

  public Progress(NodeImpl node) {
    this.commits = node.getBallotBox();
    this.applier = node.getFsmCaller();
  }

  public long committedIndex() {
    return commits.getLastCommittedIndex();
  }

  public long appliedIndex() {
    return applier.getLastAppliedIndex();
  }

  /** Called on the apply thread after entries of any kind, but not after a snapshot. */
  public void onApplied(LongConsumer listener) {
    applier.addLastAppliedLogIndexListener(listener::accept);
  }

  /** Has a follower apply committed entries of its log. Does nothing if its queue is full. */
  public void commit(long index) {
    if (index > committedIndex()) {
      var _ = commits.setLastCommittedIndex(index);
    }
  }
}
