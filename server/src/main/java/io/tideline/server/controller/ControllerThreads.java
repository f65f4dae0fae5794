package io.tideline.server.controller;

import io.tideline.server.catalog.Changed;
import io.tideline.server.health.FailingWork;
import io.tideline.server.health.Work;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.WriteOutcome;
import io.tideline.server.trace.Trace;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads of the controller. Changes of stores run one after the other on one thread. Every
 * other change, and each step of a split, merge or move, has a virtual thread of its own.
 *
 * <p>Threading: safe for many threads.
 */
final class ControllerThreads {

  private static final long STOP_SECONDS = 10;

  /** Steps that are due are started every second, and most give up within half of this. */
  private static final long DEFECT_MILLIS = 60_000;

  private static final Logger LOG = LoggerFactory.getLogger(ControllerThreads.class);

  private final ExecutorService work =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("partition-work-", 0).factory());

  private final ExecutorService storeChanges =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().name("catalog").daemon().factory());

  private final FailingWork failing;

  ControllerThreads(FailingWork failing) {
    this.failing = failing;
  }

  /** Runs each task on a thread of its own. */
  Executor work() {
    return work;
  }

  /** Starts a step on a thread of its own. */
  void start(Step step) {
    Work.Task task = Work.UPKEEP.of("splits, merges or moves", step.getClass());
    work.execute(
        () ->
            runLogged(
                () -> {
                  try {
                    step.run();
                    failing.ended(task);
                  } catch (RuntimeException defect) {
                    failing.failedFor(task, defect.toString(), DEFECT_MILLIS);
                    throw defect;
                  }
                }));
  }

  /** Runs a step that has no caller to throw to: a defect goes to the log. */
  static void runLogged(Step step) {
    try {
      step.run();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      LOG.error("a defect while splitting, merging or moving partitions", e);
    }
  }

  /** Runs a change on a thread of its own. */
  CompletableFuture<WriteOutcome<Changed>> submit(Callable<WriteOutcome<Changed>> task) {
    return submit(work, task);
  }

  /** Runs a change of a store after all that were submitted before it. */
  CompletableFuture<WriteOutcome<Changed>> submitInOrder(Callable<WriteOutcome<Changed>> task) {
    return submit(storeChanges, task);
  }

  private static CompletableFuture<WriteOutcome<Changed>> submit(
      ExecutorService threads, Callable<WriteOutcome<Changed>> task) {
    CompletableFuture<WriteOutcome<Changed>> result = new CompletableFuture<>();
    try {
      threads.execute(
          Trace.carried(
              () -> {
                try {
                  result.complete(task.call());
                } catch (InterruptedException e) {
                  result.complete(new WriteOutcome.Unknown<>("the node is shutting down"));
                } catch (Exception | AssertionError e) {
                  LOG.error("a defect in the catalog", e);
                  result.completeExceptionally(e);
                }
              }));
    } catch (RejectedExecutionException e) {
      result.complete(
          new WriteOutcome.Refused<>(
              Refusal.of(Refusal.Reason.SHUTTING_DOWN, "the node is shutting down", 0)));
    }
    return result;
  }

  boolean isStopped() {
    return storeChanges.isShutdown();
  }

  /** Finishes the change under way, if it can; takes no more. */
  void stop() {
    storeChanges.shutdown();
    work.shutdownNow();
    try {
      if (!storeChanges.awaitTermination(STOP_SECONDS, TimeUnit.SECONDS)) {
        storeChanges.shutdownNow();
      }
    } catch (InterruptedException e) {
      storeChanges.shutdownNow();
      Thread.currentThread().interrupt();
    }
  }
}
