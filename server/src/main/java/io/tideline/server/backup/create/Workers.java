package io.tideline.server.backup.create;

import com.google.common.base.Throwables;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Works through a list on platform threads. File I/O on virtual threads would occupy the carriers
 * that serve calls.
 */
final class Workers {

  interface Task<T> {
    void run(T item) throws IOException, InterruptedException;
  }

  private Workers() {}

  /** The first failure or an interruption ends the other tasks. Returns when none runs any more. */
  static <T> void forEach(String name, int threads, List<T> items, Task<T> task)
      throws IOException, InterruptedException {
    try (ExecutorService pool =
        Executors.newFixedThreadPool(threads, Thread.ofPlatform().daemon().name(name).factory())) {
      CompletionService<T> done = new ExecutorCompletionService<>(pool);
      try {
        for (T item : items) {
          var _ =
              done.submit(
                  () -> {
                    task.run(item);
                    return item;
                  });
        }
        for (int i = 0; i < items.size(); i++) {
          done.take().get();
        }
      } catch (ExecutionException e) {
        Throwable cause = e.getCause() == null ? e : e.getCause();
        Throwables.throwIfInstanceOf(cause, IOException.class);
        Throwables.throwIfInstanceOf(cause, InterruptedException.class);
        throw new IllegalStateException("a defect in " + name, cause);
      } finally {
        pool.shutdownNow();
      }
    }
  }
}
