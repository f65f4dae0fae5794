package io.tideline.client;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;

/** A future that hears when it is cancelled, without the cost of a dependent stage. */
abstract class CallFuture<T> extends CompletableFuture<T> {

  /** Called after the dependent stages have run, and possibly more than once. */
  abstract void cancelled();

  /** Notes who waits for it; false if that thread can do nothing for it. */
  abstract boolean awaitedBy(WaitingThread thread);

  @Override
  public boolean cancel(boolean mayInterruptIfRunning) {
    boolean isCancelled = super.cancel(mayInterruptIfRunning);
    if (isCancelled) {
      cancelled();
    }
    return isCancelled;
  }

  @Override
  public boolean completeExceptionally(Throwable failure) {
    boolean isFirst = super.completeExceptionally(failure);
    if (isFirst && failure instanceof CancellationException) {
      cancelled();
    }
    return isFirst;
  }
}
