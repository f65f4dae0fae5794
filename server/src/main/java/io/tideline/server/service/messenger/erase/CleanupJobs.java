package io.tideline.server.service.messenger.erase;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ERASURE_BLOCKED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ERASURE_RUNNING;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_MANY;

import io.tideline.proto.v1.JobKind;
import io.tideline.server.clock.Periodic;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.clock.Timeout;
import io.tideline.server.job.Job;
import io.tideline.server.job.Jobs;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.CallMemory;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.RequestIds;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/**
 * This node's jobs that prepare an erasure, by their request ids.
 *
 * <p>Threading: safe for many threads.
 */
public final class CleanupJobs implements AutoCloseable {
  /** Each has a thread. */
  private static final int RUNNING_MAX = 64;

  private static final long POLL_MILLIS = 100;
  private static final long LOOK_MILLIS = 1_000;

  private record Key(long storeId, String requestId) {}

  private record Running(Steps steps, Job<Boolean> job) {}

  private final String nodeId;
  private final Jobs jobs;
  private final CleanupFailures failures;
  private final CallMemory memory;
  private final Scheduler scheduler;

  private final List<Periodic> watches = new CopyOnWriteArrayList<>();

  /** Gets entries only under this object's lock. */
  private final Map<Key, Running> running = new ConcurrentHashMap<>();

  /** Guarded by this. */
  private boolean isStopped;

  public CleanupJobs(
      String nodeId, Jobs jobs, CleanupFailures failures, CallMemory memory, Scheduler scheduler) {
    this.failures = failures;
    this.nodeId = nodeId;
    this.jobs = jobs;
    this.memory = memory;
    this.scheduler = scheduler;
  }

  /** Returns once the last erasure is recorded. If the call ends before, the job goes on. */
  void await(Cleanup cleanup, CallContext context) throws Exception {
    if (cleanup.isDone()) {
      return;
    }
    requireRoom(cleanup);
    cleanup.handlers().erasures().open(cleanup.toRecord(nodeId), context);
    Running one = findOrStart(cleanup);
    String store = cleanup.stores().conversations().name();
    // Half, so that the answer says why it is not complete before the caller gives up.
    Timeout end = scheduler.after(context.millisLeft() / 2, TimeUnit.MILLISECONDS);
    long earlierAttempts = one.steps().attempts();
    while (!one.job().awaitEnd(Math.min(POLL_MILLIS, context.millisLeft() / 2))) {
      Optional<String> obstacle = one.steps().obstacleAfter(earlierAttempts);
      if (obstacle.isPresent()) {
        throw Failure.of(
                ERROR_REASON_ERASURE_BLOCKED,
                obstacle.get() + ". Repeat the call until it succeeds")
            .withStore(store)
            .toException();
      }
      if (end.isExpired() || context.isOver()) {
        throw Failure.of(
                ERROR_REASON_ERASURE_RUNNING, "the erasure is under way: " + one.steps().progress())
            .withStore(store)
            .toException();
      }
    }
    switch (one.job().outcome().join()) {
      case Job.Outcome.Succeeded<Boolean> _ -> {}
      case Job.Outcome.Failed<Boolean> failed ->
          throw CallErrors.toFailure(failed.cause()).toException();
      case Job.Outcome.Cancelled<Boolean> _, Job.Outcome.Stopped<Boolean> _ ->
          throw Steps.stopped();
    }
  }

  /** Starts the job unless it runs. */
  void resume(Cleanup cleanup) {
    requireRoom(cleanup);
    var _ = findOrStart(cleanup);
  }

  private static Key keyOf(Cleanup cleanup) {
    return new Key(cleanup.lastStore().storeId(), cleanup.last().getRequestId());
  }

  /**
   * Before a cleanup is recorded, for then it will run. Calls that come together may pass the
   * limit.
   */
  private void requireRoom(Cleanup cleanup) {
    if (running.size() >= RUNNING_MAX && !running.containsKey(keyOf(cleanup))) {
      throw Failure.of(
              ERROR_REASON_TOO_MANY,
              "this node works on "
                  + RUNNING_MAX
                  + " erasures, and this one was not begun; repeat it when some have ended")
          .withLimit(Integer.toString(RUNNING_MAX))
          .toException();
    }
  }

  private synchronized Running findOrStart(Cleanup cleanup) {
    if (isStopped) {
      throw Steps.stopped();
    }
    Key key = keyOf(cleanup);
    Running known = running.get(key);
    if (known != null) {
      if (!known.steps().cleanup().last().equals(cleanup.last())) {
        throw RequestIds.reused(key.requestId(), "another erasure").toException();
      }
      return known;
    }
    Steps steps = new Steps(cleanup, failures, memory, scheduler);
    Running begun =
        new Running(
            steps,
            jobs.start(
                JobKind.JOB_KIND_ERASURE,
                "store " + cleanup.stores().conversations().name(),
                job -> run(job, steps)));
    running.put(key, begun);
    var _ = begun.job().outcome().thenRun(() -> running.remove(key));
    return begun;
  }

  /** Returns false if a job on another node was faster. */
  private boolean run(Job<Boolean> job, Steps steps) throws Exception {
    job.beginCommit("an erasure cannot be undone");
    job.reportFrom(() -> Job.Progress.of(steps.progress()));
    // A failure's own text may name what is erased.
    job.explainFailure("the erasure is not complete; repeat the call, which tells the cause");
    try {
      steps.cleanup().run(steps);
      steps.report("the copies are removed");
      return true;
    } catch (Steps.DoneElsewhereException _) {
      steps.report("another node has removed the copies");
      return false;
    } catch (Exception e) {
      Failure failure = CallErrors.toFailure(e);
      failures.failed(steps.cleanup().toRecord(nodeId), failure);
      throw failure.toException();
    }
  }

  CleanupFailures failures() {
    return failures;
  }

  /** From now on, takes up the cleanups that a stopped or silent node has left. */
  public void watch(OrphanedCleanups orphans) {
    watches.add(
        scheduler.repeat(
            Thread.ofVirtual().name("erasure-orphans"),
            LOOK_MILLIS,
            LOOK_MILLIS,
            () -> orphans.resume(this)));
  }

  /** Begins no further step. It interrupts nothing, because steps read the engine's files. */
  public synchronized void stop() {
    isStopped = true;
    watches.forEach(Periodic::cancel);
    running.values().forEach(one -> one.steps().stop());
  }

  @Override
  public void close() {
    stop();
    watches.forEach(Periodic::close);
    running.values().forEach(one -> one.job().outcome().join());
  }
}
