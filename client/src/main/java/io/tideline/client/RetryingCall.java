package io.tideline.client;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * One call of the application: attempts, and the waits between them, within one deadline.
 *
 * <p>Attempts follow one another, with one exception. A read that its node leaves alone may only be
 * a long one, a search for example. So it goes on beside the next attempts, and the first answer
 * counts.
 *
 * <p>Threading: an attempt's outcome, the timer, a cancel and the closing of the client race;
 * {@code this} guards all state, and outcomes are told outside the lock.
 *
 * <p>Invariants: at most one of {@code attempt} and {@code timer} is set; once {@code done},
 * neither starts again. {@code maybeWritten} never falls: after one attempt with an unknown
 * outcome, no later refusal can say that nothing was written. Whoever sets {@code done} gives the
 * call its outcome.
 */
final class RetryingCall<Q, R, T> implements Attempt.Outcome<R>, Caller.Call {

  private final Caller caller;
  private final MethodDescriptor<Q, R> method;
  private final Supplier<Q> request;
  private final WriteKind kind;
  private final String store;
  private final @Nullable TimelineKey timeline;
  private final CallSettings settings;
  private final RetryPolicy policy;
  private final long deadlineNanoTime;
  private final Function<R, T> read;
  private final UnaryOperator<TidelineException> explain;
  private final CompletableFuture<T> future =
      new CallFuture<>() {
        @Override
        void cancelled() {
          end();
          cancelAttempts();
        }

        @Override
        boolean awaitedBy(WaitingThread thread) {
          waiter = thread;
          return true;
        }
      };

  private volatile @Nullable WaitingThread waiter;
  private int attempts;
  private boolean maybeWritten;

  /**
   * Whether a node left an attempt alone. The next one of a read gets all the time: it may need it.
   * A write may wait where it is for a leader that hangs, and then is better sent again.
   */
  private boolean leftAlone;

  private boolean done;

  /** Whether the caller would tell of its closing, which only matters between attempts. */
  private boolean isWatchingClose;

  private @Nullable Attempt attempt;
  private ClientClock.@Nullable Timer timer;

  /** The attempt of a read that was left alone and goes on; set once at most. */
  private volatile @Nullable Attempt overtaken;

  /** Whether that attempt and its repetitions both go on. */
  private boolean isTwofold;

  /**
   * @param request asked once for each attempt
   * @param read makes the result of the response
   * @param explain makes what the call fails with of a failure, also of one that {@code read}
   *     throws
   */
  RetryingCall(
      Caller caller,
      MethodDescriptor<Q, R> method,
      Supplier<Q> request,
      WriteKind kind,
      String store,
      @Nullable TimelineKey timeline,
      CallSettings settings,
      Function<R, T> read,
      UnaryOperator<TidelineException> explain) {
    this.read = read;
    this.explain = explain;
    this.caller = caller;
    this.method = method;
    this.request = request;
    this.kind = kind;
    this.store = store;
    this.timeline = timeline;
    this.settings = settings.ofCall();
    this.policy = settings.retryPolicy();
    this.deadlineNanoTime = caller.clock().nanoTime() + settings.deadlineNanos();
  }

  CompletableFuture<T> begin() {
    caller.began();
    try {
      attempt();
    } catch (RuntimeException | Error e) {
      end();
      throw e;
    }
    return future;
  }

  /**
   * Comes before the callbacks: a call that they make finds the client less busy.
   *
   * @return false if the call has ended before
   */
  private synchronized boolean end() {
    if (done) {
      return false;
    }
    done = true;
    caller.ended();
    if (isWatchingClose) {
      caller.unwatchClose(this);
    }
    return true;
  }

  /** Under the lock of this. If true, {@link #clientClosed} ends the wait. */
  private boolean mayWait() {
    if (done) {
      return false;
    }
    isWatchingClose = true;
    caller.watchClose(this);
    return !caller.isClosed();
  }

  private void attempt() {
    if (caller.isClosed()) {
      fail(Caller.closedFailure());
      return;
    }
    int number;
    boolean mayRepeat;
    synchronized (this) {
      timer = null;
      if (done) {
        return;
      }
      number = ++attempts;
      mayRepeat = kind == WriteKind.REPEATABLE || (kind == WriteKind.READ && !leftAlone);
    }
    Attempt started =
        caller.attempt(
            timeline,
            number == 1,
            method,
            request.get(),
            settings.ofAttempt(remainingNanos(), mayRepeat, caller.channels().toSeveral()),
            this);
    boolean isUnwanted;
    synchronized (this) {
      isUnwanted = done;
      // The outcome may have come already, and even the next attempt may have begun.
      if (!done && timer == null && attempts == number) {
        attempt = started;
      }
    }
    if (isUnwanted) {
      started.cancel();
    }
  }

  private long remainingNanos() {
    return deadlineNanoTime - caller.clock().nanoTime();
  }

  @Override
  public void succeeded(R response, boolean passedOn, byte @Nullable [] route) {
    if (route != null) {
      caller.routes().learn(store, route);
    } else if (passedOn) {
      caller.routes().refresh(store);
    }
    if (!end()) {
      return;
    }
    cancelIfOvertaken();
    T result;
    try {
      result = read.apply(response);
    } catch (Throwable e) {
      // An Error too, such as that of a full heap: somebody waits for the future.
      tell(e);
      return;
    }
    future.complete(result);
  }

