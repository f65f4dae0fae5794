package io.tideline.client;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Futures derived from a call's future. Unlike those of {@code thenApply} they fail with the {@link
 * TidelineException} itself, and cancelling one cancels the call.
 */
final class Futures {

  private Futures() {}

  static <T, U> CompletableFuture<U> map(CompletableFuture<T> source, Function<T, U> function) {
    return derive(
        source,
        (target, value) -> target.complete(function.apply(value)),
        CompletableFuture::completeExceptionally);
  }

  /** As {@link #map}, for a function that makes a call of its own. */
  static <T, U> CompletableFuture<U> then(
      CompletableFuture<T> source, Function<T, CompletableFuture<U>> function) {
    return derive(
        source,
        (target, value) -> {
          CompletableFuture<U> next = function.apply(value);
          CompletableFuture<U> unusedStage =
              next.whenComplete(
                  (result, failure) -> {
                    if (failure == null) {
                      target.complete(result);
                    } else {
                      target.completeExceptionally(failure);
                    }
                  });
          CompletableFuture<U> unusedCancelStage =
              target.whenComplete(
                  (result, failure) -> {
                    if (target.isCancelled()) {
                      next.cancel(true);
                    }
                  });
        },
        CompletableFuture::completeExceptionally);
  }

  /** As {@link #map}, but a failure with this code is an absent value. */
  static <T, U> CompletableFuture<Optional<U>> absentIf(
      ErrorCode code, CompletableFuture<T> source, Function<T, U> function) {
    return derive(
        source,
        (target, value) -> target.complete(Optional.of(function.apply(value))),
        (target, failure) -> {
          if (failure instanceof TidelineException e && e.code() == code) {
            target.complete(Optional.empty());
          } else {
            target.completeExceptionally(failure);
          }
        });
  }

  private interface Completion<U, X> {
    void complete(CompletableFuture<U> target, X outcome);
  }

  /**
   * A future that never fails: a failure too becomes a value, and so does what {@code onValue}
   * throws, as the cause of an IllegalStateException.
   */
  static <T, U> CompletableFuture<U> handle(
      CompletableFuture<T> source, Function<T, U> onValue, Function<Throwable, U> onFailure) {
    return derive(
        source,
        (target, value) -> {
          U result;
          try {
            result = onValue.apply(value);
          } catch (Throwable e) {
            result = onFailure.apply(new IllegalStateException("the answer was not read: " + e, e));
          }
          target.complete(result);
        },
        (target, failure) -> target.complete(onFailure.apply(failure)));
  }

  private static <T, U> CompletableFuture<U> derive(
      CompletableFuture<T> source, Completion<U, T> onValue, Completion<U, Throwable> onFailure) {
    CompletableFuture<U> target =
        new CallFuture<>() {
          @Override
          void cancelled() {
            source.cancel(true);
          }

          @Override
          boolean awaitedBy(WaitingThread thread) {
            return source instanceof CallFuture<?> call && call.awaitedBy(thread);
          }
        };
    CompletableFuture<T> unusedStage =
        source.whenComplete(
            (value, failure) -> {
              try {
                if (failure == null) {
                  onValue.complete(target, value);
                } else {
                  onFailure.complete(target, failure);
                }
              } catch (Throwable e) {
                // An Error too, such as that of a full heap: somebody waits for the target.
                target.completeExceptionally(e);
              }
            });
    return target;
  }
}
