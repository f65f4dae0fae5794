package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A reply that a blocked caller has taken is never lost. */
final class WaitingThreadTest {

  private final CompletableFuture<WaitingThread> waiter = new CompletableFuture<>();
  private final CallFuture<Thread> call =
      new CallFuture<>() {
        @Override
        void cancelled() {}

        @Override
        boolean awaitedBy(WaitingThread thread) {
          return waiter.complete(thread);
        }
      };

  @Test
  void theCallerCompletesItsOwnCall() {
    var taken =
        waiter.thenApplyAsync(thread -> thread.takes(() -> call.complete(Thread.currentThread())));

    Thread completer = Caller.await(Futures.map(call, thread -> thread), false);

    assertThat(completer).isSameAs(Thread.currentThread());
    assertThat(taken.join()).isTrue();
  }

  @Test
  void aCallerWhoseCallHasEndedTakesNothing() {
    var unused = waiter.thenRunAsync(() -> call.complete(Thread.currentThread()));

    Caller.await(call, false);

    assertThat(waiter.join().takes(() -> {})).isFalse();
  }

  @Test
  void anInterruptedCallerTakesNothing() {
    Thread.currentThread().interrupt();

    assertThatThrownBy(() -> Caller.await(call, false)).isInstanceOf(TidelineException.class);

    assertThat(Thread.interrupted()).isTrue();
    assertThat(waiter.join().takes(() -> {})).isFalse();
  }
}
