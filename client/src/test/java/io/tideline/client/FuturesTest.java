package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Whoever waits for a derived future is told, whatever goes wrong. */
class FuturesTest {

  /** As when the heap is full for a moment. */
  @Test
  void anErrorInTheDerivationIsTold() {
    CompletableFuture<String> answer = CompletableFuture.completedFuture("answer");

    assertThat(Futures.map(answer, FuturesTest::full)).isCompletedExceptionally();
    assertThat(Futures.handle(answer, FuturesTest::full, Throwable::getMessage))
        .isCompletedWithValueMatching(told -> told.contains("heap"));
  }

  @Test
  void eitherWayToCancelReachesTheSource() {
    CompletableFuture<String> first = new CompletableFuture<>();
    CompletableFuture<String> second = new CompletableFuture<>();
    CompletableFuture<String> third = new CompletableFuture<>();

    Futures.map(first, String::length).cancel(false);
    Futures.map(second, String::length).completeExceptionally(new CancellationException());
    Futures.map(third, String::length).completeExceptionally(new IllegalStateException());

    assertThat(first).isCancelled();
    assertThat(second).isCancelled();
    assertThat(third).isNotDone();
  }

  private static String full(String answer) {
    throw new OutOfMemoryError("no heap for " + answer);
  }
}
