package io.tideline.server.service.tail;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_REPLICA_FAILED;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.ItemError;
import io.tideline.proto.v1.ReadConsistency;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.server.replica.TimelineWatchers;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.Outbound;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One open tail. Whenever something may be new in a timeline, and the reader takes more, its {@link
 * Feed} is read. So a slow reader costs no memory, and an idle one no thread.
 *
 * <p>The timelines of each partition are read for themselves. One that is away is tried again, and
 * keeps nothing else from the reader; nor does a damaged timeline.
 *
 * <p>Threading: woken by any thread; {@code this} guards the state, and the way to the reader. One
 * thread at a time reads a partition.
 */
final class TailStream implements TimelineWatchers.Watcher {

  /** A reader that takes nothing for so long is let go of, with what waits for him. */
  static final long STALLED_MILLIS_MAX = 60_000;

  // Pauses after a read that could not be made: doubled with each further one. Who waits for a
  // partition is told when it is back; who waits for memory is not.
  private static final long RETRY_MILLIS_MIN = 50;
  private static final long AWAY_MILLIS_MAX = 5_000;
  private static final long MEMORY_MILLIS_MAX = 1_000;

  /**
   * What one stream needs of the node.
   *
   * @param onClosed gives back what the stream holds; may be run again
   */
  record Surroundings(Tails.Threads threads, Runnable onClosed) {}

  /**
   * The timelines of one partition.
   *
   * @param places theirs in the request
   * @param isHere whether this node has a replica of it
   * @param isElsewhere whether others have
   */
  record Part(BitSet places, boolean isHere, boolean isElsewhere) {}

  private final Feed feed;
  private final int heartbeatMillis;
  private final Outbound out;
  private final Surroundings node;
  private final List<Lane> lanes = new ArrayList<>();

  /** By place in the request. */
  private final Lane[] laneOf;

  // The rest is guarded by this.

  /** Places that were read at least once. */
  private final BitSet known = new BitSet();

  /** Places of damaged timelines, which were told of. */
  private final BitSet unreadable = new BitSet();

  /** Nothing is sent any more; the reader may still have to take what was. */
  private boolean closed;

  /** The reader has all of the stream, or has gone. */
  private boolean ended;

  /** News may come before: what has none then has not been read, though it is not pending. */
  private boolean begun;

  private boolean caughtUp;
  private boolean sentSinceTick;
  private boolean takenSinceTick;

  /** Heartbeats' times in a row at which the reader had taken nothing since the one before. */
  private int stalledTicks;

  private long uncheckedMillis;
  private @Nullable Future<?> ticks;

  /**
   * @param parts have each place once
   */
  TailStream(Feed feed, List<Part> parts, int heartbeatMillis, Outbound out, Surroundings node) {
    this.feed = feed;
    this.heartbeatMillis = heartbeatMillis;
    this.out = out;
    this.node = node;
    this.laneOf = new Lane[parts.stream().mapToInt(part -> part.places().cardinality()).sum()];
    for (Part part : parts) {
      Lane lane = new Lane(part);
      lanes.add(lane);
      part.places().stream().forEach(place -> laneOf[place] = lane);
    }
  }

  /** Begins to send; the timelines are watched already. */
  void begin() {
    synchronized (this) {
      begun = true;
      markAllPending();
    }
    goOn();
  }

  /** Reads every timeline, whether it has news or not. */
  void readAll() {
    markAllPending();
    goOn();
  }

  /** For what concerns many tails at once. Their ticks are spread over a heartbeat's time. */
  synchronized void readAllAtNextTick() {
    uncheckedMillis = feed.checkMillis();
  }

  private synchronized void markAllPending() {
    feed.doubtAll();
    lanes.forEach(lane -> lane.pending.or(lane.part.places()));
  }

  @Override
  public void changed(int place) {
    moved(place, List.of());
  }

  @Override
  public void moved(int place, List<String> readers) {
    synchronized (this) {
      feed.note(place, readers);
    }
    wake(place);
  }

  /** Has a timeline read, of whose news the feed knows already. */
  void wake(int place) {
    Lane lane = laneOf[place];
    synchronized (this) {
      lane.pending.set(place);
      if (lane.away) {
        lane.retryAtOnce();
      }
    }
    lane.goOn();
  }

  /** Reads and sends if there is something to do, the reader takes it, and nobody is at it. */
  void goOn() {
    lanes.forEach(Lane::goOn);
  }

  /** Reads the timelines of one partition, as often as there is something to read. */
  private final class Lane {
    private final Part part;

