package io.tideline.client;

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

  private final CallSettings settings;
  private final TailCursorsRequest request;
  private final ResumingStream<?, ?, CursorEvent> stream;

  CursorTail(ClientCore core, CallSettings settings, TailCursorsRequest request) {
    this.settings = settings;
    this.request = request;
    this.stream =
        new ResumingStream<>(
            core,
            settings,
            request.getStore(),
            CursorServiceGrpc.getTailCursorsMethod(),
            () -> request,
            this::read);
  }

  CursorTail begin() {
    stream.begin(null);
    return this;
  }

  /**
   * The next event, waited for at most so long. End a loop when {@link #isClosed}.
   *
   * @return empty if there was none in time, or the tail is closed
   * @throws TidelineException if the tail cannot go on: STORE_NOT_FOUND and other refusals. What
   *     passes is retried, for ever, and not told
   */
  public Optional<CursorEvent> next(Duration timeout) throws InterruptedException {
    return stream.next(timeout);
  }

  /** Whether this tail or its client was closed. */
  public boolean isClosed() {
    return stream.isClosed();
  }

  /** Ends the stream; safe to call again. */
  @Override
  public void close() {
    stream.close();
  }

  private Optional<CursorEvent> read(TailCursorsResponse message) {
    settings.saw(message.getSessionToken());
    return switch (message.getEventCase()) {
      case MOVED -> Optional.of(moved(message.getMoved()));
      case HEARTBEAT -> Optional.of(heartbeat(message.getHeartbeat()));
      case EVENT_NOT_SET -> Optional.empty();
    };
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
}
