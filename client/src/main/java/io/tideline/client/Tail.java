package io.tideline.client;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.tideline.proto.v1.TailHeartbeat;
import io.tideline.proto.v1.TailRequest;
import io.tideline.proto.v1.TailResponse;
import io.tideline.proto.v1.TimelineServiceGrpc;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Follows timelines: what they have after their positions, then what comes, each id once and in
 * order. Get it from {@link TidelineClient#tail}; {@link AsyncTail} needs no thread that waits.
 *
 * <p>A stream that breaks is opened again, on whatever node answers, where this one stood; the
 * application sees a pause at most. No more than a few messages are fetched ahead of {@link #next}:
 * a slow application holds neither its own memory nor the server's. It fails with STORE_NOT_FOUND
 * if the store was dropped meanwhile, even if a new one has its name.
 *
 * <p>Threading: safe for many threads, among which the events are shared out.
 */
public final class Tail implements AutoCloseable {

  /** Messages of a stream that are fetched before the application asks for them. */
  private static final int WINDOW = 4;

  /** Silences this many times as long as a heartbeat's pause mean that nobody is there. */
  private static final int SILENCES_MAX = 3;

  private static final Duration HEARTBEAT_DEFAULT = Duration.ofSeconds(15);

  /** A stream lasts so long though the timelines change: its beginning reads all their heads. */
  private static final long STREAM_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(100);

  /** Keeps a loop on a closed tail from spinning, and hardly delays an application that stops. */
  private static final long CLOSED_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** A timeline, from when it is added until it is removed. Guarded by the tail. */
  private static final class Followed {
    /** Where a new stream begins: behind what was fetched. */
    long fetched;

    /** Behind what was handed to the application. */
    long told;

    /** Behind what it has finished with. */
    long taken;

    Followed(long position) {
      fetched = position;
      told = position;
      taken = position;
    }
  }

  /** An event for the application. */
  static final class Fetched {
    final TailEvent event;

    /** Null unless the event brings a timeline on. */
    private final @Nullable Followed timeline;

    private final long through;

    private Fetched(TailEvent event, @Nullable Followed timeline, long through) {
      this.event = event;
      this.timeline = timeline;
      this.through = through;
    }

    private long movedFrom(long position) {
      boolean isRewound =
          event instanceof TailEvent.Entries news && news.result().coverage().rewound();
      return isRewound ? through : Math.max(position, through);
    }
  }

  private final ClientCore core;
  private final Caller caller;
  private final CallSettings settings;
  private final TailSpec spec;
  private final long silenceNanos;

  // Guarded by this.
  private final Map<TimelineKey, Followed> timelines = new LinkedHashMap<>();
  private final Queue<Fetched> events = new ArrayDeque<>();
  private Runnable onNews = () -> {};
  private @Nullable Stream stream;
  private ClientClock.@Nullable Timer timer;
  private @Nullable TidelineException failure;
  private int failedAttempts;

  /** Of the store that the positions are about; 0 until a node has told it. */
  private long storeId;

  private boolean wasOpen;
  private boolean closed;

  Tail(ClientCore core, CallSettings settings, TailSpec spec) {
    this.core = core;
    this.caller = core.caller();
    this.settings = settings.ofCall();
    this.spec = spec;
    this.silenceNanos = SILENCES_MAX * spec.heartbeat().orElse(HEARTBEAT_DEFAULT).toNanos();
    spec.positions().forEach((timeline, last) -> timelines.put(key(timeline), new Followed(last)));
  }

  private TimelineKey key(Identifier timeline) {
    return new TimelineKey(spec.store(), timeline);
  }

  /**
   * @param told of each event, and of the end; with the lock held, so it must not block
   */
  synchronized void onNews(Runnable told) {
    onNews = told;
  }

  Tail begin() {
    open();
    return this;
  }

  /**
   * The next event, waited for at most so long.
   *
   * <p>A closed tail hands out the events that it has fetched. After that it answers empty, and
   * waits at most a tenth of a second for that. End a loop when {@link #isClosed}.
   *
   * @return empty if there was none in time, or the tail is closed
   * @throws TidelineException if the tail cannot go on: STORE_NOT_FOUND and other refusals. What
   *     passes is retried, for ever, and not told
   */
  public synchronized Optional<TailEvent> next(Duration timeout) throws InterruptedException {
    if (closed && events.isEmpty() && failure == null) {
      TimeUnit.NANOSECONDS.timedWait(this, Math.min(timeout.toNanos(), CLOSED_WAIT_NANOS));
    }
    long end = caller.clock().nanoTime() + timeout.toNanos();
    while (events.isEmpty() && failure == null && !closed) {
      long left = end - caller.clock().nanoTime();
      if (left <= 0) {
        return Optional.empty();
      }
      // Rounded up, or the last millisecond would be waited for without a pause.
      wait(left / 1_000_000 + 1);
    }
    Fetched next = poll();
    if (next == null) {
      return Optional.empty();
    }
    taken(next);
    return Optional.of(next.event);
  }

  /** As {@link #next}, without waiting and without moving a position; null for none. */
  synchronized @Nullable Fetched poll() {
    Fetched next = events.poll();
    if (next == null && failure != null) {
      throw failure.rethrown();
    }
    if (next != null && stream != null) {
      stream.call.request(1);
    }
    if (next != null && next.timeline != null) {
      next.timeline.told = next.movedFrom(next.timeline.told);
    }
    return next;
  }

  /** Moves the position of the event's timeline behind it. */
  synchronized void taken(Fetched event) {
    if (event.timeline != null) {
      event.timeline.taken = event.movedFrom(event.timeline.taken);
    }
  }

  /** Whether this tail or its client was closed. Events that were fetched may still be left. */
  public synchronized boolean isClosed() {
    return closed;
  }

  /**
   * Where to begin the next time, by timeline: the last id that {@link #next} has told. Store it
   * when the events that were taken have been handled.
   */
  public synchronized Map<TimelineKey, Long> positions() {
    Map<TimelineKey, Long> positions = new HashMap<>();
    timelines.forEach((key, timeline) -> positions.put(key, timeline.taken));
    return Map.copyOf(positions);
  }

  /**
   * Follows a further timeline of the store. For that a new stream begins, at most ten a second;
   * the others pause for a round trip. Its history is over with the first heartbeat that names it.
   * An identifier that does not fit the store fails the whole tail.
   *
   * @param afterSequenceId as in {@link TailSpec.Builder#after}
   * @return false if it is followed already; it goes on where it stands then
   * @throws IllegalArgumentException if it would be more than 1,000
   */
  public synchronized boolean add(Identifier timeline, long afterSequenceId) {
    if (timelines.containsKey(key(timeline))) {
      return false;
    }
    Limits.inRange("number of timelines", timelines.size() + 1, 1, Limits.ITEMS_MAX);
    timelines.put(key(timeline), new Followed(afterSequenceId));
    changed();
    return true;
  }

  /**
   * Stops following a timeline: none of its events is told from now on, also of those fetched.
   *
   * @return the last id that was told, after which to add it again; empty if it was not followed
   */
  public synchronized OptionalLong remove(Identifier timeline) {
    TimelineKey key = key(timeline);
    Followed removed = timelines.remove(key);
    if (removed == null) {
      return OptionalLong.empty();
    }
    int before = events.size();
    events.removeIf(waiting -> names(waiting.event, key));
    if (stream != null && events.size() < before) {
      stream.call.request(before - events.size());
    }
    changed();
    return OptionalLong.of(removed.told);
  }

  private static boolean names(TailEvent event, TimelineKey timeline) {
    return event instanceof TailEvent.Entries news
        ? news.result().timeline().equals(timeline)
        : ((TailEvent.Heartbeat) event).coverages().containsKey(timeline);
  }

  private void changed() {
    if (stream != null) {
      stream.isOutdated = true;
      replaceWhenDue(stream);
    } else if (timer == null && failure == null) {
      open();
    }
  }

  /** Not before it has delivered, or frequent changes would leave no stream the time to. */
  private void replaceWhenDue(Stream present) {
    if (present.isOutdated && timer == null && (present.hasSpoken || timelines.isEmpty())) {
      long age = caller.clock().nanoTime() - present.begunNanoTime;
      timer = caller.clock().schedule(Math.max(0, STREAM_NANOS_MIN - age), this::open);
    }
  }

  private static void end(@Nullable Stream stream, String why) {
    if (stream != null) {
      stream.call.cancel(why, null);
    }
  }

  private void tell() {
    notifyAll();
    onNews.run();
  }

  /** Ends the stream; safe to call again. Events that were fetched can still be taken. */
  @Override
  public void close() {
    Stream ended;
    synchronized (this) {
      closed = true;
      ended = stream;
      stream = null;
      if (timer != null) {
        timer.cancel();
      }
      tell();
    }
    core.closed(this);
    end(ended, "the tail was closed");
  }

  /**
   * Begins a stream, with the lock held until it has begun: {@link #next} asks the stream that it
   * finds for more, and gRPC throws if that has not begun.
   */
  private synchronized void open() {
    timer = null;
    Stream outdated = stream;
    stream = null;
    end(outdated, "the tail has other timelines now");
    if (closed || failure != null || caller.isClosed() || timelines.isEmpty()) {
      return;
    }
    Stream opened = new Stream(caller.channels().forTail());
    stream = opened;
    // What an earlier stream left for the application asks for its successor when it is taken.
    opened.begin(request(), Math.max(0, WINDOW - events.size()));
  }

  private TailRequest request() {
    TailRequest.Builder request =
        TailRequest.newBuilder()
            .setStore(spec.store())
            .setStoreId(storeId)
            .setProjection(WireValues.toWire(spec.projection()));
    spec.heartbeat()
        .ifPresent(interval -> request.setHeartbeatIntervalMs((int) interval.toMillis()));
    timelines.forEach(
        (key, timeline) ->
            request.addPositions(WireEntries.position(key.identifier(), timeline.fetched)));
    return request.build();
  }

  /** One connection's stream. */
  private final class Stream extends ClientCall.Listener<TailResponse> {
    private final TailConnections.Place place;
    private final ClientCall<TailRequest, TailResponse> call;
    private final Map<TimelineKey, Followed> asked = new LinkedHashMap<>(timelines);
    private final long begunNanoTime = caller.clock().nanoTime();
    private long heardNanoTime = begunNanoTime;
    private boolean hasSpoken;
    private boolean isOutdated;

    Stream(TailConnections.Place place) {
      this.place = place;
      this.call =
          place
              .channel()
              .newCall(
                  TimelineServiceGrpc.getTailMethod(), settings.callOptions().withWaitForReady());
    }

    void begin(TailRequest request, int room) {
      call.start(this, new Metadata());
      if (room > 0) {
        call.request(room);
      }
      call.sendMessage(request);
      call.halfClose();
      watch();
    }

    /** Null if it was removed since this began, even if it was added again. */
    @SuppressWarnings("ReferenceEquality") // One that is added again is another one.
    @Nullable Followed followed(TimelineKey timeline) {
      Followed present = timelines.get(timeline);
      return present == asked.get(timeline) ? present : null;
    }

    @Override
    public void onMessage(TailResponse message) {
      take(this, message);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      place.leave(status, trailers);
      ended(this, UnaryAttempt.asConnectionLost(status), trailers);
    }

    /** A connection that is silent for too long is given up. */
    private void watch() {
      ClientClock.Timer unused = caller.clock().schedule(silenceNanos, this::look);
    }

    private void look() {
      boolean silent;
      synchronized (Tail.this) {
        if (!isPresent(this)) {
          return;
        }
        // While the application takes nothing, the server is not asked for anything.
        silent =
            events.size() < WINDOW && caller.clock().nanoTime() - heardNanoTime >= silenceNanos;
      }
      if (silent) {
        call.cancel(TailConnections.SILENT + Duration.ofNanos(silenceNanos), null);
      } else {
        watch();
      }
    }
  }

  @SuppressWarnings("ReferenceEquality") // A stream is an identity.
  private boolean isPresent(Stream one) {
    return stream == one;
  }

  private synchronized void take(Stream from, TailResponse message) {
    if (!isPresent(from)) {
      return;
    }
    from.heardNanoTime = caller.clock().nanoTime();
    settings.saw(message.getSessionToken());
    if (message.getStoreId() != 0) {
      storeId = message.getStoreId();
    }
    from.hasSpoken = true;
    wasOpen = true;
    failedAttempts = 0;
    switch (message.getEventCase()) {
      case ENTRIES -> entries(from, message.getEntries());
      case HEARTBEAT -> heartbeat(from, message.getHeartbeat());
      // The stream ends now; a new one goes on where this one stood, page by page.
      case FELL_BEHIND, EVENT_NOT_SET -> from.call.request(1);
    }
    replaceWhenDue(from);
    tell();
  }

  private void entries(Stream from, io.tideline.proto.v1.SyncResult result) {
    TimelineKey timeline = key(WireValues.fromWire(result.getTimeline()));
    Followed followed = from.followed(timeline);
    if (followed == null) {
      from.call.request(1);
      return;
    }
    if (result.hasError()) {
      // It stays where it stood, and comes when it can be read again.
      TidelineException error = MultiRead.failure(result.getError(), spec.store());
      Coverage none = WireEntries.fromWire(result.getCoverage());
      events.add(
          new Fetched(
              new TailEvent.Entries(new SyncResult(timeline, List.of(), none, error)), null, 0));
      return;
    }
    List<Entry> entries = new ArrayList<>(result.getEntriesCount());
    for (io.tideline.proto.v1.Entry entry : result.getEntriesList()) {
      entries.add(WireEntries.fromWire(entry));
    }
    Coverage coverage = WireEntries.fromWire(result.getCoverage());
    SyncResult news = new SyncResult(timeline, entries, coverage, null);
    Fetched event =
        new Fetched(new TailEvent.Entries(news), followed, coverage.nextSequenceId() - 1);
    followed.fetched = event.movedFrom(followed.fetched);
    events.add(event);
  }

  private void heartbeat(Stream from, TailHeartbeat heartbeat) {
    Map<TimelineKey, Coverage> coverages = new LinkedHashMap<>();
    List<TimelineKey> asked = List.copyOf(from.asked.keySet());
    int count = Math.min(asked.size(), heartbeat.getCoveragesCount());
    for (int i = 0; i < count; i++) {
      if (from.followed(asked.get(i)) != null) {
        coverages.put(asked.get(i), WireEntries.fromWire(heartbeat.getCoverages(i)));
      }
    }
    Instant time = Instant.ofEpochMilli(heartbeat.getTimeMs());
    events.add(new Fetched(new TailEvent.Heartbeat(time, coverages), null, 0));
  }

  private synchronized void ended(Stream from, Status status, Metadata trailers) {
    if (!isPresent(from) || closed) {
      return;
    }
    stream = null;
    long delay = 0;
    if (!status.isOk()) {
      Failure why =
          RetryRules.judge(
              ErrorDecoder.ofCall(status, trailers, spec.store()), WriteKind.READ, true);
      boolean mayPass = why.isRetryable() || (wasOpen && BearerToken.hasFailed(why));
      if (!mayPass || caller.isClosed()) {
        failure = (caller.isClosed() ? Caller.closedFailure() : why).toException();
        tell();
        return;
      }
      failedAttempts++;
      delay =
          settings
              .retryPolicy()
              .delayNanos(failedAttempts, why.retryAfterMillis(), caller.clock().random());
    }
    if (timer == null) { // Else it was about to be replaced.
      timer = caller.clock().schedule(delay, this::open);
    }
  }
}
