package io.tideline.server.raft.jraft;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.conf.ConfigurationEntry;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.error.RaftError;
import org.jspecify.annotations.Nullable;

/**
 * What a node knows of its group.
 *
 * @param term the newest it has seen
 * @param membership in force for counting its quorum; another object after every change, and after
 *     every snapshot
 */
public record NodeFacts(long term, ConfigurationEntry membership) {

  public static NodeFacts of(NodeImpl node) {
    return new NodeFacts(node.getCurrentTerm(), node.getConf());
  }

  /**
   * What a leader has committed, and may have told the others. {@link
   * NodeImpl#getLastCommittedIndex} is only what its applying thread has heard of.
   */
  public static long committedIndex(NodeImpl node) {
    return node.getBallotBox().getLastCommittedIndex();
  }

  /**
   * Who is in the group at an index behind the last snapshot; null if nothing says. It is known
   * before the log has it on disk: a leader may apply entries that only its followers have stored.
   */
  public static @Nullable ConfigurationEntry membershipAt(NodeImpl node, long index) {
    return node.getLogManager().getConfiguration(index);
  }

  /** Has a node begin to wait for a leader, which JRaft leaves out for one that was a learner. */
  public static void startElections(NodeImpl node) {
    node.increaseTermTo(
        node.getCurrentTerm(), new Status(RaftError.ENEWLEADER, "this member votes now"));
  }

  /**
   * Has a node that does not lead take only what it has applied for committed, until its leader
   * tells of more. Under the node's write lock.
   */
  public static void forgetCommitted(NodeImpl node) {
    node.getBallotBox().resetLastCommittedIndex(node.getLastAppliedLogIndex());
  }

  /**
   * Whether the same members count the quorum as then, and did so all the time.
   *
   * <p>In one term it is enough that they are the same now: a leader that changed them and changed
   * them back has had entries of its own committed in between, so it did lead then.
   */
  @SuppressWarnings("ReferenceEquality") // The node replaces the object whenever they change.
  public boolean hasMembersOf(NodeFacts then) {
    if (!membership.isStable() || !then.membership.isStable()) {
      return false;
    }
    return membership == then.membership
        || (term == then.term && membership.getConf().equals(then.membership.getConf()));
  }
}
