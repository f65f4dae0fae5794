package io.tideline.client;

import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One request sent once, as a call of its own. Knows whether it was sent at all: a call that waited
 * for a connection until its deadline has for certain written nothing.
 *
 * <p>The outcome is told exactly once, on a thread of the channel's executor.
 */
final class UnaryAttempt<Q, R> extends ClientCall.Listener<R> implements Attempt {

  /**
   * Where a request is sent.
   *
   * @param toAny whether the channel goes to any node of the cluster, so that waiting for a
   *     connection is waiting for the cluster; to one node it would be waiting for the dead
   * @param peers the nodes behind all channels
   * @param streams null if the channel shares out its calls among several nodes
   */
  record Way(Channel channel, boolean toAny, Peers peers, @Nullable NodeStreams streams) {}

  /** Set by a node that did not lead what was written, and passed it on. */
  private static final Metadata.Key<String> PASSED_ON =
      Metadata.Key.of("tideline-passed-on", Metadata.ASCII_STRING_MARSHALLER);

  /** Set beside it if only one partition was concerned, and the node knows its leader. */
  private static final Metadata.Key<byte[]> ROUTE =
      Metadata.Key.of("tideline-route-bin", Metadata.BINARY_BYTE_MARSHALLER);

  private final ClientCall<Q, R> call;
  private final Way way;
  private final long patienceNanos;

  private final boolean takesLong;

  private final Outcome<R> outcome;

  /** Set once a stream exists on a real connection; read after the call has ended. */
  private volatile boolean sent;

  /** Written before {@code node}. */
  private long sentNanoTime;

  /** Where it was sent. */
  private volatile Peers.@Nullable Peer node;

  /** Why it was given up. */
  private volatile @Nullable String leftAlone;

  private @Nullable R response;

  private UnaryAttempt(
      Way way, MethodDescriptor<Q, R> method, CallSettings settings, Outcome<R> outcome) {
    this.way = way;
    this.patienceNanos = settings.patienceNanos();
    this.takesLong = Attempt.takesLong(method);
    this.outcome = outcome;
    CallOptions options =
        settings
            .callOptions()
            .withDeadlineAfter(settings.deadlineNanos(), TimeUnit.NANOSECONDS)
            .withStreamTracerFactory(new SentTracerFactory());
    if (way.toAny()) {
      // Waiting for a connection instead of failing at once is what lets a write that must not be
      // sent twice survive a restart of the server: it has not been sent while it waits.
      options = options.withWaitForReady();
    }
    this.call = way.channel().newCall(method, options);
  }

  /**
   * Sends the request; the outcome is told later, possibly before this returns.
   *
   * @param settings of this attempt
   */
  static <Q, R> UnaryAttempt<Q, R> start(
      Way way,
      MethodDescriptor<Q, R> method,
      Q request,
      CallSettings settings,
      Outcome<R> outcome) {
    UnaryAttempt<Q, R> attempt = new UnaryAttempt<>(way, method, settings, outcome);
    if (attempt.patienceNanos != CallSettings.FOR_EVER) {
      way.peers().watch(attempt);
    }
    attempt.call.start(attempt, new Metadata());
    // Two, so that a second response, which would be a defect, is noticed and not left waiting.
    attempt.call.request(2);
    attempt.call.sendMessage(request);
    attempt.call.halfClose();
    return attempt;
  }

  @Override
  public void cancel() {
    call.cancel("the caller cancelled the call", null);
  }

  @Override
  public void giveUpIfLeftAlone(long nowNanoTime) {
    Peers.Peer asked = node;
    String neglect =
        way.peers().neglect(asked, sentNanoTime, patienceNanos, takesLong, nowNanoTime);
    if (neglect != null) {
      way.peers().ended(this);
      if (!outcome.keeps(this)) {
        leftAlone = neglect;
        call.cancel(neglect, null);
      }
    }
  }

  @Override
  public void onMessage(R message) {
    response = message;
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    R answer = response;
    if (patienceNanos != CallSettings.FOR_EVER) {
      way.peers().ended(this);
    }
    if (!status.isOk()) {
      boolean wasGivenUp = leftAlone != null && status.getCode() == Status.Code.CANCELLED;
      outcome.failed(
          this,
          wasGivenUp
              ? Status.DEADLINE_EXCEEDED.withDescription(leftAlone)
              : asConnectionLost(status),
          trailers,
          sent,
          node);
    } else if (answer == null) {
      outcome.failed(
          this,
          Status.INTERNAL.withDescription("the server answered without a response"),
          trailers,
          sent,
          node);
    } else {
      outcome.succeeded(answer, trailers.containsKey(PASSED_ON), trailers.get(ROUTE));
    }
  }

  /**
   * A connection that is cut while gRPC writes to it is told as UNKNOWN, "channel closed", which
   * from a server would be a defect of it. See <a
   * href="https://github.com/grpc/grpc-java/issues/10120">grpc-java 10120</a>.
   */
  static Status asConnectionLost(Status status) {
    return status.getCode() == Status.Code.UNKNOWN && status.getCause() instanceof IOException
        ? Status.UNAVAILABLE.withDescription(status.getDescription()).withCause(status.getCause())
        : status;
  }

  private final class SentTracerFactory extends ClientStreamTracer.Factory {
    @Override
    public ClientStreamTracer newClientStreamTracer(
        ClientStreamTracer.StreamInfo info, Metadata headers) {
      return new ClientStreamTracer() {
        @Override
        public void streamCreated(Attributes transportAttributes, Metadata requestHeaders) {
          sent = true;
          Peers.Peer reached = way.peers().at(transportAttributes);
          if (reached != null) {
            sentNanoTime = way.peers().clock().nanoTime();
            node = reached;
          }
        }

        @Override
        public void inboundTrailers(Metadata trailers) {
          Peers.Peer answering = node;
          if (answering != null) {
            answering.answered(sentNanoTime, way.peers().clock().nanoTime());
          }
        }
      };
    }
  }
}
