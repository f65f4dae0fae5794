package io.tideline.client;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A server stream that is opened again when it breaks, on whatever node answers. One event is
 * fetched ahead of {@link #next}. Thread-safe.
 *
 * @param <Q> the request
 * @param <R> a reply
 * @param <E> the event that is made of a reply
 */
final class ResumingStream<Q, R, E> implements ClientCore.Follower {

  /** Three heartbeats' time without a word means that nobody is there. */
  private static final Duration SILENCE_MAX = Duration.ofSeconds(45);

  /** Keeps a loop on a closed tail from spinning. */
  private static final long CLOSED_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** A nullable field of a gRPC type would make applications need gRPC to compile. */
  private record Stream(ClientCall<?, ?> call) {}

  private final ClientCore core;
  private final Caller caller;
  private final CallSettings settings;
  private final String store;
  private final MethodDescriptor<Q, R> method;
  private final Supplier<Q> request;
  private final Function<R, Optional<E>> read;

  // Guarded by this.
  private @Nullable E fetched;
  private @Nullable Stream stream;

  /** Gives up the stream while it owes an event, or opens the next one while there is none. */
  private ClientClock.@Nullable Timer timer;

  private @Nullable TidelineException failure;
  private int failedAttempts;
  private boolean wasOpen;
  private boolean closed;

  /**
   * @param request asked for each new stream, under this object's lock
   * @param read sees each reply in order, under the same lock
   */
  ResumingStream(
      ClientCore core,
      CallSettings settings,
      String store,
      MethodDescriptor<Q, R> method,
      Supplier<Q> request,
      Function<R, Optional<E>> read) {
    this.core = core;
    this.caller = core.caller();
    this.settings = settings.ofCall();
    this.store = store;
    this.method = method;
    this.request = request;
    this.read = read;
  }

  /** Opens the first stream, whose events follow {@code first} if that is given. */
  synchronized void begin(@Nullable E first) {
    fetched = first;
    core.opened(this);
    open();
  }

  /** Empty if there was none in time, or this is closed. Throws what cannot be retried. */
  synchronized Optional<E> next(Duration timeout) throws InterruptedException {
    long left = timeout.toNanos();
    if (closed) {
      TimeUnit.NANOSECONDS.timedWait(this, Math.min(left, CLOSED_WAIT_NANOS));
    }
    long end = caller.clock().nanoTime() + left;
    while (fetched == null && failure == null && !closed && left > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, left);
      left = end - caller.clock().nanoTime();
    }
    E event = fetched;
    if (event == null && failure != null) {
      throw failure.rethrown();
    }
    if (event != null) {
      fetched = null;
      fetch();
    }
    return Optional.ofNullable(event);
  }

  synchronized boolean isClosed() {
    return closed;
  }

  /** Ends the stream; safe to call again. */
  @Override
  public synchronized void close() {
    closed = true;
    fetched = null;
    cancelTimer();
    core.closed(this);
    if (stream != null) {
      stream.call().cancel("the tail was closed", null);
    }
    notifyAll();
  }

  /** Begins a stream. There is none, for the one before has ended. */
  private synchronized void open() {
    if (closed || caller.isClosed()) {
      return;
    }
    // Only the first stream goes to the preferred node, and does not wait for it.
    ServerAddress node = failedAttempts == 0 ? settings.preferred() : null;
    TailConnections.Place place =
        node == null ? caller.channels().forTail() : caller.channels().forTail(node);
    CallOptions options = settings.callOptions();
    ClientCall<Q, R> opened =
        place.channel().newCall(method, node == null ? options.withWaitForReady() : options);
    stream = new Stream(opened);
    opened.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(R message) {
            take(message);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            place.leave(status, trailers);
            ended(UnaryAttempt.asConnectionLost(status), trailers);
          }
        },
        new Metadata());
    opened.sendMessage(request.get());
    opened.halfClose();
    fetch();
  }

  /** Asks the stream for an event if there is room for one. */
  private void fetch() {
    if (stream != null && fetched == null && !closed) {
      ClientCall<?, ?> asked = stream.call();
      cancelTimer();
      timer = caller.clock().schedule(SILENCE_MAX.toNanos(), () -> giveUp(asked));
      asked.request(1);
    }
  }

  private synchronized void giveUp(ClientCall<?, ?> silent) {
    silent.cancel(TailConnections.SILENT + SILENCE_MAX, null);
  }

  private void cancelTimer() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }

  private synchronized void take(R message) {
    if (closed) {
      return;
    }
    cancelTimer();
    failedAttempts = 0;
    wasOpen = true;
    try {
      fetched = read.apply(message).orElse(null);
      fetch();
    } catch (TidelineException unreadable) {
      failure = unreadable;
      Objects.requireNonNull(stream).call().cancel("a reply could not be read", unreadable);
    }
    notifyAll();
  }

  private synchronized void ended(Status status, Metadata trailers) {
    stream = null;
    cancelTimer();
    if (closed || failure != null) {
      return;
    }
    long retryAfterMillis = 0;
    if (!status.isOk()) {
      Failure why =
          RetryRules.judge(ErrorDecoder.ofCall(status, trailers, store), WriteKind.READ, true);
      if (!why.isRetryable() && !(wasOpen && BearerToken.hasFailed(why))) {
        failure = why.toException();
        notifyAll();
        return;
      }
      retryAfterMillis = why.retryAfterMillis();
    }
    failedAttempts++;
    long delay =
        settings
            .retryPolicy()
            .delayNanos(failedAttempts, retryAfterMillis, caller.clock().random());
    timer = caller.clock().schedule(delay, this::open);
  }
}