    // Guarded by TailStream.this.
    private final BitSet pending = new BitSet();

    /**
     * Those of {@link #pending} that the last read had no room for. They are read before the
     * others: each read serves the timeline with the newest entry first, and beside one that is
     * written to all the time they would wait until its backlog is through.
     */
    private final BitSet leftOut = new BitSet();

    private ByteString session = ByteString.EMPTY;

    /** Of the last read, even if only some of its timelines could be read. */
    private ByteString shown = ByteString.EMPTY;

    private boolean running;

    /** While news is collected for the next read; all that came before was sent. */
    private boolean resting;

    /** Whether the partition could not be read the last time. */
    private boolean away;

    /** Until then nothing is read; null if nothing has failed. */
    private @Nullable Future<?> retry;

    private long retryMillis = RETRY_MILLIS_MIN;

    Lane(Part part) {
      this.part = part;
    }

    void goOn() {
      synchronized (TailStream.this) {
        if (running || resting || closed || retry != null || pending.isEmpty() || !out.isReady()) {
          return;
        }
        running = true;
      }
      node.threads().workers().execute(this::run);
    }

    private void run() {
      List<Integer> places = takePending();
      try {
        while (!places.isEmpty()) {
          read(places);
          places = takePending();
        }
        tellIfCaughtUp();
      } catch (Throwable e) {
        // An error as well: nobody else would ever go on with this stream, or end it.
        failed(places, CallErrors.toFailure(e));
      }
    }

    /** What to read next; nothing if this thread is to end. */
    private List<Integer> takePending() {
      synchronized (TailStream.this) {
        if (closed || resting || pending.isEmpty() || !out.isReady()) {
          running = false;
          return List.of();
        }
        BitSet next = leftOut.isEmpty() ? pending : leftOut;
        List<Integer> places = next.stream().boxed().toList();
        places.forEach(pending::clear);
        leftOut.clear();
        return places;
      }
    }

    private void read(List<Integer> places) throws Exception {
      Feed.Read read;
      synchronized (TailStream.this) {
        // Once, history is as linearizable as any read; then never less than was shown. What is
        // elsewhere may be read from a replica that has come less far than the one that told of it.
        ReadOptions.Builder options = ReadOptions.newBuilder();
        if (part.isHere() && !session.isEmpty()) {
          options.setConsistency(ReadConsistency.READ_CONSISTENCY_SESSION).setSessionToken(session);
        }
        read = feed.next(places, options.build());
      }
      CallContext context = out.newContext();
      Feed.Page page;
      try {
        page = read.make(context);
      } finally {
        context.releaseAll();
      }
      take(places, page);
    }

    private void take(List<Integer> places, Feed.Page page) {
      Failure why = null;
      synchronized (TailStream.this) {
        if (!page.sessionToken().isEmpty()) {
          shown = page.sessionToken();
        }
        for (int i = 0; i < places.size() && !closed; i++) {
          int place = places.get(i);
          ItemError error = page.error(i);
          if (error == null) {
            note(place, page.take(i, shown, TailStream.this::sendIfRoom));
          } else if (passes(ErrorMapper.fromItemError(error))) {
            why = ErrorMapper.fromItemError(error);
          } else if (!unreadable.get(place)) {
            // Told once; it is read again now and then.
            unreadable.set(place);
            send(Reply.of(page.errorEvent(i)));
          }
        }
        if (why == null) {
          session = page.sessionToken();
          away = false;
          retryMillis = RETRY_MILLIS_MIN;
          rest(feed.restMillis(part.places()));
          return;
        }
      }
      // Last: what could be read is with the reader by now.
      throw why.toException();
    }

    private void note(int place, Feed.Left left) {
      unreadable.clear(place);
      known.set(place);
      if (left != Feed.Left.NOTHING) {
        pending.set(place);
        leftOut.set(place, left == Feed.Left.EVERYTHING);
      }
    }

    private void rest(long millis) {
      if (millis > 0 && !closed) {
        var _ = node.threads().timer().schedule(this::rested, millis, TimeUnit.MILLISECONDS);
        resting = true;
      }
    }

    private void rested() {
      synchronized (TailStream.this) {
        resting = false;
      }
      goOn();
    }

