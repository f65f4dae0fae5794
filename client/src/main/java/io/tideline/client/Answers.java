package io.tideline.client;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Answers that a batching appender has decided together and now tells to their futures. That runs
 * the application's callbacks, which may block, and may even wait for one another: if they take
 * long, a further thread goes on with those behind them.
 *
 * <p>Collected by one thread; after that thread-safe.
 */
final class Answers {

  /** After this long with one batch, callbacks are waiting for something rather than working. */
  private static final long RELIEF_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private final List<Answer> answers = new ArrayList<>();

  private record Answer(
      PendingAppend item, @Nullable AppendResult result, @Nullable TidelineException failure) {

    /** Idempotent. */
    void tell() {
      if (!item.future.isDone()) {
        complete();
      }
      item.told.complete(null);
    }

    private void complete() {
      if (failure != null) {
        item.future.completeExceptionally(failure);
      } else {
        item.future.complete(result);
      }
    }
  }

  void add(PendingAppend item, AppendResult result) {
    answers.add(new Answer(item, result, null));
  }

  void add(PendingAppend item, TidelineException failure) {
    answers.add(new Answer(item, null, failure));
  }

  /** Adds what a flush waits for: the items whose futures have no answer yet. */
  void addOpenTo(List<CompletableFuture<?>> open) {
    for (Answer answer : answers) {
      if (!answer.item.future.isDone()) {
        open.add(answer.item.told);
      }
    }
  }

  /**
   * Tells those that no other thread has told.
   *
   * @param allTold run at least once, when all futures have their answers
   */
  void tell(ClientClock clock, Runnable allTold) {
    if (answers.isEmpty()) {
      return;
    }
    ClientClock.Timer relief = clock.schedule(RELIEF_NANOS, () -> tell(clock, allTold));
    try {
      answers.forEach(Answer::tell);
    } finally {
      relief.cancel();
    }
    allTold.run();
  }
}
