package io.tideline.client;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tideline.proto.v1.BatchReadRequest;
import io.tideline.proto.v1.Read;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends the scans and syncs of a busy client several to a call: a call costs more than a read from
 * memory, here and on the node. Nagle's algorithm (RFC 896), for reads.
 *
 * <p>A read goes out at once and alone while few calls for its store are on their way. Else it
 * waits until one of these ends, until there are enough for a BatchRead, or for two milliseconds.
 * What the node hands back is made as a call of its own, in the time that is left. Where that is
 * much, nothing is gathered for a while.
 *
 * <p>Thread-safe. Each read is completed in a task of its own, for its callback may block.
 */
final class ReadGatherer {

  /** While the node works on one, the client works on the other. More would make batches smaller. */
  static final int CALLS_AT_ONCE = 2;

  /** As the server. */
  static final int READS_MAX = 32;

  /** A read about more timelines, or with a large filter, is worth a call. */
  static final int TIMELINES_MAX = 16;

  static final int REQUEST_BYTES_MAX = 4 << 10;

  /** Some round trips within a data centre: the calls on their way may be stuck. */
  static final long WAIT_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(2);

  /** After a batch of which more than one part in {@link #HANDED_BACK_SHARE} came back. */
  static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final int HANDED_BACK_SHARE = 4;

  /** What reads must have in common to share a call. */
  private record Kind(
      String store, long deadlineNanos, RetryPolicy retryPolicy, @Nullable BearerToken token) {}

  private record Waiting(
      Read read, CallSettings settings, long beginNanoTime, CompletableFuture<ByteString> reply) {}

  /** The reads of one kind, while any call of theirs is on its way. Guarded by the gatherer. */
  private static final class Lane {
    private final Kind kind;
    private List<Waiting> waiting = new ArrayList<>();
    private int calls;
    private boolean isPaused;
    private long pauseEndNanoTime;

    Lane(Kind kind) {
      this.kind = kind;
    }

    /** All that wait, for one more call. */
    List<Waiting> take() {
      List<Waiting> taken = waiting;
      waiting = new ArrayList<>();
      calls++;
      return taken;
    }
  }

  private final Caller caller;
  private final Executor callbacks;
  private final boolean isOn;
  private final @Nullable BearerToken ownToken;

  // Guarded by this.
  private final Map<Kind, Lane> lanes = new HashMap<>();
  private boolean isTimerSet;
  private boolean isClosed;

  /**
   * @param isOn false to make every read as a call of its own
   * @param ownToken of calls whose settings have none
   */
  ReadGatherer(Caller caller, Executor callbacks, boolean isOn, @Nullable BearerToken ownToken) {
    this.caller = caller;
    this.callbacks = callbacks;
    this.isOn = isOn;
    this.ownToken = ownToken;
  }

  /** The encoded reply of Scan or Sync; fails and is cancelled as a call of {@link Caller} is. */
  CompletableFuture<ByteString> read(Read read, CallSettings settings) {
    if (!mayGather(read, settings)) {
      return callAlone(read, settings);
    }
    Kind kind =
        new Kind(storeOf(read), settings.deadlineNanos(), settings.retryPolicy(), settings.token());
    long now = caller.clock().nanoTime();
    Waiting one =
        new Waiting(read, settings, now, new CompletableFuture<>());
    Lane lane;
    List<Waiting> due;
    synchronized (this) {
      lane = lanes.computeIfAbsent(kind, Lane::new);
      lane.waiting.add(one);
      lane.isPaused &= now - lane.pauseEndNanoTime < 0;
      boolean isBusy = lane.calls >= CALLS_AT_ONCE && !lane.isPaused && !isClosed;
      if (isBusy && lane.waiting.size() < READS_MAX) {
        setTimer(WAIT_NANOS_MAX);
        return one.reply();
      }
      due = lane.take();
    }
    send(lane, due, false);
    return one.reply();
  }

  /** BatchRead is not for end users. */
  private boolean mayGather(Read read, CallSettings settings) {
    BearerToken token = settings.token() == null ? ownToken : settings.token();
    return isOn
        && (token == null || token.isOfAnAccount())
        && read.getSync().getPositionsCount() <= TIMELINES_MAX
        && read.getSerializedSize() <= REQUEST_BYTES_MAX;
  }

  private static String storeOf(Read read) {
    return read.hasScan() ? read.getScan().getStore() : read.getSync().getStore();
  }

  /** One for all, and never cancelled: a busy client would set one for each batch. */
  private void setTimer(long nanos) {
    if (!isTimerSet) {
      isTimerSet = true;
      caller.clock().schedule(nanos, this::sendDue);
    }
  }

