package io.tideline.server.raft.jraft;

import com.alipay.sofa.jraft.FSMCaller;
import com.alipay.sofa.jraft.ReadOnlyService;
import com.alipay.sofa.jraft.ReplicatorGroup;
import com.alipay.sofa.jraft.core.BallotBox;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.core.ReadOnlyServiceImpl;
import com.alipay.sofa.jraft.core.Replicator;
import com.alipay.sofa.jraft.storage.LogManager;
import com.alipay.sofa.jraft.util.RepeatedTimer;
import com.alipay.sofa.jraft.util.timer.Timeout;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import org.jspecify.annotations.Nullable;

/**
 * All private fields of JRaft that Tideline reads or writes. The compiler checks none of them, so
 * {@link JRaftVersion} allows only the version that has them.
 */
final class PrivateFields {

  private static final VarHandle LOG = field(NodeImpl.class, "logManager", LogManager.class);
  private static final VarHandle APPLIER = field(NodeImpl.class, "fsmCaller", FSMCaller.class);
  private static final VarHandle SERVICE =
      field(NodeImpl.class, "readOnlyService", ReadOnlyService.class);
  private static final VarHandle SCANNER =
      field(ReadOnlyServiceImpl.class, "scheduledExecutorService", ScheduledExecutorService.class);
  private static final VarHandle COMMITTED =
      field(BallotBox.class, "lastCommittedIndex", long.class);
  private static final VarHandle WAITER = field(BallotBox.class, "waiter", FSMCaller.class);
  private static final VarHandle LEADER_HEARD =
      field(NodeImpl.class, "lastLeaderTimestamp", long.class);
  private static final VarHandle ELECTION_TIMER =
      field(NodeImpl.class, "electionTimer", RepeatedTimer.class);
  private static final VarHandle TIMEOUT = field(RepeatedTimer.class, "timeout", Timeout.class);
  private static final VarHandle REPLICATORS =
      field(NodeImpl.class, "replicatorGroup", ReplicatorGroup.class);
  private static final VarHandle HEARTBEAT_TIMER =
      field(Replicator.class, "heartbeatTimer", ScheduledFuture.class);
  private static final VarHandle LAST_SENT =
      field(Replicator.class, "lastRpcSendTimestamp", long.class);

  private PrivateFields() {}

  static LogManager logManager(NodeImpl node) {
    return (LogManager) LOG.get(node);
  }

  static FSMCaller applier(NodeImpl node) {
    return (FSMCaller) APPLIER.get(node);
  }

  /** Null while the node is starting. */
  static @Nullable ReadOnlyServiceImpl readOnlyService(NodeImpl node) {
    return (@Nullable ReadOnlyServiceImpl) SERVICE.get(node);
  }

  /** The executor that polls for waiting reads, of a node that has started. */
  static ScheduledExecutorService scanner(NodeImpl node) {
    return (ScheduledExecutorService) SCANNER.get(SERVICE.get(node));
  }

  static void setLastCommittedIndex(BallotBox commits, long index) {
    COMMITTED.setVolatile(commits, index);
  }

  /** The queue that a ballot box tells of commits. */
  static FSMCaller waiter(BallotBox commits) {
    return (FSMCaller) WAITER.get(commits);
  }

  static void setWaiter(BallotBox commits, FSMCaller waiter) {
    WAITER.setVolatile(commits, waiter);
  }

  static void setLastLeaderTimestamp(NodeImpl node, long millis) {
    LEADER_HEARD.setVolatile(node, millis);
  }

  /** Null while the election timer is stopped. */
  static @Nullable Timeout electionTimeout(NodeImpl node) {
    return (@Nullable Timeout) TIMEOUT.getVolatile((RepeatedTimer) ELECTION_TIMER.get(node));
  }

  static ReplicatorGroup replicators(NodeImpl node) {
    return (ReplicatorGroup) REPLICATORS.get(node);
  }

  /** Null once the replicator has stopped. */
  static @Nullable ScheduledFuture<?> heartbeatTimer(Replicator replicator) {
    return (@Nullable ScheduledFuture<?>) HEARTBEAT_TIMER.getVolatile(replicator);
  }

  /** In a race with JRaft the earlier time may stay, which claims less. */
  static void raiseLastRpcSendTimestamp(Replicator replicator, long millis) {
    if ((long) LAST_SENT.getVolatile(replicator) < millis) {
      LAST_SENT.setVolatile(replicator, millis);
    }
  }

  private static VarHandle field(Class<?> owner, String name, Class<?> type) {
    try {
      return MethodHandles.privateLookupIn(owner, MethodHandles.lookup())
          .findVarHandle(owner, name, type);
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }
}
