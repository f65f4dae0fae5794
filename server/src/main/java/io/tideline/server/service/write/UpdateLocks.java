package io.tideline.server.service.write;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import io.tideline.lsm.MemoryOnly;
import io.tideline.server.pacing.ApplyWork;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Write;
import java.util.Arrays;
import java.util.concurrent.Callable;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Locks for writes that depend on what was read before, by timeline: those that come through this
 * node are carried out one after the other instead of overtaking each other until one gives up.
 * Other nodes have locks of their own, so nothing may depend on them but speed.
 *
 * <p>Each partition has its own: they are held while it answers, and one that stands still must not
 * keep the others waiting.
 */
public final class UpdateLocks {

  /** Of a partition: enough that updates of different timelines seldom share one. */
  private static final int LOCKS = 64;

  /** A lock is a semaphore, because another thread may finish a write. This is all of one. */
  private static final int ALL_PERMITS = Integer.MAX_VALUE;

  /** Plans a write under a lock. */
  public interface Plan<T> {
    /**
     * @param unlock gives the lock up before the write has finished; may run any number of times
     */
    Write<T> plan(Runnable unlock) throws Exception;
  }

  private record Stripe(long partitionId, int number) {}

  /** Weak, so that those of ended partitions go. Whoever holds or awaits a lock refers to it. */
  private final LoadingCache<Stripe, Semaphore> locks =
      CacheBuilder.newBuilder()
          .weakValues()
          .build(CacheLoader.from(() -> new Semaphore(ALL_PERMITS, true)));

  /** Plans a write under the timeline's lock, which it holds until it has finished. */
  public <T> Write<T> exclusive(
      long partitionId, byte[] timeline, CallContext context, Callable<Write<T>> plan)
      throws Exception {
    return locked(of(partitionId, timeline), ALL_PERMITS, context, _ -> plan.call());
  }

  /**
   * For operations that read nothing. They share the lock; without it, a stream of them would
   * overtake an edit or a recall every time.
   */
  public <T> Write<T> shared(long partitionId, byte[] timeline, CallContext context, Plan<T> plan)
      throws Exception {
    return locked(of(partitionId, timeline), 1, context, plan);
  }

  /**
   * Prepares a write for the wait that {@link ApplyWork costly ones} may have. It needs a thread,
   * whose context tells when its caller has gone, and others must not queue for its lock.
   */
  public static void beforeProposing(ApplyWork work, Runnable unlock) {
    if (work.isCostly()) {
      MemoryOnly.beforeWaiting();
      unlock.run();
    }
  }

  private static <T> Write<T> locked(Semaphore lock, int permits, CallContext context, Plan<T> plan)
      throws Exception {
    context.awaitPermits(lock, permits);
    AtomicInteger held = new AtomicInteger(permits);
    Runnable unlock = () -> lock.release(held.getAndSet(0));
    try {
      Write<T> write = plan.plan(unlock);
      if (MemoryOnly.isGivenUp()) {
        throw MemoryOnly.giveUp(); // The attempt would drop the write, and with it the lock.
      }
      return write.andFinally(unlock);
    } catch (Throwable e) {
      unlock.run();
      throw e;
    }
  }

  Semaphore of(long partitionId, byte[] timeline) {
    return locks.getUnchecked(
        new Stripe(partitionId, Math.floorMod(Arrays.hashCode(timeline), LOCKS)));
  }
}
