package io.tideline.server.backup.restore;

import com.google.common.base.Throwables;
import java.io.IOException;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Runs a few steps beside the thread that starts them, and passes their first failure on to it.
 *
 * <p>Threading: confined.
 */
final class Pipeline implements AutoCloseable {

  interface Step {
    void run() throws IOException, InterruptedException;
  }

  private final int stepsMax;
  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("restore-step-", 0).factory());
  private final CompletionService<Boolean> ended = new ExecutorCompletionService<>(threads);
  private int running;

  Pipeline(int stepsMax) {
    this.stepsMax = stepsMax;
  }

  /** Waits until there is room for another step. */
  void start(Step step) throws IOException, InterruptedException {
    awaitAtMost(stepsMax - 1);
    running++;
    var _ =
        ended.submit(
            () -> {
              step.run();
              return true;
            });
  }

  /** Waits for all steps. */
  void finish() throws IOException, InterruptedException {
    awaitAtMost(0);
  }

  private void awaitAtMost(int steps) throws IOException, InterruptedException {
    for (; running > steps; running--) {
      try {
        ended.take().get();
      } catch (ExecutionException e) {
        Throwable cause = e.getCause() == null ? e : e.getCause();
        Throwables.throwIfInstanceOf(cause, IOException.class);
        Throwables.throwIfUnchecked(cause);
        throw new IOException(cause);
      }
    }
  }

  /** Interrupts the steps that still run, and waits for them. */
  @Override
  public void close() {
    threads.shutdownNow();
    threads.close();
  }
}
