package io.tideline.server.job;

import com.google.common.base.Throwables;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Runs a bounded number of tasks beside the thread that starts them, and passes their first failure
 * on to it. No task outlives {@link #close}.
 *
 * <p>Threading: confined.
 */
public final class TaskGroup implements AutoCloseable {

  public interface Task {
    void run() throws IOException, InterruptedException;
  }

  public interface ItemTask<T> {
    void run(T item) throws IOException, InterruptedException;
  }

  private final int tasksMax;
  private final ExecutorService pool;
  private final CompletionService<Task> ended;
  private int running;

  /**
   * @param threads platform threads for much file I/O, which would occupy the carriers that serve
   *     calls; virtual ones for tasks that mostly wait
   */
  public TaskGroup(Thread.Builder threads, int tasksMax) {
    this.tasksMax = tasksMax;
    this.pool = Executors.newFixedThreadPool(tasksMax, threads.factory());
    this.ended = new ExecutorCompletionService<>(pool);
  }

  /** Runs a task for each item. The first failure or an interrupt ends the others. */
  public static <T> void forEach(
      Thread.Builder threads, int tasksMax, List<T> items, ItemTask<T> task)
      throws IOException, InterruptedException {
    try (TaskGroup group = new TaskGroup(threads, tasksMax)) {
      for (T item : items) {
        group.start(() -> task.run(item));
      }
      group.join();
    }
  }

  /** Waits until there is room for another task. */
  public void start(Task task) throws IOException, InterruptedException {
    awaitAtMost(tasksMax - 1);
    running++;
    var _ =
        ended.submit(
            () -> {
              task.run();
              return task;
            });
  }

  /** Waits for all tasks. */
  public void join() throws IOException, InterruptedException {
    awaitAtMost(0);
  }

  private void awaitAtMost(int tasks) throws IOException, InterruptedException {
    for (; running > tasks; running--) {
      try {
        ended.take().get();
      } catch (ExecutionException e) {
        Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
        Throwables.throwIfInstanceOf(cause, IOException.class);
        Throwables.throwIfInstanceOf(cause, InterruptedException.class);
        Throwables.throwIfInstanceOf(cause, RuntimeException.class);
        throw new IllegalStateException("a defect in a task", cause);
      }
    }
  }

  /** Interrupts the tasks that still run, and waits for them. */
  @Override
  public void close() {
    pool.shutdownNow();
    pool.close();
  }
}
