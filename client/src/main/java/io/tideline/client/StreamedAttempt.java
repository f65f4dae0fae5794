package io.tideline.client;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One request sent once, on a {@link MultiplexStream}. It does for its call what gRPC's
 * interceptors do for a call of its own: listeners and the token's supplier hear of it.
 */
final class StreamedAttempt<R> implements Attempt {

  private final MultiplexStream stream;
  private final WireMultiplex.Kind<R> kind;
  private final byte[] request;
  private final long beginNanoTime;
  private final CallSettings settings;
  private final @Nullable BearerToken token;
  private final List<ListenedRequests> listeners;
  private final Outcome<R> outcome;

  // Set by the stream under its lock, before the outcome.
  long id;
  boolean isSent;

  /**
   * @param settings of this attempt
   * @param token whose present value the stream shows
   */
  StreamedAttempt(
      MultiplexStream stream,
      WireMultiplex.Kind<R> kind,
      byte[] request,
      CallSettings settings,
      @Nullable BearerToken token,
      List<ListenedRequests> listeners,
      Outcome<R> outcome) {
    this.stream = stream;
    this.kind = kind;
    this.request = request;
    this.beginNanoTime = stream.peers().clock().nanoTime();
    this.settings = settings;
    this.token = token;
    this.listeners = listeners;
    this.outcome = outcome;
  }

  /** Returns false, and tells no outcome, if the stream takes no calls any more. */
  boolean start() {
    if (isWatched()) {
      stream.peers().watch(this);
    }
    boolean isTaken = stream.offer(this);
    if (!isTaken && isWatched()) {
      stream.peers().ended(this);
    }
    return isTaken;
  }

  private boolean isWatched() {
    return settings.patienceNanos() != CallSettings.FOR_EVER;
  }

  int field() {
    return kind.field();
  }

  /** As {@link WireMultiplex.Kind#name}. */
  String name() {
    return kind.name();
  }

  /** What it takes of a message, but for a few numbers. */
  int size() {
    return request.length + name().length() + traceparent().length();
  }

  boolean handsToWaiter(Runnable telling) {
    return outcome.handsToWaiter(telling);
  }

  boolean takesLong() {
    return Attempt.takesLong(kind.method());
  }

  byte[] request() {
    return request;
  }

  /** Empty for none. */
  String traceparent() {
    return settings.traceparent().header();
  }

  long deadlineNanoTime() {
    return beginNanoTime + settings.deadlineNanos();
  }

  Status deadlineExceeded() {
    return Status.DEADLINE_EXCEEDED.withDescription(
        "no answer within " + TimeUnit.NANOSECONDS.toMillis(settings.deadlineNanos()) + " ms");
  }

  @Override
  public void cancel() {
    stream.abandon(this, Status.CANCELLED.withDescription("the caller cancelled the call"));
  }

  @Override
  public void giveUpIfLeftAlone(long nowNanoTime) {
    Peers peers = stream.peers();
    String neglect =
        peers.neglect(
            stream.node(), beginNanoTime, settings.patienceNanos(), takesLong(), nowNanoTime);
    if (neglect != null) {
      peers.ended(this);
      if (!outcome.keeps(this)) {
        stream.abandon(this, Status.DEADLINE_EXCEEDED.withDescription(neglect));
      }
    }
  }

  void replied(WireMultiplex.Reply reply, long nanoTime) {
    Peers.Peer node = stream.node();
    if (node != null) {
      node.answered(beginNanoTime, nanoTime);
    }
    R response;
    try {
      response = decode(reply);
    } catch (StatusRuntimeException e) {
      failed(e.getStatus(), e.getTrailers() == null ? new Metadata() : e.getTrailers());
      return;
    }
    ended(Status.OK);
    ByteString route = reply.route();
    outcome.succeeded(response, reply.passedOn(), route == null ? null : route.toByteArray());
  }

  private R decode(WireMultiplex.Reply reply) {
    ByteString body = reply.body();
    try {
      if (reply.field() == kind.field()) {
        return kind.decode(body);
      }
      throw reply.field() == WireMultiplex.ERROR
          ? WireMultiplex.error(body)
          : Status.INTERNAL
              .withDescription("the server answered without a response")
              .asRuntimeException();
    } catch (IOException e) {
      throw Status.INTERNAL
          .withDescription("the server sent a reply that cannot be read: " + e.getMessage())
          .asRuntimeException();
    }
  }

  void failed(Status status, Metadata trailers) {
    if (token != null && status.getCode() == Status.Code.UNAUTHENTICATED) {
      token.tellRefused(stream.headers().token());
    }
    ended(status);
    outcome.failed(this, status, trailers, isSent, stream.node());
  }

  private void ended(Status status) {
    stream.telling();
    if (isWatched()) {
      stream.peers().ended(this);
    }
    for (int i = 0; i < listeners.size(); i++) {
      listeners.get(i).tell(kind.method().getFullMethodName(), status, beginNanoTime);
    }
  }
}
