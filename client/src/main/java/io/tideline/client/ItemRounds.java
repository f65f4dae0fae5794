package io.tideline.client;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A write of many items that sends those again which failed for a reason that passes, within one
 * deadline. It needs no pauses of its own: a call of which all items are refused fails as a whole,
 * and is retried as any call.
 *
 * @param send makes one call with these items, and has one result for each
 * @param errorOf null for a success
 * @param failed the result of an item whose call has failed
 */
record ItemRounds<I, R>(
    Caller caller,
    BiFunction<List<I>, CallSettings, CompletableFuture<List<R>>> send,
    Function<R, @Nullable TidelineException> errorOf,
    BiFunction<I, TidelineException, R> failed) {

  /** Partitions whose outcome stays unknown so often are left to the application. */
  private static final int ROUNDS_MAX = 8;

  /** Fails only if the first call does. */
  CompletableFuture<List<R>> run(List<I> items, CallSettings ofClient) {
    CallSettings settings = ofClient.ofCall();
    long end = caller.clock().nanoTime() + settings.deadlineNanos();
    return Futures.then(
        send.apply(items, settings), results -> goOn(items, results, settings, end, 1));
  }

  private CompletableFuture<List<R>> goOn(
      List<I> items, List<R> results, CallSettings settings, long end, int rounds) {
    List<Integer> places =
        IntStream.range(0, items.size()).filter(i -> mayPass(results.get(i))).boxed().toList();
    long left = end - caller.clock().nanoTime();
    if (places.isEmpty()
        || left <= 0
        || rounds >= Math.min(ROUNDS_MAX, settings.retryPolicy().maxAttempts())) {
      return CompletableFuture.completedFuture(results);
    }
    List<I> again = places.stream().map(items::get).toList();
    CompletableFuture<List<R>> round = send.apply(again, settings.withDeadlineNanos(left));
    return Futures.then(
        Futures.handle(round, Function.identity(), failure -> allFailed(again, failure)),
        later -> {
          List<R> merged = merged(results, places, later);
          return round.isCompletedExceptionally()
              ? CompletableFuture.completedFuture(merged)
              : goOn(items, merged, settings, end, rounds + 1);
        });
  }

  private boolean mayPass(R result) {
    TidelineException error = errorOf.apply(result);
    return error != null && error.isRetryable();
  }

  private List<R> allFailed(List<I> items, Throwable failure) {
    if (failure instanceof TidelineException error) {
      return items.stream().map(item -> failed.apply(item, error)).toList();
    }
    throw new IllegalStateException("a call failed outside its protocol", failure);
  }

  /** A later refusal does not prove that an earlier attempt wrote nothing. */
  private List<R> merged(List<R> earlier, List<Integer> places, List<R> later) {
    List<R> merged = new ArrayList<>(earlier);
    for (int i = 0; i < places.size(); i++) {
      TidelineException before = Objects.requireNonNull(errorOf.apply(earlier.get(places.get(i))));
      TidelineException now = errorOf.apply(later.get(i));
      // Only the partition itself, which knows the request's id, finds other meta there.
      if (now == null
          || now.code() == ErrorCode.META_ALREADY_EXISTS
          || !before.isOutcomeUnknown()) {
        merged.set(places.get(i), later.get(i));
      }
    }
    return List.copyOf(merged);
  }
}
