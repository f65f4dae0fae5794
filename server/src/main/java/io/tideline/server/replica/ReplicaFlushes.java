package io.tideline.server.replica;

import io.tideline.lsm.EngineState;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

/** The flushes of one replica that are asked for from outside its log. Safe for many threads. */
final class ReplicaFlushes {

  /** How long the group may take to count an entry that is applied; it takes microseconds. */
  private static final long FLUSH_RETRY_MILLIS = 2;

  private final long partitionId;
  private final EngineSlot engine;
  private final RaftGroup group;
  private final BooleanSupplier isServing;
  private final Executor answers;
  private final ReentrantLock flushLock = new ReentrantLock();

  /** Guarded by {@link #flushLock}: the flush that was asked for last. */
  private CompletableFuture<EngineState> lastFlush;

  /** Guarded by {@link #flushLock}: whether that one has not begun yet. */
  private boolean flushWaits;

  ReplicaFlushes(
      long partitionId,
      EngineSlot engine,
      RaftGroup group,
      BooleanSupplier isServing,
      Executor answers) {
    this.partitionId = partitionId;
    this.engine = engine;
    this.group = group;
    this.isServing = isServing;
    this.answers = answers;
    this.lastFlush = CompletableFuture.completedFuture(engine.get().durableState());
  }

  /**
   * One flush is under way at a time and one waits for it, which is that of all who ask meanwhile:
   * a full disk may hold it up for hours, and each of them would ask the group again and again.
   */
  CompletableFuture<EngineState> flush() {
    flushLock.lock();
    try {
      if (!flushWaits) {
        flushWaits = true;
        lastFlush =
            lastFlush
                .exceptionally(error -> engine.get().durableState())
                .thenComposeAsync(ended -> beginFlush(), answers);
      }
      return lastFlush.copy();
    } finally {
      flushLock.unlock();
    }
  }

  /** Completes when no flush or compaction is due, or after so many milliseconds; says which. */
  CompletableFuture<Boolean> settled(long millis) {
    if (millis <= 0) {
      return CompletableFuture.completedFuture(false);
    }
    CompletableFuture<Boolean> settled = new CompletableFuture<>();
    Thread waiter =
        Thread.ofVirtual()
            .name("replica-settle-" + partitionId)
            .start(
                () -> {
                  try {
                    engine.get().awaitQuiescence();
                    settled.complete(true);
                  } catch (IOException | InterruptedException | RuntimeException e) {
                    settled.completeExceptionally(e);
                  }
                });
    return settled
        .completeOnTimeout(false, millis, TimeUnit.MILLISECONDS)
        .whenComplete((isSettled, error) -> waiter.interrupt());
  }

  private CompletableFuture<EngineState> beginFlush() {
    flushLock.lock();
    try {
      flushWaits = false;
    } finally {
      flushLock.unlock();
    }
    return flushThrough(engine.get().appliedState().position().index());
  }

  /**
   * The group takes its word for it that nothing was applied since the last flush, and counts an
   * entry as applied only some time after it was acknowledged: so it is asked again until the
   * entries due are flushed.
   */
  private CompletableFuture<EngineState> flushThrough(long dueIndex) {
    return group
        .snapshot()
        .thenCompose(
            flushed -> {
              EngineState durable = engine.get().durableState();
              if (durable.position().index() >= dueIndex) {
                return CompletableFuture.completedFuture(durable);
              }
              if (!isServing.getAsBoolean()) {
                return CompletableFuture.failedFuture(
                    new IOException("partition " + partitionId + " was stopped while flushed"));
              }
              return CompletableFuture.runAsync(
                      () -> {},
                      CompletableFuture.delayedExecutor(
                          FLUSH_RETRY_MILLIS, TimeUnit.MILLISECONDS, answers))
                  .thenCompose(waited -> flushThrough(dueIndex));
            });
  }
}
