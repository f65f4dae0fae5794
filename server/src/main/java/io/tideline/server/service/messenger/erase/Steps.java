package io.tideline.server.service.messenger.erase;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ERASURE_BLOCKED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ERASURE_RUNNING;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_STALE_EPOCH;

import io.tideline.proto.v1.ErrorReason;
import io.tideline.server.clock.Backoff;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.clock.Timeout;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.CallMemory;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Runs the steps of one job. Each is a call of its own, which is retried while its failure may
 * pass.
 *
 * <p>Threading: the job's thread runs steps; any thread may ask about them, or stop them.
 */
final class Steps {
  /** The node's stop may wait so long. */
  private static final long ATTEMPT_MILLIS_MAX = 5_000;

  private static final long BACKOFF_MILLIS_MIN = 20;
  private static final long BACKOFF_MILLIS_MAX = 1_000;

  /** A step that fails for longer than elections and splits take is reported as blocked. */
  private static final long PATIENCE_SECONDS = 30;

  interface Step {
    void run(CallContext context) throws Exception;
  }

  interface Question<R> {
    R ask(CallContext context) throws Exception;
  }

  /** Ends a job whose {@link Cleanup#isDone}. */
  static final class DoneElsewhereException extends Exception {
    private static final long serialVersionUID = 1L;
  }

  private record Obstacle(long attempt, String text) {}

  private final Cleanup cleanup;
  private final CleanupFailures failures;
  private final CallMemory memory;
  private final Scheduler scheduler;
  private final AtomicLong attempts = new AtomicLong();
  private volatile String progress = "starting";
  private volatile @Nullable Obstacle obstacle;
  private volatile boolean isStopped;

  Steps(Cleanup cleanup, CleanupFailures failures, CallMemory memory, Scheduler scheduler) {
    this.failures = failures;
    this.cleanup = cleanup;
    this.memory = memory;
    this.scheduler = scheduler;
  }

  Cleanup cleanup() {
    return cleanup;
  }

  Handlers handlers() {
    return cleanup.handlers();
  }

  /** The name of the conversation store. */
  String store() {
    return cleanup.stores().conversations().name();
  }

  void run(Step step) throws Exception {
    var _ =
        ask(
            context -> {
              step.run(context);
              return true;
            });
  }

  <R> R ask(Question<R> question) throws Exception {
    try {
      return persist(question);
    } finally {
      failures.stepEnded(this);
    }
  }

  private <R> R persist(Question<R> question) throws Exception {
    Backoff backoff = Backoff.exponential(scheduler, BACKOFF_MILLIS_MIN, BACKOFF_MILLIS_MAX);
    Timeout patience = scheduler.after(PATIENCE_SECONDS, TimeUnit.SECONDS);
    while (!isStopped) {
      long attempt = attempts.incrementAndGet();
      CallContext context = new CallContext(null, ATTEMPT_MILLIS_MAX, memory);
      try {
        if (cleanup.isDone()) {
          throw new DoneElsewhereException();
        }
        var _ = cleanup.present(context);
        R answer = question.ask(context);
        obstacle = null;
        return answer;
      } catch (RuntimeException | ExecutionException | IOException e) {
        obstacle = obstacleOf(CallErrors.toFailure(e), attempt, patience);
      } finally {
        context.releaseAll();
      }
      backoff.pause();
    }
    throw stopped();
  }

  /** Null if the caller need not hear of the failure. Throws one that no retry can mend. */
  private @Nullable Obstacle obstacleOf(Failure failure, long attempt, Timeout patience) {
    if (failure.reason() == ERROR_REASON_ERASURE_RUNNING) {
      failures.stepEnded(this);
      return null;
    }
    failures.stepFailed(this, failure);
    if (failure.reason() == ERROR_REASON_ERASURE_BLOCKED) {
      return new Obstacle(attempt, failure.message());
    }
    if (!mayPass(failure.reason())) {
      throw failure.toException();
    }
    return patience.isExpired()
        ? new Obstacle(
            attempt, "the erasure is held up while " + progress + ": " + failure.message())
        : null;
  }

  private static boolean mayPass(ErrorReason reason) {
    return reason == ERROR_REASON_OUTCOME_UNKNOWN
        || reason == ERROR_REASON_STALE_EPOCH
        || switch (ErrorMapper.code(reason)) {
          case UNAVAILABLE, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED -> true;
          default -> false;
        };
  }

  /** The text must name no user or conversation. */
  void report(String text) {
    progress = text;
  }

  String progress() {
    return progress;
  }

  long attempts() {
    return attempts.get();
  }

  /** What blocks the job, if an attempt after so many has met it. */
  Optional<String> obstacleAfter(long earlierAttempts) {
    return Optional.ofNullable(obstacle)
        .filter(met -> met.attempt() > earlierAttempts)
        .map(Obstacle::text);
  }

  void stop() {
    isStopped = true;
  }

  static FailureException stopped() {
    return Failure.of(
            ERROR_REASON_PARTITION_UNAVAILABLE,
            "this node has stopped its work on the erasure; repeat the call")
        .toException();
  }
}
