package io.tideline.server.raft.jraft;

import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.core.Replicator;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.util.ThreadId;
import com.alipay.sofa.jraft.util.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Tells JRaft of heartbeats that it has neither sent nor received. Its timers are only postponed,
 * so it takes over as soon as such heartbeats stop.
 */
public final class Liveness {

  private Liveness() {}

  /** A follower has heard from its leader, so its election timeout begins anew. Under its lock. */
  public static void leaderHeard(NodeImpl follower) {
    follower.updateLastLeaderTimestamp(Utils.monotonicMs());
    if (follower.getElectionTimer().getTimeout() instanceof WheelTimers.Pending timeout) {
      timeout.restart();
    }
  }

  /** The next heartbeat to a member; null if none waits for its time. Under the leader's lock. */
  public static @Nullable NextHeartbeat nextHeartbeat(NodeImpl leader, PeerId member) {
    ThreadId id = leader.getReplicatorGroup().getReplicator(member);
    return id != null
            && id.getData() instanceof Replicator replicator
            && replicator.getHeartbeatTimer() instanceof WheelTimers.Once timer
            && !timer.isDone()
        ? new NextHeartbeat(replicator, timer)
        : null;
  }

  /** A heartbeat that JRaft has scheduled. It belongs to one term, as its replicator does. */
  public static final class NextHeartbeat {

    private final Replicator replicator;
    private final WheelTimers.Once timer;
    private final long foundMillis = Utils.monotonicMs();

    private NextHeartbeat(Replicator replicator, WheelTimers.Once timer) {
      this.replicator = replicator;
      this.timer = timer;
    }

    /**
     * The member has accepted another heartbeat, which was sent after this one was looked up.
     *
     * @param pauseMillis from that look-up until JRaft sends its own
     */
    public void replaced(long pauseMillis) {
      replicator.raiseLastRpcSendTimestamp(foundMillis);
      timer.postpone(foundMillis + pauseMillis - Utils.monotonicMs());
    }

    /** Sends it now if it was postponed. */
    public void resume() {
      if (timer.postponedToMillis() != Wheel.NOT_POSTPONED) {
        JRaftProcess.executor().execute(timer);
      }
    }
  }
}
