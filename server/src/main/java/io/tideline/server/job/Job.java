package io.tideline.server.job;

import static io.tideline.proto.v1.JobState.JOB_STATE_CANCELLED;
import static io.tideline.proto.v1.JobState.JOB_STATE_CANCELLING;
import static io.tideline.proto.v1.JobState.JOB_STATE_FAILED;
import static io.tideline.proto.v1.JobState.JOB_STATE_RUNNING;
import static io.tideline.proto.v1.JobState.JOB_STATE_SUCCEEDED;

import io.tideline.proto.v1.JobInfo;
import io.tideline.proto.v1.JobKind;
import io.tideline.proto.v1.JobState;
import io.tideline.server.access.Tokens;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.OptionalDouble;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One job of {@link Jobs}. Whoever may monitor the cluster reads its texts, also long after an
 * erasure, so they must name no timeline.
 *
 * <p>Threading: safe for many threads. Invariants:
 *
 * <ol>
 *   <li>It ends only when its work has returned or thrown, and so has cleaned up.
 *   <li>It succeeds if and only if its work returns.
 *   <li>Of {@link #cancel} and {@link #beginCommit}, only the first takes effect.
 * </ol>
 */
public final class Job<R> {

  /** What a job does, on a thread of its own. An interrupt asks it to clean up and throw. */
  public interface Work<R> {
    R run(Job<R> job) throws Exception;
  }

  /** How a job has ended. */
  public sealed interface Outcome<R> {
    record Succeeded<R>(R result) implements Outcome<R> {}

    record Failed<R>(Throwable cause) implements Outcome<R> {}

    record Cancelled<R>() implements Outcome<R> {}

    /** Its node stops. That ends even a job that cannot be cancelled. */
    record Stopped<R>() implements Outcome<R> {}
  }

  /**
   * @param text what the job does or waits for; at its end, the result
   * @param fraction how far that step is, from 0 to 1
   */
  public record Progress(String text, OptionalDouble fraction) {
    public static Progress of(String text) {
      return new Progress(text, OptionalDouble.empty());
    }

    public static Progress of(String text, double done, double total) {
      return total > 0
          ? new Progress(text, OptionalDouble.of(Math.min(1, done / total)))
          : of(text);
    }
  }

  private final CountDownLatch ended = new CountDownLatch(1);
  private final CompletableFuture<Outcome<R>> outcome = new CompletableFuture<>();

  // Guarded by this.
  private final JobInfo.Builder info;
  private Supplier<Progress> progress = () -> Progress.of("starting");
  private @Nullable Thread thread;
  private @Nullable String explanation;
  private boolean isStopped;

  Job(JobId id, JobKind kind, String subject, long nowMillis) {
    this.info =
        JobInfo.newBuilder()
            .setJobId(id.toString())
            .setKind(kind)
            .setState(JOB_STATE_RUNNING)
            .setNodeId(id.nodeId())
            .setSubject(Tokens.withoutSecrets(subject))
            .setStartTimeMs(nowMillis);
  }

  /** Whether a job in this state has ended. */
  public static boolean isFinal(JobState state) {
    return state == JOB_STATE_SUCCEEDED
        || state == JOB_STATE_FAILED
        || state == JOB_STATE_CANCELLED;
  }

  public synchronized String id() {
    return info.getJobId();
  }

  synchronized JobKind kind() {
    return info.getKind();
  }

  public synchronized JobState state() {
    return info.getState();
  }

  public synchronized JobInfo describe() {
    Progress now = progress.get();
    JobInfo.Builder described = info.clone().setProgress(now.text());
    now.fraction().ifPresent(described::setFraction);
    return described.build();
  }

  // --- For its work ---

  public void report(Progress now) {
    reportFrom(() -> now);
  }

  /** The source is asked under this job's lock, so it must not block. */
  public synchronized void reportFrom(Supplier<Progress> source) {
    progress = source;
  }

  /** Replaces the earlier warnings. */
  public synchronized void warn(List<String> warnings) {
    info.clearWarnings().addAllWarnings(warnings);
  }

  /** Shows this as the error, in place of the message of what the work throws. */
  public synchronized void explainFailure(String text) {
    explanation = text;
  }

  /**
   * Refuses to be cancelled from now on. The work calls it before the first step that it cannot
   * undo.
   *
   * @throws InterruptedException if it was cancelled or stopped before
   */
  public synchronized void beginCommit(String whyNotCancellable) throws InterruptedException {
    requireWanted();
    info.setWhyNotCancellable(whyNotCancellable);
  }

  private synchronized void requireWanted() throws InterruptedException {
    if (isStopped || info.getState() == JOB_STATE_CANCELLING) {
      var _ = Thread.interrupted(); // The exception takes the place of the flag.
      throw new InterruptedException("job " + id() + " is to end");
    }
  }

  // --- For others ---

  /** Ends it soon. Does nothing if it has ended or begun its commit; its state tells. */
  public synchronized void cancel() {
    if (info.getState() == JOB_STATE_RUNNING && info.getWhyNotCancellable().isEmpty()) {
      interrupt();
      info.setState(JOB_STATE_CANCELLING);
    }
  }

  synchronized void stop() {
    interrupt();
    isStopped = true;
  }

  /** Only once, because a second interrupt would break off the cleaning up. */
  private void interrupt() {
    if (thread != null) {
      thread.interrupt();
      thread = null;
    }
  }

  /** Whether it has ended within this time. */
  public boolean awaitEnd(long millis) throws InterruptedException {
    return ended.await(millis, TimeUnit.MILLISECONDS);
  }

  public void awaitEnd() throws InterruptedException {
    ended.await();
  }

  /** Completes on the job's thread, once its state is final. Never fails. */
  public CompletableFuture<Outcome<R>> outcome() {
    return outcome.copy();
  }

  // --- On its thread ---

  void run(Work<R> work, InstantSource clock, Consumer<JobInfo> onEnd) {
    Outcome<R> ofWork;
    try {
      begin();
      ofWork = new Outcome.Succeeded<>(work.run(this));
    } catch (Exception | Error e) {
      ofWork = new Outcome.Failed<>(e);
    }
    Outcome<R> settled = settle(ofWork, clock.millis());
    onEnd.accept(describe());
    outcome.complete(settled);
    ended.countDown();
  }

  private synchronized void begin() throws InterruptedException {
    requireWanted();
    thread = Thread.currentThread();
  }

  /** Interrupted I/O throws all kinds of exceptions, so theirs does not tell a cancellation. */
  private synchronized Outcome<R> settle(Outcome<R> ofWork, long nowMillis) {
    thread = null;
    var _ = Thread.interrupted(); // It was meant for the work.
    info.setEndTimeMs(nowMillis).setWhyNotCancellable("it has ended");
    if (!(ofWork instanceof Outcome.Failed<R>(Throwable cause))) {
      info.setState(JOB_STATE_SUCCEEDED);
      return ofWork;
    }
    if (info.getState() == JOB_STATE_CANCELLING) {
      info.setState(JOB_STATE_CANCELLED);
      return new Outcome.Cancelled<>();
    }
    info.setState(JOB_STATE_FAILED)
        .setError(isStopped ? "its node stops" : Tokens.withoutSecrets(explain(cause)));
    return isStopped ? new Outcome.Stopped<>() : ofWork;
  }

  private String explain(Throwable cause) {
    if (explanation != null) {
      return explanation;
    }
    return cause instanceof IOException ? String.valueOf(cause.getMessage()) : cause.toString();
  }
}
