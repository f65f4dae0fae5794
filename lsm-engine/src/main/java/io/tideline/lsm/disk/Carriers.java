package io.tideline.lsm.disk;

import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinWorkerThread;
import jdk.management.VirtualThreadSchedulerMXBean;

/**
 * Changes the number of carriers of virtual threads, which all nodes of a process share.
 *
 * <p>A higher parallelism only allows more. The JDK's pool starts one when a task enters an empty
 * queue, and no queue empties while all carriers are stuck. It also starts one when a worker
 * announces that it will block. So a thread that does nothing else makes that announcement.
 */
final class Carriers {
  static final long NONE_WAITS = -1;

  private static final String CARRIER_CLASS = "jdk.internal.misc.CarrierThread";
  private static final VirtualThreadSchedulerMXBean SCHEDULER =
      ManagementFactory.getPlatformMXBean(VirtualThreadSchedulerMXBean.class);

  static {
    // The starter is loaded early: when it is needed, a stuck thread may hold the lock of a jar.
    var _ = Starter.class;
  }

  private Carriers() {}

  /** A negative count takes back an earlier one. */
  static synchronized void add(int count) {
    SCHEDULER.setParallelism(SCHEDULER.getParallelism() + count);
    long needed = Math.min(count, SCHEDULER.getQueuedVirtualThreadCount());
    if (needed > 0) {
      pool().ifPresent(pool -> new Starter(pool, needed).start());
    }
  }

  /**
   * How many virtual threads the carriers have taken from the shared queues so far, or {@link
   * #NONE_WAITS}.
   */
  static long takenIfAnyWaits() {
    return SCHEDULER.getQueuedVirtualThreadCount() == 0
        ? NONE_WAITS
        : pool().map(ForkJoinPool::getStealCount).orElse(NONE_WAITS);
  }

  /** The carriers that run a virtual thread, or are held by one. */
  static int busy() {
    return SCHEDULER.getMountedVirtualThreadCount();
  }

  /** Empty if there is no carrier, and so none is stuck. */
  private static Optional<ForkJoinPool> pool() {
    ThreadGroup root = Thread.currentThread().getThreadGroup();
    while (root.getParent() != null) {
      root = root.getParent();
    }
    Thread[] threads = new Thread[2 * root.activeCount()];
    return Arrays.stream(threads, 0, root.enumerate(threads))
        .filter(thread -> thread.getClass().getName().equals(CARRIER_CLASS))
        .findAny()
        .map(carrier -> ((ForkJoinWorkerThread) carrier).getPool());
  }

  /** Never joins the pool, takes no task, and does not really block. */
  private static final class Starter extends ForkJoinWorkerThread
      implements ForkJoinPool.ManagedBlocker {
    private final long carriers;

    Starter(ForkJoinPool pool, long carriers) {
      super(pool);
      setName("tideline-carrier-starter");
      this.carriers = carriers;
    }

    @Override
    public void run() {
      try {
        for (long i = 0; i < carriers; i++) {
          ForkJoinPool.managedBlock(this);
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    @Override
    public boolean isReleasable() {
      return false;
    }

    @Override
    public boolean block() {
      return true;
    }
  }
}
