package io.tideline.server.raft.jraft;

import com.alipay.sofa.jraft.util.concurrent.FixedThreadsExecutorGroup;
import com.alipay.sofa.jraft.util.concurrent.SingleThreadExecutor;
import java.util.Collections;
import java.util.Iterator;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Runs the answers to one node's AppendEntries, in order for each follower. JRaft's own executors
 * wait on a monitor with a timeout, so each answer would wake two further threads of the JVM.
 */
public final class AnswerExecutors implements FixedThreadsExecutorGroup {
  /** JRaft asks once for each follower, and keeps what it gets. */
  @Override
  public SingleThreadExecutor next() {
    Executor ordered = OrderedExecutors.one(JRaftProcess.executor());
    return new SingleThreadExecutor() {
      @Override
      public void execute(Runnable task) {
        ordered.execute(task);
      }

      @Override
      public boolean shutdownGracefully() {
        return true;
      }

      @Override
      public boolean shutdownGracefully(long timeout, TimeUnit unit) {
        return true;
      }
    };
  }

  @Override
  public void execute(int index, Runnable task) {
    throw new UnsupportedOperationException("JRaft's client only asks for the next executor");
  }

  /** An idle executor has no thread, so there is nothing to list or to end. */
  @Override
  public Iterator<SingleThreadExecutor> iterator() {
    return Collections.emptyIterator();
  }

  @Override
  public boolean shutdownGracefully() {
    return true;
  }

  @Override
  public boolean shutdownGracefully(long timeout, TimeUnit unit) {
    return true;
  }
}
