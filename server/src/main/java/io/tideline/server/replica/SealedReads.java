package io.tideline.server.replica;

import io.tideline.lsm.MemoryOnly;
import io.tideline.lsm.ReadView;
import io.tideline.server.command.StateMachine;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Reads of a partition that may be sealed for a merge. Its log does not tell whether the merge was
 * decided, and what was written to the merged partition since is not here. So each view is handed
 * out only when it is known that nothing was.
 *
 * <p>Threading: safe for many threads; nothing blocks.
 */
final class SealedReads {

  private final StateMachine stateMachine;
  private final Successors successors;

  SealedReads(StateMachine stateMachine, Successors successors) {
    this.stateMachine = stateMachine;
    this.successors = successors;
  }

  /**
   * Of a view that is as fresh as asked for. If the partition is sealed only after the view was
   * made, the merged one had no writes before the call.
   */
  CompletableFuture<ReadOutcome> confirm(CompletableFuture<ReadOutcome> read) {
    return read.isDone() && !isSealed() ? read : read.thenCompose(this::confirm);
  }

  /**
   * The same within an attempt.
   *
   * @throws MemoryOnly.Miss if the catalog would have to be asked
   */
  CompletableFuture<ReadOutcome> confirmAtOnce(ReadView view) {
    if (isSealed()) {
      view.close();
      throw MemoryOnly.giveUp();
    }
    return CompletableFuture.completedFuture(new ReadOutcome.Ready(view));
  }

  private CompletableFuture<ReadOutcome> confirm(ReadOutcome outcome) {
    if (!(outcome instanceof ReadOutcome.Ready(var view)) || !isSealed()) {
      return CompletableFuture.completedFuture(outcome);
    }
    return successors
        .refusesSealed()
        .handle(
            (refusal, defect) -> {
              if (defect != null) {
                view.close();
                throw new CompletionException(defect);
              }
              return refusal.isEmpty() ? outcome : refused(view, refusal);
            });
  }

  private static ReadOutcome refused(ReadView view, Optional<Refusal> refusal) {
    view.close();
    return new ReadOutcome.Refused(refusal.orElseThrow());
  }

  private boolean isSealed() {
    return stateMachine.seal().isInForce();
  }
}
