package com.alipay.sofa.jraft.util;

import com.lmax.disruptor.AlertException;
import com.lmax.disruptor.Sequence;
import com.lmax.disruptor.SequenceBarrier;
import com.lmax.disruptor.WaitStrategy;
import java.lang.invoke.VarHandle;
import java.util.concurrent.locks.LockSupport;

/**
 * Parks the one consumer of a ring. Disruptor's own strategies wait on a monitor, and the JVM wakes
 * virtual threads from monitors through one further thread.
 */
final class ParkingWait implements WaitStrategy {
  private volatile Thread waiter;

  @Override
  public long waitFor(long sequence, Sequence cursor, Sequence dependent, SequenceBarrier barrier)
      throws AlertException, InterruptedException {
    waiter = Thread.currentThread();
    try {
      // With the fence below: the producer sees the waiter, or the waiter sees the cursor.
      VarHandle.fullFence();
      while (cursor.get() < sequence) {
        barrier.checkAlert();
        LockSupport.park(this);
        if (Thread.interrupted()) {
          throw new InterruptedException();
        }
      }
      return cursor.get();
    } finally {
      waiter = null;
    }
  }

  @Override
  public void signalAllWhenBlocking() {
    VarHandle.fullFence();
    LockSupport.unpark(waiter);
  }
}
