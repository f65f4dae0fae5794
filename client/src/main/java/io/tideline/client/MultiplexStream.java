package io.tideline.client;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.netty.util.internal.ThreadExecutorMap;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * One stream of the method Multiplex, and the attempts that wait for their replies on it.
 *
 * <p><b>Writing.</b> On a quiet stream the caller writes its call at once. On a busy one, writing
 * is a task of whoever hands out the replies: the client's executor, or the network's thread if all
 * went to blocked callers. That task queues behind the replies that are being handed out, so the
 * calls which their callbacks make leave in one message, without a timer. While the node does not
 * read, calls stay here unsent.
 *
 * <p><b>Lifetime.</b> Opening, open, retired, ended. A retired stream takes no calls, and ends with
 * the last that it has. One timer serves all deadlines and the stream's age.
 *
 * <p><b>Threading.</b> gRPC calls the listener on a network thread, which only hands tasks to the
 * executor and to {@link WaitingThread}s. {@code writing} guards the gRPC call and is taken before
 * {@code this}, which guards the rest. Whoever takes an attempt out of {@code waiting} gives it its
 * outcome.
 */
final class MultiplexStream extends ClientCall.Listener<ByteString> {

  /**
   * Then it is retired. So an idle client keeps no stream, and a proxy can share out the load and
   * does not cut the stream for its age.
   */
  static final long LIFE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** After a stream that broke, or whose node is going away. */
  static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** After signs that streams do not work here: a proxy that refuses them, or holds replies. */
  static final long UNFIT_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** So many leave without waiting for the task: the node works on them while more are made. */
  static final int MESSAGE_CALLS = 32;

  /**
   * Of the requests in a message; any one fits. A node keeps room for messages up to 32 KiB when
   * large ones fill its memory, and a message without room ends the stream with all its calls.
   */
  private static final int MESSAGE_BYTES_MAX = 30 << 10;

  /** A proxy takes a stream for one request body, of which nginx allows 1 MiB by default. */
  private static final long PROXIED_BYTES_MAX = 960 << 10;

  /** Upper bound of what a call takes in a message beside its size, with its cancellation. */
  private static final int CALL_BYTES = 64;

  /** Proxies add one of these, and nodes send neither. */
  private static final List<Metadata.Key<String>> OF_PROXIES =
      List.of(
          Metadata.Key.of("server", Metadata.ASCII_STRING_MARSHALLER),
          Metadata.Key.of("date", Metadata.ASCII_STRING_MARSHALLER));

  /** A stream with no more calls than this is quiet. */
  private static final int QUIET_CALLS = 2;

  /** A look goes through all attempts, so deadlines that follow closely share one. */
  private static final long LOOK_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(5);

  private enum State {
    OPENING,
    OPEN,
    RETIRED
  }

  private final NodeStreams owner;
  private final Multiplexing.Headers headers;
  private final Peers peers;
  private final ClientClock clock;
  private final BatchExecutor executor;
  private final ClientCall<byte[], ByteString> call;

  /** Attempts whose outcome has not been told yet; more than those in {@code waiting}. */
  private final AtomicInteger untold = new AtomicInteger();

  private final Object writing = new Object();

  // Guarded by writing.
  private boolean isStarted;
  private boolean isHalfClosed;
  private boolean isCancelled;

  /** Written under the lock of this. */
  private volatile State state = State.OPENING;

  /** Written before the stream is open. */
  private volatile Peers.@Nullable Peer node;

  /** Those that the node has named. Written before the stream is open. */
  private volatile Set<String> methods = Set.of();

  /** The network's thread, if it has handed out all replies of the last message itself. */
  private volatile @Nullable Executor handingOut;

  /**
   * Whether a node or proxy waits for the end of the requests. If not, cancellations may follow.
   */
  private volatile boolean mustHalfClose;

  // Guarded by this.
  private final Map<Long, StreamedAttempt<?>> waiting = new HashMap<>();
  private final Queue<StreamedAttempt<?>> unsent = new ArrayDeque<>();
  private final Queue<Long> cancelledIds = new ArrayDeque<>();
  private long lastId;
  private long bytesLeft = Long.MAX_VALUE;
  private boolean isWriteDue;
  private boolean hasReplied;
  private long retireNanoTime;
  private long lookNanoTime;
  private ClientClock.@Nullable Timer timer;

  MultiplexStream(
      NodeStreams owner,
      Channel channel,
      Multiplexing.Headers headers,
      Peers peers,
      BatchExecutor executor) {
    this.owner = owner;
    this.headers = headers;
    this.peers = peers;
    this.clock = peers.clock();
    this.executor = executor;
    this.call =
        channel.newCall(WireMultiplex.METHOD, headers.callOptions().withExecutor(Runnable::run));
  }

  void open() {
    synchronized (writing) {
      if (state == State.OPENING) {
        isStarted = true;
        call.start(this, new Metadata());
        // A node sends no more than the replies that are waited for.
        call.request(Integer.MAX_VALUE);
      }
    }
  }

  Multiplexing.Headers headers() {
    return headers;
  }