    /** Tries again later, unless the stream has to end. */
    private void failed(List<Integer> places, Failure failure) {
      boolean betterElsewhere =
          part.isHere() && part.isElsewhere() && failure.reason() == ERROR_REASON_REPLICA_FAILED;
      if (betterElsewhere || !passes(failure)) {
        close(failure);
        return;
      }
      synchronized (TailStream.this) {
        places.forEach(pending::set);
        running = false;
        if (closed) {
          return;
        }
        away = ErrorMapper.code(failure.reason()) != Status.Code.RESOURCE_EXHAUSTED;
        long pause = retryMillis + ThreadLocalRandom.current().nextLong(retryMillis);
        retryMillis = Math.min(away ? AWAY_MILLIS_MAX : MEMORY_MILLIS_MAX, 2 * retryMillis);
        retry = node.threads().timer().schedule(this::retry, pause, TimeUnit.MILLISECONDS);
      }
      tellIfCaughtUp();
    }

    private void retry() {
      synchronized (TailStream.this) {
        retry = null;
      }
      goOn();
    }

    /** What has failed may succeed by now. */
    private void retryAtOnce() {
      retryMillis = RETRY_MILLIS_MIN;
      if (retry != null) {
        retry.cancel(false);
        retry = null;
      }
    }

    private boolean isBusy() {
      return !resting && (running || !pending.isEmpty());
    }
  }

  /** Whether a read that failed so may succeed later. */
  private static boolean passes(Failure failure) {
    return switch (ErrorMapper.code(failure.reason())) {
      case RESOURCE_EXHAUSTED, UNAVAILABLE, DEADLINE_EXCEEDED -> true;
      default -> false;
    };
  }

  private void sendIfRoom(Reply event) {
    out.requireRoom(event.size());
    send(event);
  }

  private void send(Reply event) {
    sentSinceTick = true;
    out.send(event);
  }

  /** The first heartbeat tells that history is over: all of it, but for what is away. */
  private synchronized void tellIfCaughtUp() {
    if (begun
        && !caughtUp
        && !closed
        && lanes.stream().allMatch(lane -> lane.away || !lane.isBusy())) {
      caughtUp = true;
      sendHeartbeat();
    }
  }

  private void sendHeartbeat() {
    List<CoverageStatus> statuses =
        IntStream.range(0, laneOf.length).mapToObj(this::status).toList();
    ByteString shown = ByteString.copyFrom(lanes.stream().map(lane -> lane.shown).toList());
    send(Reply.of(feed.heartbeat(node.threads().clock().millis(), statuses, shown)));
  }

  private CoverageStatus status(int place) {
    Lane lane = laneOf[place];
    if (lane.away || unreadable.get(place) || !known.get(place)) {
      return CoverageStatus.COVERAGE_STATUS_ERROR;
    }
    return lane.isBusy()
        ? CoverageStatus.COVERAGE_STATUS_MORE
        : CoverageStatus.COVERAGE_STATUS_COMPLETE;
  }

  /** What calls {@link #tick} every time a heartbeat may be due; ended with the stream. */
  void ticksBy(Future<?> timer) {
    synchronized (this) {
      if (!ended) {
        ticks = timer;
        return;
      }
    }
    timer.cancel(false);
  }

  /** The reader takes more. */
  void ready() {
    synchronized (this) {
      takenSinceTick = true;
      // A read that there was no room for is likely to find some now.
      lanes.stream().filter(lane -> !lane.away).forEach(Lane::retryAtOnce);
    }
    goOn();
  }

  /** A heartbeat's time has passed. */
  void tick() {
    boolean check;
    synchronized (this) {
      boolean isReady = out.isReady();
      stalledTicks = isReady || takenSinceTick ? 0 : stalledTicks + 1;
      takenSinceTick = false;
      // The first of them may have come right after the reader took something.
      if ((stalledTicks - 1L) * heartbeatMillis >= STALLED_MILLIS_MAX) {
        out.reset();
        return;
      }
      if (closed) {
        return;
      }
      // Only a heartbeat tells of a partition that is away.
      if (isReady && caughtUp && (!sentSinceTick || lanes.stream().anyMatch(lane -> lane.away))) {
        sendHeartbeat();
      }
      sentSinceTick = false;
      uncheckedMillis += heartbeatMillis;
      check = uncheckedMillis >= feed.checkMillis();
      if (check) {
        uncheckedMillis = 0;
      }
    }
    if (check) {
      readAll();
    }
  }

  /**
   * Ends the stream; safe to call again. Ticks go on until the reader knows: he may never ask.
   *
   * @param failure null if it ended as it should
   */
  void close(@Nullable Failure failure) {
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
      out.close(failure);
    }
    node.onClosed().run();
  }

  /** The reader has all of the stream, or has gone. */
  void ended() {
    synchronized (this) {
      closed = true;
      ended = true;
      if (ticks != null) {
        ticks.cancel(false);
      }
    }
    node.onClosed().run();
  }
}
