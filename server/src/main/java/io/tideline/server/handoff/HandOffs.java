package io.tideline.server.handoff;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Holds back what a thread hands to others, until it has finished a batch of its own work.
 *
 * <p>A network thread reads five log entries. If the first woke the log's writer, that would sync
 * it alone, and might even take the reader's processor. So the writer is woken once, after the
 * fifth.
 *
 * <p>Threading: a batch is confined to the thread that gathers it.
 */
public final class HandOffs {

  /** A batch of a thread's own work. */
  public interface Work<X extends Exception> {
    void run() throws X;
  }

  private static final ScopedValue<HandOffs> GATHERING = ScopedValue.newInstance();
  private static final Executor SAME_THREAD = Runnable::run;

  private final Map<Executor, List<Runnable>> held = new LinkedHashMap<>();

  /** The executors whose tasks run before those of the others. */
  private final Set<Executor> leading = new HashSet<>();

  private HandOffs() {}

  /**
   * Runs work, and then makes its hand-offs. So it must not wait for what they set off. Within
   * another batch, they are held until that one ends.
   */
  public static <X extends Exception> void gather(Work<X> work) throws X {
    if (isGathering()) {
      work.run();
      return;
    }
    HandOffs batch = new HandOffs();
    try {
      var _ =
          ScopedValue.where(GATHERING, batch)
              .call(
                  () -> {
                    work.run();
                    return batch;
                  });
    } finally {
      batch.release();
    }
  }

  public static boolean isGathering() {
    return GATHERING.isBound();
  }

  /**
   * Gives a task to an executor: at the end of this thread's batch, or now if there is none. The
   * tasks of one batch for one executor become one task, and run in their order.
   */
  public static void execute(Executor executor, Runnable task) {
    if (isGathering()) {
      GATHERING.get().held.computeIfAbsent(executor, _ -> new ArrayList<>()).add(task);
    } else {
      executor.execute(task);
    }
  }

  /**
   * As {@link #execute}, but the batch's other executors get their tasks only once this one has run
   * its own. So it must be prompt, and never refuse a task.
   */
  public static void executeFirst(Executor executor, Runnable task) {
    if (isGathering()) {
      GATHERING.get().leading.add(executor);
    }
    execute(executor, task);
  }

  /** Runs a task on this thread: at the end of its batch, or now if there is none. */
  public static void run(Runnable task) {
    execute(SAME_THREAD, task);
  }

  private void release() {
    List<Runnable> now = new ArrayList<>(held.size());
    List<Runnable> later = leading.isEmpty() ? now : new ArrayList<>();
    AtomicInteger unfinished = new AtomicInteger(leading.size());
    held.forEach(
        (executor, tasks) -> {
          boolean leads = leading.contains(executor);
          if (leads) {
            tasks.add(
                () -> {
                  if (unfinished.decrementAndGet() == 0) {
                    runAll(later);
                  }
                });
          }
          (leads || executor.equals(SAME_THREAD) ? now : later)
              .add(() -> executor.execute(() -> runAll(tasks)));
        });
    runAll(now);
  }

  /** The tasks belong to different callers, so a failure is thrown only after the last one. */
  private static void runAll(List<Runnable> tasks) {
    for (int i = 0; i < tasks.size(); i++) {
      try {
        tasks.get(i).run();
      } catch (RuntimeException | Error failure) {
        tasks.subList(i + 1, tasks.size()).forEach(task -> runAfter(failure, task));
        throw failure;
      }
    }
  }

  private static void runAfter(Throwable failure, Runnable task) {
    try {
      task.run();
    } catch (RuntimeException | Error further) {
      failure.addSuppressed(further);
    }
  }
}