  Peers peers() {
    return peers;
  }

  Peers.@Nullable Peer node() {
    return node;
  }

  boolean takesCalls() {
    return state == State.OPEN;
  }

  boolean carries(WireMultiplex.Kind<?> kind) {
    return kind.name().isEmpty() || methods.contains(kind.name());
  }

  /** Sends the attempt, or returns false if the stream takes no calls any more. */
  boolean offer(StreamedAttempt<?> attempt) {
    boolean writesNow;
    boolean writesLater;
    boolean isFull;
    synchronized (this) {
      if (state != State.OPEN || bytesLeft <= 0) {
        return false;
      }
      bytesLeft -= attempt.size() + CALL_BYTES;
      isFull = bytesLeft <= 0;
      if (attempt.deadlineNanoTime() - lookNanoTime < -LOOK_NANOS_MIN) {
        lookAt(attempt.deadlineNanoTime());
      }
      attempt.id = ++lastId;
      waiting.put(attempt.id, attempt);
      unsent.add(attempt);
      writesNow = untold.incrementAndGet() <= QUIET_CALLS || unsent.size() == MESSAGE_CALLS;
      writesLater = !writesNow && !isWriteDue;
      isWriteDue |= writesLater;
    }
    if (writesNow) {
      write();
    } else if (writesLater) {
      writeLater();
    }
    if (isFull) {
      retire(0);
    }
    return true;
  }

  private void writeLater() {
    Executor network = handingOut;
    try {
      (network == null ? executor : network).execute(this::writeDue);
    } catch (RejectedExecutionException closed) {
      executor.execute(this::writeDue);
    }
  }

  /** An attempt is about to tell its outcome. */
  void telling() {
    untold.decrementAndGet();
  }

  private void writeDue() {
    synchronized (this) {
      isWriteDue = false;
      if (unsent.isEmpty() && state == State.OPEN) {
        return;
      }
    }
    write();
  }

  /** Writes what the node has room for, and ends a retired stream as far as its calls allow. */
  private void write() {
    synchronized (writing) {
      if (!isStarted || isCancelled) {
        return;
      }
      while (!isHalfClosed && call.isReady()) {
        byte[] message = nextMessage();
        if (message == null) {
          break;
        }
        call.sendMessage(message);
      }
      if (state == State.RETIRED) {
        windUp();
      }
    }
  }

  private byte @Nullable [] nextMessage() {
    List<StreamedAttempt<?>> calls = takeUnsent();
    return calls.isEmpty() ? takeCancellation() : WireMultiplex.request(calls, clock.nanoTime());
  }

  private synchronized byte @Nullable [] takeCancellation() {
    List<Long> ids = new ArrayList<>();
    while (!cancelledIds.isEmpty() && ids.size() < MESSAGE_CALLS) {
      ids.add(cancelledIds.remove());
    }
    return ids.isEmpty() ? null : WireMultiplex.cancellation(ids);
  }

  private synchronized List<StreamedAttempt<?>> takeUnsent() {
    List<StreamedAttempt<?>> calls = new ArrayList<>(Math.min(unsent.size(), MESSAGE_CALLS));
    int room = MESSAGE_BYTES_MAX;
    while (!unsent.isEmpty() && calls.size() < MESSAGE_CALLS && unsent.element().size() <= room) {
      StreamedAttempt<?> attempt = unsent.remove();
      if (waiting.containsKey(attempt.id)) {
        room -= attempt.size();
        attempt.isSent = true;
        calls.add(attempt);
      }
    }
    return calls;
  }

  private void windUp() {
    boolean isAllSent;
    boolean isAllAnswered;
    synchronized (this) {
      isAllSent = unsent.isEmpty();
      isAllAnswered = waiting.isEmpty();
    }
    if (isAllAnswered) {
      // A node that hangs would not end it, and closing the client would wait for that.
      isCancelled = true;
      call.cancel("the client needs the stream no more", null);
    } else if (isAllSent && mustHalfClose && !isHalfClosed) {
      isHalfClosed = true;
      call.halfClose();
    }
  }

  /**
   * Takes no more calls.
   *
   * @param pauseNanos for which no other stream to the node is opened
   */
  void retire(long pauseNanos) {
    synchronized (this) {
      if (state == State.RETIRED) {
        return;
      }
      state = State.RETIRED;
    }
    owner.retired(this, pauseNanos);
    executor.execute(this::write);
  }

  /** Fails an attempt that has no outcome yet. Its reply is ignored. */
  void abandon(StreamedAttempt<?> attempt, Status status) {
    boolean isUnfit;
    boolean tellsNode;
    synchronized (this) {
      if (waiting.remove(attempt.id) == null) {
        return;
      }
      isUnfit =
          !hasReplied && !attempt.takesLong() && status.getCode() == Status.Code.DEADLINE_EXCEEDED;
      tellsNode = attempt.isSent && attempt.deadlineNanoTime() - clock.nanoTime() > 0;
      if (tellsNode) {
        cancelledIds.add(attempt.id);
      }
    }
    if (isUnfit) {
      mustHalfClose = true;
      retire(UNFIT_PAUSE_NANOS);
    }
    fail(attempt, status);
    if (tellsNode || state == State.RETIRED) {
      executor.execute(this::write);
    }
  }