  private void sendDue() {
    Map<Lane, List<Waiting>> due = new HashMap<>();
    synchronized (this) {
      isTimerSet = false;
      long now = caller.clock().nanoTime();
      long soonest = Long.MAX_VALUE;
      for (Lane lane : lanes.values()) {
        if (!lane.waiting.isEmpty()) {
          long left = WAIT_NANOS_MAX - (now - lane.waiting.get(0).beginNanoTime());
          if (left <= 0 || isClosed) {
            due.put(lane, lane.take());
          } else {
            soonest = Math.min(soonest, left);
          }
        }
      }
      if (soonest != Long.MAX_VALUE) {
        setTimer(soonest);
      }
    }
    due.forEach((lane, reads) -> send(lane, reads, true));
  }

  /**
   * @param hasWaited whether the first of them has
   */
  private void send(Lane lane, List<Waiting> reads, boolean hasWaited) {
    Waiting first = reads.get(0);
    if (reads.size() == 1) {
      sendAlone(first, hasWaited ? timeLeft(first) : first.settings(), () -> ended(lane, false));
      return;
    }
    BatchReadRequest.Builder batch = BatchReadRequest.newBuilder().setStore(lane.kind.store());
    reads.forEach(one -> batch.addReads(one.read()));
    var unused =
        Futures.map(
                caller.call(
                    EntryPages.BATCH_READ,
                    batch.build(),
                    WriteKind.READ,
                    lane.kind.store(),
                    timeLeft(reads.get(reads.size() - 1))),
                reply -> EntryPages.split(reply, reads.size()))
            .whenComplete(
                (replies, failure) -> {
                  if (failure == null) {
                    shareOut(lane, reads, replies);
                  } else {
                    failed(lane, reads, failure);
                  }
                });
  }

  private void shareOut(Lane lane, List<Waiting> reads, List<@Nullable ByteString> replies) {
    for (int place = 0; place < reads.size(); place++) {
      Waiting one = reads.get(place);
      ByteString reply = replies.get(place);
      callbacks.execute(reply == null ? () -> sendAgain(one) : () -> one.reply().complete(reply));
    }
    boolean pauses = Collections.frequency(replies, null) * HANDED_BACK_SHARE > reads.size();
    // Last, so that the reads which these callbacks make go together.
    callbacks.execute(() -> ended(lane, pauses));
  }

  /** What has had its retries holds for all. Of any other refusal each read hears for itself. */
  private void failed(Lane lane, List<Waiting> reads, Throwable failure) {
    ended(lane, true);
    for (Waiting one : reads) {
      callbacks.execute(
          failure instanceof TidelineException e && isOfAll(e.failure())
              ? () -> one.reply().completeExceptionally(e.failure().toException())
              : () -> sendAgain(one));
    }
  }

  private static boolean isOfAll(Failure failure) {
    return failure.isRetryable() || failure.status() == Status.Code.DEADLINE_EXCEEDED;
  }

  private void ended(Lane lane, boolean pauses) {
    List<Waiting> due;
    synchronized (this) {
      lane.calls--;
      if (pauses) {
        lane.isPaused = true;
        lane.pauseEndNanoTime = caller.clock().nanoTime() + PAUSE_NANOS;
      }
      if (lane.waiting.isEmpty() || lane.calls >= CALLS_AT_ONCE) {
        if (lane.calls == 0) {
          lanes.remove(lane.kind);
        }
        return;
      }
      due = lane.take();
    }
    send(lane, due, true);
  }

  private CallSettings timeLeft(Waiting one) {
    long nanos = one.settings().deadlineNanos() - (caller.clock().nanoTime() - one.beginNanoTime());
    return one.settings().withDeadlineNanos(Math.max(1, nanos));
  }

  private void sendAgain(Waiting one) {
    if (!one.reply().isDone()) {
      sendAlone(one, timeLeft(one), () -> {});
    }
  }

  /**
   * @param onEnd runs before the application hears of it
   */
  private void sendAlone(Waiting one, CallSettings settings, Runnable onEnd) {
    CompletableFuture<ByteString> call = callAlone(one.read(), settings);
    var unused =
        call.whenComplete(
            (reply, failure) -> {
              onEnd.run();
              if (failure == null) {
                one.reply().complete(reply);
              } else {
                one.reply().completeExceptionally(failure);
              }
            });
    var unusedCancel =
        one.reply()
            .whenComplete(
                (reply, failure) -> {
                  if (one.reply().isCancelled()) {
                    call.cancel(true);
                  }
                });
  }

  private CompletableFuture<ByteString> callAlone(Read read, CallSettings settings) {
    return read.hasScan()
        ? caller.call(EntryPages.SCAN, read.getScan(), WriteKind.READ, storeOf(read), settings)
        : caller.call(EntryPages.SYNC, read.getSync(), WriteKind.READ, storeOf(read), settings);
  }

  /** Sends what waits, and has nothing wait any more; before the caller is closed. */
  void close() {
    synchronized (this) {
      isClosed = true;
    }
    sendDue();
  }
}
