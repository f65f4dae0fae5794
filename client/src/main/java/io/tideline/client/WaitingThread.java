package io.tideline.client;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/**
 * A thread that is blocked for a call's result. The network's thread hands it the reply, and it
 * decodes that and completes the call itself. So no thread of the executor is woken in between.
 *
 * <p>Thread-safe.
 */
final class WaitingThread {

  private static final Runnable NOTHING = () -> {};

  private final CompletableFuture<Runnable> task = new CompletableFuture<>();

  private WaitingThread() {}

  /** Returns when the call has ended, or when this thread has run one task for it. */
  static void serve(CallFuture<?> call) throws InterruptedException, ExecutionException {
    WaitingThread thread = new WaitingThread();
    if (call.isDone() || !call.awaitedBy(thread)) {
      return;
    }
    var unused = call.whenComplete((result, failure) -> thread.takes(NOTHING));
    try {
      thread.task.get();
    } finally {
      // Also after an interruption: nobody else runs a task that was taken.
      thread.takes(NOTHING);
      thread.task.join().run();
    }
  }

  /** Has the thread run a task; false if it has one, or waits no more. Does not block. */
  boolean takes(Runnable work) {
    return task.complete(work);
  }
}