  private void fail(StreamedAttempt<?> attempt, Status status) {
    executor.execute(() -> attempt.failed(status, new Metadata()));
  }

  private void windUpIfRetired() {
    if (state == State.RETIRED) {
      executor.execute(this::write);
    }
  }

  /** Under the lock of this. */
  private void lookAt(long nanoTime) {
    stopLooking();
    long now = clock.nanoTime();
    long delay = Math.max(LOOK_NANOS_MIN, nanoTime - now);
    timer = clock.schedule(delay, this::look);
    lookNanoTime = now + delay;
  }

  private void stopLooking() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }

  private void look() {
    List<StreamedAttempt<?>> late = new ArrayList<>();
    boolean isOld;
    synchronized (this) {
      long now = clock.nanoTime();
      isOld = now - retireNanoTime >= 0;
      long soonest = isOld ? LIFE_NANOS : retireNanoTime - now;
      for (StreamedAttempt<?> attempt : waiting.values()) {
        long left = attempt.deadlineNanoTime() - now;
        if (left <= 0) {
          late.add(attempt);
        } else {
          soonest = Math.min(soonest, left);
        }
      }
      unsent.removeIf(attempt -> attempt.deadlineNanoTime() - now <= 0);
      if (state == State.OPEN || !waiting.isEmpty()) {
        lookAt(now + soonest);
      }
    }
    late.forEach(attempt -> abandon(attempt, attempt.deadlineExceeded()));
    if (isOld) {
      retire(0);
    }
  }

  @Override
  public synchronized void onHeaders(Metadata accepted) {
    if (state == State.OPENING) {
      node = peers.at(call.getAttributes());
      methods = WireMultiplex.methodsIn(accepted);
      if (OF_PROXIES.stream().anyMatch(accepted::containsKey)) {
        bytesLeft = PROXIED_BYTES_MAX;
      }
      retireNanoTime = clock.nanoTime() + LIFE_NANOS;
      lookAt(retireNanoTime);
      state = State.OPEN;
    }
  }

  @Override
  public synchronized void onReady() {
    if (!unsent.isEmpty() || !cancelledIds.isEmpty()) {
      executor.execute(this::write);
    }
  }

  @Override
  public void onMessage(ByteString message) {
    WireMultiplex.Response response = WireMultiplex.response(message);
    if (response.isGoingAway()) {
      mustHalfClose = true;
      retire(PAUSE_NANOS);
      failUnsent();
    }
    handOut(response.replies());
    windUpIfRetired();
  }

  private void handOut(List<WireMultiplex.Reply> replies) {
    List<Runnable> outcomes = new ArrayList<>();
    long now = clock.nanoTime();
    for (WireMultiplex.Reply reply : replies) {
      StreamedAttempt<?> attempt = takeAnswered(reply.id());
      if (attempt != null) {
        Runnable outcome = () -> attempt.replied(reply, now);
        if (!attempt.handsToWaiter(outcome)) {
          outcomes.add(outcome);
        }
      }
    }
    // gRPC does not tell a call its network thread, but calls the listener there.
    handingOut =
        outcomes.isEmpty() && !replies.isEmpty() ? ThreadExecutorMap.currentExecutor() : null;
    // A task for each, since a callback may block. All at once, so that the write which the first
    // one asks for queues behind the last.
    executor.executeAll(outcomes);
  }

  private synchronized @Nullable StreamedAttempt<?> takeAnswered(long id) {
    hasReplied = true;
    return waiting.remove(id);
  }

  private synchronized void failUnsent() {
    for (StreamedAttempt<?> attempt : unsent) {
      if (waiting.remove(attempt.id) != null) {
        fail(attempt, Status.UNAVAILABLE.withDescription("the node takes no more calls for now"));
      }
    }
    unsent.clear();
  }

  /**
   * A node that stops has answered every call that it began, so its refusal holds for the others.
   * Any other status says nothing of the calls. For them it is a connection that broke: what was
   * sent may have been written.
   */
  @Override
  public void onClose(Status status, Metadata trailers) {
    retire(status.getCode() == Status.Code.UNIMPLEMENTED ? UNFIT_PAUSE_NANOS : PAUSE_NANOS);
    String why = status.getDescription() == null ? "" : ": " + status.getDescription();
    Status broken =
        Status.UNAVAILABLE
            .withDescription("the stream to the node ended with " + status.getCode() + why)
            .withCause(status.getCause());
    boolean hasStopped =
        ErrorDecoder.ofCall(status, trailers, "").code() == ErrorCode.SHUTTING_DOWN;
    synchronized (this) {
      stopLooking();
      for (StreamedAttempt<?> attempt : waiting.values()) {
        if (hasStopped) {
          executor.execute(() -> attempt.failed(status, trailers));
        } else {
          fail(attempt, broken);
        }
      }
      waiting.clear();
      unsent.clear();
    }
  }
}
