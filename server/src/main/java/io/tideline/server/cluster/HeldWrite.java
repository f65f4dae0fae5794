package io.tideline.server.cluster;

import io.grpc.Context;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.WriteOutcome;
import io.tideline.server.slowlog.CallWatch;
import io.tideline.server.slowlog.Phase;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** A write that waits for the first leader of a new partition; see {@link SplitWatch#whenLed}. */
final class HeldWrite {

  private HeldWrite() {}

  /**
   * Writes when it is its turn, in the context of the present call. If that has ended by then it
   * does not: its caller has gone on, perhaps with writes that this one would undo.
   */
  static <R> CompletableFuture<WriteOutcome<R>> after(
      CompletableFuture<Void> turn,
      CallWatch watch,
      Supplier<CompletableFuture<WriteOutcome<R>>> write) {
    if (turn.isDone()) {
      return write.get();
    }
    Context call = Context.current();
    watch.begin(Phase.LEADER_WAIT);
    return turn.thenComposeAsync(
        now -> {
          watch.end(Phase.LEADER_WAIT);
          return call.isCancelled() ? CompletableFuture.completedFuture(givenUp()) : write.get();
        },
        call.fixedContextExecutor(Runnable::run));
  }

  private static <R> WriteOutcome<R> givenUp() {
    return new WriteOutcome.Refused<>(
        Refusal.of(
            Refusal.Reason.UNAVAILABLE, "the call ended before the partition had a leader", 0));
  }
}