  private void tell(Throwable failure) {
    Throwable told;
    try {
      told = failure instanceof TidelineException e ? explain.apply(e) : failure;
    } catch (Throwable e) {
      told = e;
    }
    future.completeExceptionally(told);
  }

  @Override
  public boolean handsToWaiter(Runnable telling) {
    WaitingThread thread = waiter;
    return thread != null && thread.takes(telling);
  }

  @Override
  public boolean keeps(Attempt slow) {
    if (kind != WriteKind.READ) {
      return false;
    }
    demotePreferred();
    synchronized (this) {
      if (slow.equals(attempt) && attempts < policy.maxAttempts() && mayWait()) {
        overtaken = attempt;
        isTwofold = true;
        attempt = null;
        leftAlone = true;
        timer = caller.clock().schedule(0, this::attempt);
      }
    }
    return true;
  }

  @Override
  public void failed(
      Attempt ended, Status status, Metadata trailers, boolean sent, Peers.@Nullable Peer node) {
    Failure failure =
        RetryRules.judge(
            decode(status, trailers, sent), kind, sent && !RetryRules.isNotTaken(status));
    if ((failure.code() == ErrorCode.PARTITION_UNAVAILABLE
            || status.getCode() == Status.Code.DEADLINE_EXCEEDED)
        && settings.deadlineNanos() - remainingNanos() >= Reconnects.PAUSE_NANOS / 2) {
      caller.channels().reconnect();
    }
    if (failure.code() == ErrorCode.WRONG_CLUSTER && node != null) {
      caller.channels().avoid(node);
    }
    if (timeline != null
        && (status.getCode() == Status.Code.UNAVAILABLE
            || failure.code() == ErrorCode.WRONG_CLUSTER)) {
      caller.routes().suspect(timeline);
    }
    if (mayBeOfOneNode(failure)) {
      demotePreferred();
    }
    boolean retry;
    long delay;
    synchronized (this) {
      if (!ended.equals(overtaken)) {
        attempt = null;
      }
      maybeWritten |= failure.isOutcomeUnknown();
      leftAlone |= status.getCode() == Status.Code.DEADLINE_EXCEEDED;
      delay = policy.delayNanos(attempts, failure.retryAfterMillis(), caller.clock().random());
      retry =
          !ended.equals(overtaken)
              && failure.isRetryable()
              && attempts < policy.maxAttempts()
              && delay < remainingNanos()
              && mayWait();
      if (retry) {
        timer = caller.clock().schedule(delay, this::attempt);
      } else if (isTwofold && mayBeOfOneNode(failure)) {
        isTwofold = false;
        return; // The other one decides.
      }
    }
    if (!retry) {
      fail(failure);
    }
  }

  private void demotePreferred() {
    if (settings.preferred() != null) {
      caller.userRoutes().demote(settings.preferred());
    }
  }

  private static boolean mayBeOfOneNode(Failure failure) {
    return failure.isRetryable()
        || failure.status() == Status.Code.INTERNAL
        || failure.status() == Status.Code.DATA_LOSS;
  }

  /** What was never sent failed for want of a connection or of a client, whatever gRPC calls it. */
  private Failure decode(Status status, Metadata trailers, boolean sent) {
    if (!sent && caller.isClosed()) {
      return Caller.closedFailure();
    }
    if (settings.session() != null) {
      try {
        settings.saw(ErrorDecoder.sessionToken(trailers));
      } catch (TidelineException invalid) {
        return invalid.failure();
      }
    }
    Failure failure = ErrorDecoder.ofCall(status, trailers, store);
    return !sent && status.getCode() == Status.Code.DEADLINE_EXCEEDED
        ? failure.asUnreachable(caller.authority())
        : failure;
  }

  private void fail(Failure failure) {
    Failure verdict;
    synchronized (this) {
      if (!end()) {
        return;
      }
      verdict =
          failure
              .withVerdict(failure.isRetryable(), failure.isOutcomeUnknown() || maybeWritten)
              .withAttempts(attempts)
              .withTraceId(settings.traceparent().traceId());
    }
    cancelIfOvertaken();
    tell(verdict.toException());
  }

  @Override
  public void clientClosed() {
    boolean waiting;
    synchronized (this) {
      waiting = timer != null;
      if (timer != null) {
        timer.cancel();
        timer = null;
      }
    }
    if (waiting) {
      fail(Caller.closedFailure());
    }
  }

  private void cancelIfOvertaken() {
    if (overtaken != null) {
      cancelAttempts();
    }
  }

  /** Of a call that has ended. */
  private void cancelAttempts() {
    Attempt running;
    synchronized (this) {
      running = attempt;
      attempt = null;
      if (timer != null) {
        timer.cancel();
        timer = null;
      }
    }
    if (running != null) {
      running.cancel();
    }
    Attempt beside = overtaken;
    if (beside != null) {
      beside.cancel();
    }
  }
}
