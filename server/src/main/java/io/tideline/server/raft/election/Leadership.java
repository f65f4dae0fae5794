package io.tideline.server.raft.election;

import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.conf.ConfigurationEntry;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.core.State;
import io.tideline.server.raft.jraft.NodeFacts;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Whether a leader's state shows all that its group has committed, so that it can be read without a
 * read index.
 *
 * <p>Threading: safe for many threads. "The lock" is the node's, by {@link
 * MemberNode#unlessLocked}.
 */
public final class Leadership {
  private final NodeImpl node;
  private final @Nullable LeaderLease lease;
  private final ShortLease shortLease;

  /** The last term in which the node has asked another one to take over. It has no lease then. */
  private final LongSupplier handedOverTerm;

  Leadership(
      NodeImpl node,
      @Nullable LeaderLease lease,
      ShortLease shortLease,
      LongSupplier handedOverTerm) {
    this.node = node;
    this.lease = lease;
    this.shortLease = shortLease;
    this.handedOverTerm = handedOverTerm;
  }

  /**
   * As {@link io.tideline.server.replica.RaftGroup#isAloneAndCurrent}. Under the lock.
   *
   * @param ledTerm in which it has committed an entry; before that its commit index may be too low
   */
  public boolean isAloneAndCurrent(long ledTerm) {
    return leadsUnopposed(ledTerm, _ -> false, /* needsCommitted= */ true);
  }

  /** As {@link io.tideline.server.replica.RaftGroup#isCurrentAtOnce}. Under the lock. */
  public boolean showsAllAnswered(long ledTerm, boolean byLease) {
    return leadsUnopposed(ledTerm, now -> byLease && holdsLease(now), /* needsCommitted= */ false);
  }

  /**
   * Whether it has other voters, and is current unless one of them leads by now. Under the lock.
   */
  public boolean leadsOthersAndIsCurrent(long ledTerm) {
    return node.getConf().getConf().size() > 1
        && leadsUnopposed(ledTerm, _ -> true, /* needsCommitted= */ true);
  }

  /** As {@link io.tideline.server.replica.RaftGroup#isCurrentByShortLease}. Under the lock. */
  public boolean isCurrentByShortLease(long ledTerm) {
    return leadsUnopposed(ledTerm, now -> holdsShortLeaseIn(0, now), /* needsCommitted= */ false);
  }

  /**
   * Whether it leads, and needs a message to have its short lease after so long. Under the lock.
   */
  public boolean needsShortLeaseRenewed(long millis) {
    NodeFacts now = NodeFacts.of(node);
    return node.getNodeState() == State.STATE_LEADER
        && handedOverTerm.getAsLong() != now.term()
        && !holdsShortLeaseIn(millis, now);
  }

  private boolean holdsShortLeaseIn(long millis, NodeFacts facts) {
    return handedOverTerm.getAsLong() != facts.term()
        && shortLease
            .asLeader()
            .isHeldIn(
                millis, facts.term(), facts.membership().getConf().getPeers(), node.getServerId());
  }

  private boolean leadsUnopposed(
      long ledTerm, Predicate<NodeFacts> isLeased, boolean needsCommitted) {
    if (node.getNodeState() != State.STATE_LEADER) {
      return false;
    }
    NodeFacts now = NodeFacts.of(node);
    Configuration voters = now.membership().getConf();
    try {
      return now.term() == ledTerm
          && now.membership().isStable()
          && (voters.size() == 1 || isLeased.test(now))
          && voters.contains(node.getServerId())
          && (NodeFacts.committedIndex(node) <= node.getLastAppliedLogIndex()
              || (!needsCommitted && hasAppliedAllThatOthersHave(now.membership())));
    } catch (IllegalStateException stoppedMeanwhile) {
      return false;
    }
  }

  /** What follows the entry that has left this member alone is applied and read only here. */
  private boolean hasAppliedAllThatOthersHave(ConfigurationEntry membership) {
    return membership.getConf().size() == 1
        && membership.getConf().getLearners().isEmpty()
        && membership.getId().getIndex() <= node.getLastAppliedLogIndex();
  }

  boolean holdsLease(NodeFacts facts) {
    return lease != null
        && handedOverTerm.getAsLong() != facts.term()
        && lease.isHeld(facts.term(), facts.membership().getConf().getPeers(), node.getServerId());
  }
}
