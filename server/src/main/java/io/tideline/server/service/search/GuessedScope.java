package io.tideline.server.service.search;

import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * A user's scope from a replica that may lag. The barrier that confirms it shares its round with
 * those of the searched partitions. No answer may leave before {@link #confirm} has returned.
 *
 * <p>Threading: {@link #ask} by any thread of the call, {@link #confirm} by its own.
 */
final class GuessedScope {
  private final Scope guess;
  private final UserScope walk;
  private final Callable<Scope> exactWalk;
  private @Nullable Scope confirmed;

  /**
   * @param walk has found the guess
   */
  GuessedScope(Scope guess, UserScope walk, Callable<Scope> exactWalk) {
    this.guess = guess;
    this.walk = walk;
    this.exactWalk = exactWalk;
  }

  /** Begins the barrier, and does not wait. */
  void ask() {
    walk.askIfUnchanged();
  }

  /** The scope as a linearizable walk finds it. */
  Scope confirm() throws Exception {
    if (confirmed == null) {
      confirmed = walk.isUnchanged() ? guess : exactWalk.call();
    }
    return confirmed;
  }
}
