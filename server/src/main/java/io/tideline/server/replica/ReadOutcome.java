package io.tideline.server.replica;

import io.tideline.lsm.ReadView;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** How asking for a read view ended. */
public sealed interface ReadOutcome {

  /**
   * Closes the view of a read when it comes, and returns only its refusal, if any. The caller may
   * cancel the result or give it a timeout.
   */
  static CompletableFuture<Optional<Refusal>> closeView(CompletableFuture<ReadOutcome> read) {
    // A stage that is completed early never runs its function, so callers get a copy.
    return read.thenApply(ReadOutcome::close).copy();
  }

  private Optional<Refusal> close() {
    return switch (this) {
      case Ready(ReadView view) -> {
        view.close();
        yield Optional.empty();
      }
      case Refused(Refusal refusal) -> Optional.of(refusal);
    };
  }

  /** The view; who receives it closes it, soon. */
  record Ready(ReadView view) implements ReadOutcome {

    public Ready {
      Objects.requireNonNull(view, "view");
    }
  }

  /** The partition cannot be read here and now. */
  record Refused(Refusal refusal) implements ReadOutcome {

    public Refused {
      Objects.requireNonNull(refusal, "refusal");
    }
  }
}
