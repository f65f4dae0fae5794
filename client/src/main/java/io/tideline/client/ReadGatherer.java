package io.tideline.client;

import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.tideline.proto.v1.BatchReadRequest;
import io.tideline.proto.v1.Read;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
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

  /**
   * While the node works on one, the client works on the other. More would make batches smaller.
   */
  static final int CALLS_AT_ONCE = 2;

  /**
   * The server takes twice as many, but then node and client wait for each other: a fifth slower.
   */
  static final int READS_MAX = 16;

  /** A read about more timelines, or with a large filter, is worth a call. */
  static final int TIMELINES_MAX = 16;

  static final int REQUEST_BYTES_MAX = 4 << 10;

  /** Some round trips within a data centre: the calls on their way may be stuck. */
  static final long WAIT_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(2);

  /** After a batch of which more than one part in {@link #HANDED_BACK_SHARE} came back. */
  static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final int HANDED_BACK_SHARE = 4;

  /** A node that answers at all answers a batch long before. */
  private static final long CLOSE_MILLIS_MAX = 1_000;

  /** What reads must have in common to share a call. */
  private record Kind(
      String store, long deadlineNanos, RetryPolicy retryPolicy, @Nullable BearerToken token) {}

  /** A read, and the future of its reply. */
  private static final class Waiting extends CompletableFuture<ByteString> {
    private final Read read;
    private final CallSettings settings;
    private final long beginNanoTime;
    private volatile Runnable onCancel = () -> {};

    Waiting(Read read, CallSettings settings, long beginNanoTime) {
      this.read = read;
      this.settings = settings;
      this.beginNanoTime = beginNanoTime;
    }

    /** Replaces what was given before; may run twice. */
    void whenCancelled(Runnable action) {
      onCancel = action;
      if (isCancelled()) {
        action.run();
      }
    }

    @Override
    public boolean cancel(boolean mayInterrupt) {
      boolean isCancelled = super.cancel(mayInterrupt);
      if (isCancelled) {
        onCancel.run();
      }
      return isCancelled;
    }
  }

  /** The reads of one kind, while any is on its way or they pause. Guarded by the gatherer. */
  private static final class Lane {
    private final Kind kind;
    private List<Waiting> waiting = new ArrayList<>();
    private int calls;
    private boolean isPaused;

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

  /** Those on their way; each completes when its reads are answered or sent again. */
  private final Set<CompletableFuture<?>> batches = ConcurrentHashMap.newKeySet();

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
    Waiting one = new Waiting(read, settings, now);
    Lane lane;
    List<Waiting> due;
    synchronized (this) {
      lane = lanes.computeIfAbsent(kind, Lane::new);
      lane.waiting.add(one);
      boolean isBusy = lane.calls >= CALLS_AT_ONCE && !lane.isPaused && !isClosed;
      if (isBusy && lane.waiting.size() < READS_MAX) {
        setTimer(WAIT_NANOS_MAX);
        return one;
      }
      due = lane.take();
    }
    send(lane, due, false);
    return one;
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
          long left = WAIT_NANOS_MAX - (now - lane.waiting.get(0).beginNanoTime);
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
   * @param hasWaited whether the last of them has
   */
  private void send(Lane lane, List<Waiting> reads, boolean hasWaited) {
    reads.removeIf(Waiting::isDone);
    if (reads.isEmpty()) {
      callbacks.execute(() -> ended(lane));
      return;
    }
    Waiting last = reads.get(reads.size() - 1);
    CallSettings settings = hasWaited ? timeLeft(last) : last.settings;
    if (reads.size() == 1) {
      sendAlone(last, settings, () -> ended(lane));
    } else {
      sendTogether(lane, reads, settings);
    }
  }

  private void sendTogether(Lane lane, List<Waiting> reads, CallSettings settings) {
    String store = lane.kind.store();
    BatchReadRequest.Builder batch = BatchReadRequest.newBuilder().setStore(store);
    reads.forEach(one -> batch.addReads(one.read));
    CompletableFuture<List<@Nullable ByteString>> call =
        Futures.map(
            caller.call(EntryPages.BATCH_READ, batch.build(), WriteKind.READ, store, settings),
            reply -> EntryPages.split(reply, reads.size()));
    Runnable cancelIfAllAre =
        () -> {
          if (reads.stream().allMatch(Waiting::isCancelled)) {
            call.cancel(true);
          }
        };
    reads.forEach(one -> one.whenCancelled(cancelIfAllAre));
    CompletableFuture<?> sharedOut =
        call.whenComplete(
            (replies, failure) -> {
              if (failure == null) {
                shareOut(lane, reads, replies);
              } else {
                failed(lane, reads, failure);
              }
              // Last, so that the reads which their callbacks make go together.
              callbacks.execute(() -> ended(lane));
            });
    batches.add(sharedOut);
    var unused = sharedOut.whenComplete((replies, failure) -> batches.remove(sharedOut));
  }

  private void shareOut(Lane lane, List<Waiting> reads, List<@Nullable ByteString> replies) {
    if (Collections.frequency(replies, null) * HANDED_BACK_SHARE > reads.size()) {
      pause(lane);
    }
    for (int place = 0; place < reads.size(); place++) {
      Waiting one = reads.get(place);
      ByteString reply = replies.get(place);
      if (reply == null) {
        sendAgain(one);
      } else {
        callbacks.execute(() -> one.complete(reply));
      }
    }
  }

  /** What has had its retries holds for all. Of any other refusal each read hears for itself. */
  private void failed(Lane lane, List<Waiting> reads, Throwable thrown) {
    Failure failure = thrown instanceof TidelineException e ? e.failure() : null;
    if (failure != null) {
      pause(lane);
    }
    for (Waiting one : reads) {
      if (failure != null && isOfAll(failure)) {
        callbacks.execute(() -> one.completeExceptionally(failure.toException()));
      } else {
        sendAgain(one);
      }
    }
  }

  private static boolean isOfAll(Failure failure) {
    return (failure.isRetryable() && !isBetterAlone(EntryPages.BATCH_READ, failure))
        || failure.status() == Status.Code.DEADLINE_EXCEEDED
        || failure.code() == ErrorCode.CLIENT_CLOSED;
  }

  /** Whether a batch is not to be repeated: a full node may still take its reads one by one. */
  static boolean isBetterAlone(MethodDescriptor<?, ?> method, Failure failure) {
    return method.equals(EntryPages.BATCH_READ)
        && failure.status() == Status.Code.RESOURCE_EXHAUSTED;
  }

  private synchronized void pause(Lane lane) {
    if (!lane.isPaused && !isClosed) {
      lane.isPaused = true;
      caller.clock().schedule(PAUSE_NANOS, () -> resume(lane));
    }
  }

  private synchronized void resume(Lane lane) {
    lane.isPaused = false;
    forgetIfIdle(lane);
  }

  private void forgetIfIdle(Lane lane) {
    if (lane.calls == 0 && !lane.isPaused) {
      lanes.remove(lane.kind, lane);
    }
  }

  private void ended(Lane lane) {
    List<Waiting> due;
    synchronized (this) {
      lane.calls--;
      if (lane.waiting.isEmpty() || lane.calls >= CALLS_AT_ONCE) {
        forgetIfIdle(lane);
        return;
      }
      due = lane.take();
    }
    send(lane, due, true);
  }

  private CallSettings timeLeft(Waiting one) {
    long waited = caller.clock().nanoTime() - one.beginNanoTime;
    return one.settings.withDeadlineNanos(Math.max(1, one.settings.deadlineNanos() - waited));
  }

  private void sendAgain(Waiting one) {
    if (!one.isDone()) {
      sendAlone(one, timeLeft(one), () -> {});
    }
  }

  /**
   * @param onEnd runs before the application hears of it
   */
  private void sendAlone(Waiting one, CallSettings settings, Runnable onEnd) {
    CompletableFuture<ByteString> call = callAlone(one.read, settings);
    one.whenCancelled(() -> call.cancel(true));
    BiConsumer<ByteString, Throwable> tell =
        (reply, failure) -> {
          onEnd.run();
          if (failure == null) {
            one.complete(reply);
          } else {
            one.completeExceptionally(failure);
          }
        };
    // Not in this thread, which may have other reads to see to.
    var unused = call.isDone() ? call.whenCompleteAsync(tell, callbacks) : call.whenComplete(tell);
  }

  private CompletableFuture<ByteString> callAlone(Read read, CallSettings settings) {
    return read.hasScan()
        ? caller.call(EntryPages.SCAN, read.getScan(), WriteKind.READ, storeOf(read), settings)
        : caller.call(EntryPages.SYNC, read.getSync(), WriteKind.READ, storeOf(read), settings);
  }

  /**
   * Sends what waits, and has nothing wait any more. Comes before the caller is closed, and waits
   * for batches: what they hand back needs further calls.
   */
  void close() {
    synchronized (this) {
      isClosed = true;
    }
    sendDue();
    try {
      CompletableFuture.allOf(batches.toArray(new CompletableFuture<?>[0]))
          .get(CLOSE_MILLIS_MAX, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException toldToItsReads) {
      // They end as all calls of a client that is closed.
    }
  }
}
