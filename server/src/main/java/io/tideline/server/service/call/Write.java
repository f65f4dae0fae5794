package io.tideline.server.service.call;

import io.tideline.server.replica.WriteOutcome;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * A write that is checked and routed, but not yet proposed. It has two steps, so that no thread has
 * to wait between them. Whoever gets one must take both, because it may hold a lock.
 *
 * <p>Threading: one thread at a time has it.
 *
 * @param <T> what it answers
 */
public interface Write<T> {

  /** Makes one result of another. */
  interface Step<T, U> {
    U of(T result) throws Exception;
  }

  /** Hands it to its partitions. The future completes when all of them have answered. */
  CompletableFuture<?> propose();

  /** Once they have answered: whether {@link #finish} may block, to read or to write again. */
  default boolean goesOn() {
    return false;
  }

  /** Waits for the partitions within the call's time, and makes the result. */
  T finish() throws Exception;

  /** Takes both steps; blocks. */
  default T run() throws Exception {
    var _ = propose();
    return finish();
  }

  /** The step must not block, unless the write {@link #goesOn}. */
  default <U> Write<U> map(Step<T, U> step) {
    return new Writes.Mapped<>(this, step);
  }

  /** Runs an action when it has finished or failed. */
  default Write<T> andFinally(Runnable action) {
    return new Writes.WithEnd<>(this, action);
  }

  /** Has nothing left to write. */
  static <T> Write<T> done(T result) {
    return new Writes.Done<>(result);
  }

  /**
   * One command to the partition that the call {@link CallContext#writesTo}. Fails unless applied.
   */
  static <R> Write<WriteOutcome.Applied<R>> of(
      CallContext context, Supplier<CompletableFuture<WriteOutcome<R>>> command) {
    return of(context, command, _ -> true);
  }

  /**
   * As above, of a command that may have to be tried again.
   *
   * @param isFinal false for the results after which it {@link #goesOn}
   */
  static <R> Write<WriteOutcome.Applied<R>> of(
      CallContext context,
      Supplier<CompletableFuture<WriteOutcome<R>>> command,
      Predicate<R> isFinal) {
    return new Writes.Single<>(context, command, isFinal);
  }
}
