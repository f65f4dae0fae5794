package io.tideline.server.courier;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;

/**
 * Hands work to the courier's thread, and wakes it.
 *
 * <p>Threading: any thread may post.
 */
final class Mailbox {
  // Guarded by this.
  private List<Consumer<Step>> tasks = new ArrayList<>();
  private CountDownLatch posted = new CountDownLatch(1);

  void post(Consumer<Step> task) {
    CountDownLatch latch;
    synchronized (this) {
      tasks.add(task);
      latch = posted;
    }
    latch.countDown();
  }

  /** Has the courier take a step. */
  void wake() {
    post(_ -> {});
  }

  /** Open while there are tasks. */
  synchronized CountDownLatch posted() {
    return posted;
  }

  synchronized List<Consumer<Step>> take() {
    List<Consumer<Step>> taken = tasks;
    tasks = new ArrayList<>();
    posted = new CountDownLatch(1);
    return taken;
  }
}
