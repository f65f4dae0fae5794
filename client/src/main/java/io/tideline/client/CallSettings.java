package io.tideline.client;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.tideline.proto.v1.ReadOptions;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * How long and how often a call may try, and how fresh what it reads must be.
 *
 * @param deadlineNanos budget of the whole call, retries included
 * @param retryPolicy pace and number of attempts
 * @param consistency of reads
 * @param session told of what calls see; null for none, and not null with SESSION
 * @param patienceNanos how long the node that an attempt went to may leave it alone, see {@link
 *     Peers}; {@link #FOR_EVER} if there is no other
 * @param token shown in place of the client's own; null for none
 * @param traces the application's supplier, or the {@link Traceparent} of a call that has begun
 * @param preferred where the first attempt of a read goes, see {@link UserRoutes}; null for any
 *     node
 */
record CallSettings(
    long deadlineNanos,
    RetryPolicy retryPolicy,
    ReadConsistency consistency,
    @Nullable Session session,
    long patienceNanos,
    @Nullable BearerToken token,
    Supplier<@Nullable String> traces,
    @Nullable ServerAddress preferred) {

  /** Until the deadline. */
  static final long FOR_EVER = Long.MAX_VALUE;

  /**
   * A host that swallows what it is sent is noticed by keepalives only, later than most deadlines:
   * it must leave time for other nodes.
   */
  private static final int ATTEMPTS_PER_DEADLINE = 3;

  static CallSettings of(long deadlineNanos, RetryPolicy retryPolicy) {
    return new CallSettings(
        deadlineNanos,
        retryPolicy,
        ReadConsistency.LINEARIZABLE,
        null,
        FOR_EVER,
        null,
        Traceparent.NONE,
        null);
  }

  CallSettings withDeadlineNanos(long nanos) {
    return new CallSettings(
        nanos, retryPolicy, consistency, session, patienceNanos, token, traces, preferred);
  }

  /** For a call that a node may hold for so long without being taken for slow. */
  CallSettings ofLongPoll(Duration wait) {
    long extended = deadlineNanos + ATTEMPTS_PER_DEADLINE * wait.toNanos();
    return withDeadlineNanos(extended < 0 ? FOR_EVER : extended);
  }

  CallSettings withRetryPolicy(RetryPolicy policy) {
    return new CallSettings(
        deadlineNanos, policy, consistency, session, patienceNanos, token, traces, preferred);
  }

  /** With SESSION, a new session. */
  CallSettings withConsistency(ReadConsistency newConsistency) {
    return new CallSettings(
        deadlineNanos,
        retryPolicy,
        newConsistency,
        newConsistency == ReadConsistency.SESSION ? new Session() : null,
        patienceNanos,
        token,
        traces,
        preferred);
  }

  CallSettings withSession(Session newSession) {
    return new CallSettings(
        deadlineNanos,
        retryPolicy,
        ReadConsistency.SESSION,
        newSession,
        patienceNanos,
        token,
        traces,
        preferred);
  }

  CallSettings withToken(BearerToken newToken) {
    return new CallSettings(
        deadlineNanos,
        retryPolicy,
        consistency,
        session,
        patienceNanos,
        newToken,
        traces,
        preferred);
  }

  CallSettings withTraces(Supplier<@Nullable String> newTraces) {
    return new CallSettings(
        deadlineNanos,
        retryPolicy,
        consistency,
        session,
        patienceNanos,
        token,
        newTraces,
        preferred);
  }

  CallSettings preferring(ServerAddress node) {
    return new CallSettings(
        deadlineNanos, retryPolicy, consistency, session, patienceNanos, token, traces, node);
  }

  /** Of a call that begins in this thread: all its requests have the thread's present trace. */
  CallSettings ofCall() {
    return traces instanceof Traceparent ? this : withTraces(traceparent());
  }

  Traceparent traceparent() {
    return Traceparent.from(traces);
  }

  /** What the options of each request begin with. */
  CallOptions callOptions() {
    CallOptions options = traceparent().sentWith(CallOptions.DEFAULT);
    return token == null ? options : token.shownWith(options);
  }

  /**
   * Of one attempt.
   *
   * @param leftNanos until the call's deadline
   * @param mayRepeat whether it is to be tried elsewhere after a silence
   * @param severalNodes whether there is an elsewhere
   */
  CallSettings ofAttempt(long leftNanos, boolean mayRepeat, boolean severalNodes) {
    boolean isPatient =
        !mayRepeat
            || !severalNodes
            || retryPolicy.maxAttempts() == 1
            || retryPolicy.attemptTimeout().isPresent();
    return new CallSettings(
        Math.min(
            leftNanos, retryPolicy.attemptTimeout().map(Duration::toNanos).orElse(deadlineNanos)),
        retryPolicy,
        consistency,
        session,
        isPatient ? patienceNanos : deadlineNanos / ATTEMPTS_PER_DEADLINE,
        token,
        traces,
        preferred);
  }

  /** What a read is sent with. */
  ReadOptions readOptions() {
    if (consistency == ReadConsistency.LINEARIZABLE && session == null) {
      return ReadOptions.getDefaultInstance();
    }
    ReadOptions.Builder options = ReadOptions.newBuilder().setConsistency(consistency.toWire());
    if (session != null) {
      options.setSessionToken(session.token());
    }
    return options.build();
  }

  /** Notes the token of an answer. */
  void saw(ByteString sessionToken) {
    if (session != null) {
      session.saw(sessionToken);
    }
  }
}
