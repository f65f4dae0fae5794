package io.tideline.server.raft.barrier;

import io.tideline.server.clock.Scheduler;
import io.tideline.server.raft.jraft.JRaftProcess;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Runs a task at most so long after it was asked for. Requests that come meanwhile share that run,
 * so a busy node sets few timers.
 *
 * <p>Threading: safe for many threads.
 */
final class DelayedTask {
  private final long millis;
  private final Scheduler scheduler;
  private final Runnable task;
  private final AtomicBoolean isDue = new AtomicBoolean();

  DelayedTask(long millis, Scheduler scheduler, Runnable task) {
    this.millis = millis;
    this.scheduler = scheduler;
    this.task = task;
  }

  void request() {
    if (!isDue.get() && isDue.compareAndSet(false, true)) {
      JRaftProcess.executor().execute(this::runLater);
    }
  }

  private void runLater() {
    try {
      scheduler.sleep(millis);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    isDue.set(false);
    task.run();
  }
}
