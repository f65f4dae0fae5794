package io.tideline.client;

import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The client's threads: as many as there are tasks, since the application's callbacks run in them
 * and may block, and one for delays, which only hands tasks over and therefore never blocks.
 *
 * <p>To wake a thread costs more than most tasks. So tasks wait in a queue, and while one is there
 * a thread is on its way to it; a thread that has finished a task takes the next. So no task waits
 * for another that blocks, and a busy client wakes a thread for many.
 *
 * <p>No task is ever refused or lost: who waits for an answer would wait for ever. If the process
 * can have no further thread, the task is tried again until one is free; one thread is always kept.
 *
 * <p>Thread-safe.
 */
final class ClientExecutor implements BatchExecutor, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(ClientExecutor.class);

  private static final long THREAD_IDLE_SECONDS = 30;

  /** Between two attempts to get a thread for a task. */
  private static final long NO_THREAD_MILLIS = 10;

  private final ThreadPoolExecutor pool;
  private final ScheduledThreadPoolExecutor timer;
  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

  /** Threads that will look into the queue before they run a task. Never too high. */
  private final AtomicInteger coming = new AtomicInteger();

  ClientExecutor() {
    this(
        ClientThreads.factory("tideline-client-io"),
        ClientThreads.factory("tideline-client-timer"));
  }

  ClientExecutor(ThreadFactory threads, ThreadFactory timerThread) {
    this.pool =
        new ThreadPoolExecutor(
            1,
            Integer.MAX_VALUE,
            THREAD_IDLE_SECONDS,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            threads);
    this.timer = new ScheduledThreadPoolExecutor(1, timerThread);
    timer.setRemoveOnCancelPolicy(true);
    timer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    // Now, while an application still can be told that there is no thread for them.
    timer.prestartAllCoreThreads();
    pool.prestartAllCoreThreads();
  }

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
    callThread();
  }

  @Override
  public void executeAll(List<Runnable> batch) {
    if (tasks.addAll(batch)) {
      callThread();
    }
  }

  private void callThread() {
    if (coming.get() == 0 && coming.compareAndSet(0, 1)) {
      startThread();
    }
  }

  private void comesNoMore() {
    coming.updateAndGet(threads -> Math.max(0, threads - 1));
  }

  private boolean hasSeveralTasks() {
    Iterator<Runnable> queued = tasks.iterator();
    if (queued.hasNext()) {
      var unused = queued.next();
    }
    return queued.hasNext();
  }

  /**
   * A thread that is woken often takes the processor of the one that woke it. So a thread calls the
   * next before it takes a task, and counts as coming meanwhile: if it loses its processor, no task
   * is left behind with it, and the next need not wake a third.
   */
  private void work() {
    if (hasSeveralTasks() && coming.compareAndSet(1, 2)) {
      startThread();
    }
    comesNoMore();
    for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
      if (!tasks.isEmpty()) {
        callThread();
      }
      task.run();
      var unused = Thread.interrupted(); // What a callback has left is not for the next.
    }
  }

  private void startThread() {
    try {
      pool.execute(this::work);
    } catch (OutOfMemoryError noThread) {
      LOG.warn("cannot start a thread for an answer; retrying", noThread);
      try {
        var unused = timer.schedule(this::startThread, NO_THREAD_MILLIS, TimeUnit.MILLISECONDS);
      } catch (RejectedExecutionException closed) {
        comesNoMore(); // The next task tries again.
      }
    }
  }

  /** Runs the task once after the delay, unless it is cancelled before it begins. */
  ClientClock.Timer schedule(long delayNanos, Runnable task) {
    AtomicBoolean settled = new AtomicBoolean();
    Runnable once =
        () -> {
          if (settled.compareAndSet(false, true)) {
            task.run();
          }
        };
    var future = timer.schedule(() -> execute(once), delayNanos, TimeUnit.NANOSECONDS);
    return () -> {
      settled.set(true);
      future.cancel(false);
    };
  }

  /** Drops what is scheduled, and lets threads end as soon as they have nothing to do. */
  @Override
  public void close() {
    timer.shutdownNow();
    coming.set(0); // A second attempt to get one may just have been dropped.
    if (!tasks.isEmpty()) {
      callThread();
    }
    pool.setCorePoolSize(0);
    pool.setKeepAliveTime(1, TimeUnit.MILLISECONDS);
  }
}
