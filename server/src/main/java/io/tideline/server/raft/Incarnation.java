package io.tideline.server.raft;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.closure.ReadIndexClosure;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.option.ReadOnlyOption;
import io.tideline.server.raft.barrier.GroupBarrier;
import io.tideline.server.raft.election.MemberNode;
import io.tideline.server.raft.storage.GroupLogStorage;
import io.tideline.server.raft.transport.SharedClient;
import io.tideline.server.replica.RaftGroup;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A JRaft node with what was made for it alone. */
record Incarnation(
    MemberNode node,
    SharedClient client,
    GroupLogStorage logStorage,
    GroupStateMachine stateMachine,
    GroupBarrier barrier) {

  private static final byte[] NO_CONTEXT = new byte[0];

  /** What JRaft answers during a hand-over or a split, unlike a timeout or a lost link. */
  private static final Set<RaftError> PASSING_ERRORS =
      EnumSet.of(
          RaftError.EBUSY,
          RaftError.EAGAIN,
          RaftError.EPERM,
          RaftError.ENOENT,
          RaftError.ENODESHUTDOWN,
          RaftError.ESTOP);

  /** Ends the node and waits for its threads. */
  void end() throws InterruptedException {
    logStorage.stopWaiting();
    node.shutdown();
    barrier.close();
    stateMachine.abandonFlush();
    node.join();
  }

  /** Asks for a read index, as {@link io.tideline.server.replica.RaftGroup#readIndex}. */
  void readIndex(ReadOnlyOption how, Consumer<@Nullable String> done) {
    try {
      node.readIndex(
          how,
          NO_CONTEXT,
          new ReadIndexClosure() {
            @Override
            public void run(Status status, long index, byte[] context) {
              done.accept(status.isOk() ? null : problemOf(status));
            }
          });
    } catch (IllegalStateException e) {
      done.accept(RaftGroup.PASSING + "the partition's Raft node has been shut down");
    }
  }

  private static String problemOf(Status status) {
    return PASSING_ERRORS.contains(status.getRaftError())
        ? RaftGroup.PASSING + status
        : status.toString();
  }
}
