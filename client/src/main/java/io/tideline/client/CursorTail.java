package io.tideline.client;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.CursorsHeartbeat;
import io.tideline.proto.v1.MovedCursors;
import io.tideline.proto.v1.TailCursorsRequest;
import io.tideline.proto.v1.TailCursorsResponse;
import io.tideline.proto.v1.TimelineId;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Follows cursors: the present ones, then each one that moves, at its newest position. Get it from
 * {@link CursorClient#tail} or {@link CursorClient#tailAll}.
 *
 * <p>A stream that breaks is opened again, on whatever node answers, and tells the present cursors
 * anew. One event is fetched ahead of {@link #next}, so a slow application only skips positions.
 *
 * <p>Threading: safe for many threads, among which the events are shared out.
 */
public final class CursorTail implements AutoCloseable {

  /** Three heartbeats' time without a word means that nobody is there. */
  private static final Duration SILENCE_MAX = Duration.ofSeconds(45);

  /** Keeps a loop on a closed tail from spinning. */
  private static final long CLOSED_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** A nullable field of a gRPC type would make applications need gRPC to compile. */
  private record Stream(ClientCall<?, ?> call) {}

  private final ClientCore core;
  private final Caller caller;
  private final CallSettings settings;
  private final TailCursorsRequest request;

  // Guarded by this.
  private @Nullable CursorEvent fetched;
  private @Nullable Stream stream;

  /** Gives up the stream while it owes an event, or opens the next one while there is none. */
  private ClientClock.@Nullable Timer timer;

  private @Nullable TidelineException failure;
  private int failedAttempts;
  private boolean closed;

  CursorTail(ClientCore core, CallSettings settings, TailCursorsRequest request) {
    this.core = core;
    this.caller = core.caller();
    this.settings = settings.ofCall();
    this.request = request;
  }

  /**
   * The next event, waited for at most so long. End a loop when {@link #isClosed}.
   *
   * @return empty if there was none in time, or the tail is closed
   * @throws TidelineException if the tail cannot go on: STORE_NOT_FOUND and other refusals. What
   *     passes is retried, for ever, and not told
   */
  public synchronized Optional<CursorEvent> next(Duration timeout) throws InterruptedException {
    long left = timeout.toNanos();
    if (closed) {
      TimeUnit.NANOSECONDS.timedWait(this, Math.min(left, CLOSED_WAIT_NANOS));
    }
    long end = caller.clock().nanoTime() + left;
    while (fetched == null && failure == null && !closed && left > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, left);
      left = end - caller.clock().nanoTime();
    }
    CursorEvent event = fetched;
    if (event == null && failure != null) {
      throw failure.rethrown();
    }
    if (event != null) {
      fetched = null;
      fetch();
    }
    return Optional.ofNullable(event);
  }

  /** Whether this tail or its client was closed. */
  public synchronized boolean isClosed() {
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
  synchronized void open() {
    if (closed || caller.isClosed()) {
      return;
    }
    TailConnections.Place place = caller.channels().forTail();
    ClientCall<TailCursorsRequest, TailCursorsResponse> opened =
        place
            .channel()
            .newCall(
                CursorServiceGrpc.getTailCursorsMethod(),
                settings.callOptions().withWaitForReady());
    stream = new Stream(opened);
    opened.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(TailCursorsResponse message) {
            take(message);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            place.leave();
            ended(UnaryAttempt.asConnectionLost(status), trailers);
          }
        },
        new Metadata());
    opened.sendMessage(request);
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
    silent.cancel("no heartbeat for " + SILENCE_MAX, null);
  }

  private void cancelTimer() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }

  private synchronized void take(TailCursorsResponse message) {
    if (closed) {
      return;
    }
    cancelTimer();
    failedAttempts = 0;
    settings.saw(message.getSessionToken());
    switch (message.getEventCase()) {
      case MOVED -> fetched = moved(message.getMoved());
      case HEARTBEAT -> fetched = heartbeat(message.getHeartbeat());
      case EVENT_NOT_SET -> fetch();
    }
    notifyAll();
  }

  private TimelineKey key(TimelineId timeline) {
    return new TimelineKey(request.getStore(), WireValues.fromWire(timeline));
  }

  private CursorEvent moved(MovedCursors moved) {
    TimelineKey timeline = key(moved.getTimeline());
    return new CursorEvent.Moved(
        timeline,
        moved.getCursorsList().stream()
            .map(cursor -> CursorClient.cursor(timeline, cursor))
            .toList(),
        moved.getReset(),
        moved.hasError() ? MultiRead.failure(moved.getError(), request.getStore()) : null);
  }

  private CursorEvent heartbeat(CursorsHeartbeat heartbeat) {
    Map<TimelineKey, CoverageStatus> statuses = new HashMap<>();
    for (int i = 0; i < Math.min(request.getTimelinesCount(), heartbeat.getStatusesCount()); i++) {
      statuses.put(key(request.getTimelines(i)), WireEntries.fromWire(heartbeat.getStatuses(i)));
    }
    return new CursorEvent.Heartbeat(Instant.ofEpochMilli(heartbeat.getTimeMs()), statuses);
  }

  private synchronized void ended(Status status, Metadata trailers) {
    stream = null;
    cancelTimer();
    if (closed) {
      return;
    }
    long retryAfterMillis = 0;
    if (!status.isOk()) {
      Failure why =
          RetryRules.judge(
              ErrorDecoder.ofCall(status, trailers, request.getStore()), WriteKind.READ, true);
      if (!why.isRetryable()) {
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
