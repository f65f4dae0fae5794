package io.tideline.client;

import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides which attempts go on a stream of the method Multiplex. A call of its own costs client and
 * node more than an append or a read from memory does.
 *
 * <p>A busy client opens a stream to each node, and uses it from the moment that the node has
 * accepted it. Nothing waits for a stream. So a proxy that does not stream and a token that is
 * refused need no case of their own: calls stay plain.
 *
 * <p>Thread-safe.
 *
 * @param appends whether appends may share a stream
 * @param others whether the other everyday calls may
 * @param ownToken of calls whose settings have none
 */
record Multiplexing(
    boolean appends,
    boolean others,
    ClusterBinding binding,
    @Nullable BearerToken ownToken,
    List<ListenedRequests> listeners) {

  /** With so many calls under way, a client is busy. */
  static final int BUSY_CALLS = 3;

  /**
   * What the headers of a stream say for all its calls. When either changes, calls take another
   * stream.
   *
   * @param token empty for none
   * @param generation see {@link ClusterBinding}
   */
  record Headers(String token, long generation) {

    CallOptions callOptions() {
      return token.isEmpty()
          ? CallOptions.DEFAULT
          : new BearerToken(() -> token).shownWith(CallOptions.DEFAULT);
    }

    @Override
    public String toString() {
      return "Headers[generation=" + generation + "]";
    }
  }

  /**
   * Puts the request on a stream.
   *
   * @param way that a call of its own would take
   * @param settings of this attempt
   * @return null if it is to be a call of its own
   */
  <Q, R> @Nullable Attempt start(
      Caller caller,
      UnaryAttempt.Way way,
      MethodDescriptor<Q, R> method,
      Q request,
      CallSettings settings,
      Attempt.Outcome<R> outcome) {
    WireMultiplex.Kind<R> kind = WireMultiplex.kindOf(method);
    if (kind == null
        || !(method.equals(WireBatches.APPEND) ? appends : others)
        || WireMultiplex.sizeOf(request) > WireMultiplex.REQUEST_BYTES_MAX
        || settings.deadlineNanos() <= 0) {
      return null;
    }
    BearerToken bearer = settings.token() == null ? ownToken : settings.token();
    // A backend may call for thousands of end users, and a connection has a limit on streams.
    String token = bearer == null ? "" : bearer.lastOfAnAccount();
    if (token == null) {
      return null;
    }
    boolean isBusy = caller.callCount() >= BUSY_CALLS;
    NodeStreams node = way.streams() == null ? caller.channels().nextNode(isBusy) : way.streams();
    MultiplexStream stream =
        node == null ? null : node.accepted(new Headers(token, binding.generation()), isBusy);
    if (stream == null || !stream.carries(kind) || (bearer != null && !bearer.isStill(token))) {
      return null;
    }
    StreamedAttempt<R> attempt =
        new StreamedAttempt<>(
            stream, kind, WireMultiplex.encode(request), settings, bearer, listeners, outcome);
    return attempt.start() ? attempt : null;
  }
}
