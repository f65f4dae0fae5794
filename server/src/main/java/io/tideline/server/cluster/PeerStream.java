package io.tideline.server.cluster;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.google.protobuf.Any;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.protobuf.StatusProto;
import io.netty.util.internal.ThreadExecutorMap;
import io.tideline.proto.internal.v1.PeerCall;
import io.tideline.proto.internal.v1.PeerRequest;
import io.tideline.proto.internal.v1.PeerStreamServiceGrpc;
import io.tideline.proto.v1.ErrorDetail;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.MultiplexError;
import io.tideline.proto.v1.MultiplexReply;
import io.tideline.proto.v1.MultiplexResponse;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.cluster.PeerCalls.PeerCallException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One stream to another node, and the calls that wait for their replies on it. A plain call costs
 * headers, a thread and a write to the socket on each side. Here, the calls that come before the
 * network's thread gets to them leave in one message.
 *
 * <p>Lifetime: opening, open, retired, ended. Only an open stream takes calls. It retires when the
 * other node goes away, and when it is idle, so that its connection can close.
 *
 * <p>Threading: safe for many threads. Whoever takes a call out of {@link #waiting} ends it,
 * without the lock and in the call's context. A reply ends its call on the network's thread.
 */
public final class PeerStream extends ClientCall.Listener<MultiplexResponse> {
  /**
   * A node keeps room for messages up to 32 KiB when large ones fill its memory. One without room
   * would end the stream with all its calls.
   */
  static final int MESSAGE_BYTES_MAX = 30 << 10;

  /**
   * Every node reads a stream with so many open calls. A further write could lie unread until its
   * caller has given up, and then undo the caller's next one.
   */
  public static final int CALLS_MAX = 500;

  private static final long IDLE_MILLIS = 30_000;

  /** A look goes through all calls, so deadlines that follow closely share one. */
  private static final long LOOK_MILLIS_MIN = 5;

  static final Executor THREADS = task -> Thread.ofVirtual().name("peer-stream").start(task);

  /** Refusals after which nothing is done, and a plain call may fare better. */
  private static final Set<ErrorReason> OF_THE_STREAM =
      Set.of(
          ErrorReason.ERROR_REASON_SHUTTING_DOWN,
          ErrorReason.ERROR_REASON_NOT_IMPLEMENTED,
          ErrorReason.ERROR_REASON_IN_FLIGHT_BYTES);

  /** Ends a call that has had no effect, and is to be made as a plain one. */
  static final class NotCarriedException extends Exception {
    private static final long serialVersionUID = 1L;

    NotCarriedException() {
      super(null, null, false, false);
    }
  }

  private enum State {
    OPENING,
    OPEN,
    RETIRED
  }

  private final ClientCall<PeerRequest, MultiplexResponse> stream;
  private final Consumer<Status> retired;

  /** The network's thread, once gRPC has called back on it. */
  private volatile Executor loop = Runnable::run;

  // Guarded by this.
  private final Map<Long, Call> waiting = new HashMap<>();
  private final Queue<Call> unsent = new ArrayDeque<>();
  private final Queue<Long> cancelledIds = new ArrayDeque<>();
  private State state = State.OPENING;
  private long lastId;
  private long lastIdOfLook;

  /** Those in {@link #waiting}, and those that were given up but which the other node still has. */
  private int openCalls;

  private boolean isWriteDue;
  private @Nullable Deadline look;

  /**
   * @param retired told once, with the reason: it takes no more calls
   */
  PeerStream(Channel channel, Consumer<Status> retired) {
    this.retired = retired;
    this.stream =
        channel.newCall(
            PeerStreamServiceGrpc.getCarryMethod(),
            CallOptions.DEFAULT.withExecutor(Runnable::run));
  }

  synchronized void open(Metadata headers) {
    stream.start(this, headers);
    // A node sends no more than the replies that are waited for.
    stream.request(Integer.MAX_VALUE);
  }

  /**
   * Makes a call within the present context. Null if the stream does not take it now.
   *
   * @return the encoded reply; fails with {@link PeerCallException} or {@link NotCarriedException}
   */
  @Nullable CompletableFuture<byte[]> offer(PeerCall.Builder envelope, long millis) {
    Call call = new Call(envelope, millis);
    synchronized (this) {
      // What waited here for a slow link could no longer be taken back.
      if (state != State.OPEN || !stream.isReady() || openCalls >= CALLS_MAX) {
        return null;
      }
      envelope.setId(++lastId);
      waiting.put(lastId, call);
      openCalls++;
      lookBy(call.deadline);
    }
    call.context.addListener(call, Runnable::run);
    synchronized (this) {
      unsent.add(call);
    }
    writeSoon();
    return call.reply;
  }

  private void writeSoon() {
    synchronized (this) {
      if (isWriteDue) {
        return;
      }
      isWriteDue = true;
    }
    try {
      loop.execute(this::write);
    } catch (RejectedExecutionException _) {
      write(); // The channel is closed, and ends the stream.
    }
  }

  private synchronized void write() {
    isWriteDue = false;
    while (state == State.OPEN && (!unsent.isEmpty() || !cancelledIds.isEmpty())) {
      PeerRequest.Builder message = PeerRequest.newBuilder();
      int room = MESSAGE_BYTES_MAX;
      while (!unsent.isEmpty() && unsent.element().size() <= room) {
        Call call = unsent.remove();
        if (waiting.containsKey(call.envelope.getId())) {
          room -= call.size();
          call.isSent = true;
          message.addCalls(call.envelope.setTimeoutMs(call.millisLeft()));
        }
      }
      for (; !cancelledIds.isEmpty() && room >= Call.ENVELOPE_BYTES; room -= Call.ENVELOPE_BYTES) {
        message.addCancelledIds(cancelledIds.remove());
      }
      stream.sendMessage(message.build());
    }
  }

  /** With the lock held. The timer is not moved when a call is answered, so it is rarely set. */
  private void lookBy(Deadline end) {
    if (look == null || end.offset(LOOK_MILLIS_MIN, MILLISECONDS).isBefore(look)) {
      look = end;
      long millis = Math.max(LOOK_MILLIS_MIN, end.timeRemaining(MILLISECONDS) + 1);
      later(millis, () -> look(end));
    }
  }

  static void later(long millis, Runnable task) {
    THREADS.execute(
        () -> {
          try {
            Scheduler.REAL.sleep(millis);
          } catch (InterruptedException e) {
            throw new AssertionError("nobody knows this thread, but it was interrupted", e);
          }
          task.run();
        });
  }

  private void look(Deadline due) {
    List<Call> late = new ArrayList<>();
    boolean isIdle;
    synchronized (this) {
      if (!due.equals(look)) {
        return;
      }
      look = null;
      Deadline next = Deadline.after(IDLE_MILLIS, MILLISECONDS);
      for (Call call : waiting.values()) {
        if (call.deadline.isExpired()) {
          late.add(call);
        } else {
          next = next.minimum(call.deadline);
        }
      }
      isIdle = waiting.isEmpty() && lastId == lastIdOfLook;
      lastIdOfLook = lastId;
      if (!isIdle) {
        lookBy(next);
      }
    }
    late.forEach(call -> call.giveUp(Status.DEADLINE_EXCEEDED.withDescription("no reply in time")));
    if (isIdle) {
      retire(Status.OK);
    }
  }

  /** The other node answers what was sent, and then ends the stream. */
  void retire(Status why) {
    List<Call> notSent;
    synchronized (this) {
      if (state == State.RETIRED) {
        return;
      }
      state = State.RETIRED;
      notSent = waiting.values().stream().filter(call -> !call.isSent).toList();
      notSent.forEach(call -> waiting.remove(call.envelope.getId()));
      unsent.clear();
      stream.halfClose();
    }
    retired.accept(why);
    notSent.forEach(call -> call.fail(new NotCarriedException()));
  }

  @Override
  public synchronized void onHeaders(Metadata headers) {
    noteLoop();
    if (state == State.OPENING) {
      state = State.OPEN;
      lookBy(Deadline.after(IDLE_MILLIS, MILLISECONDS));
    }
  }

  private void noteLoop() {
    Executor present = ThreadExecutorMap.currentExecutor();
    if (present != null) {
      loop = present;
    }
  }

  @Override
  public void onMessage(MultiplexResponse message) {
    noteLoop();
    if (message.getGoingAway()) {
      retire(Status.UNAVAILABLE);
    }
    for (MultiplexReply reply : message.getRepliesList()) {
      Call call = take(reply.getId());
      if (call != null && reply.hasError()) {
        call.fail(failure(reply.getError()));
      } else if (call != null) {
        call.end(() -> call.reply.complete(reply.getResponse().toByteArray()));
      }
    }
  }

  private synchronized @Nullable Call take(long id) {
    openCalls--;
    return waiting.remove(id);
  }

  private static Exception failure(MultiplexError error) {
    if (OF_THE_STREAM.contains(error.getDetail().getReason())) {
      return new NotCarriedException();
    }
    return new PeerCallException(
        StatusProto.toStatusRuntimeException(
            com.google.rpc.Status.newBuilder()
                .setCode(error.getCode())
                .setMessage(error.getMessage())
                .addDetails(Any.pack(error.getDetail()))
                .build()),
        /* sent= */ true);
  }

  /**
   * A node that stops has answered every call that it began. Any other end says nothing of the
   * calls, so each that was sent may have had its effect.
   */
  @Override
  public void onClose(Status status, Metadata trailers) {
    retire(status);
    List<Call> unanswered;
    synchronized (this) {
      unanswered = List.copyOf(waiting.values());
      waiting.clear();
    }
    ErrorDetail told = PeerCallException.toldByNode(status.asRuntimeException(trailers));
    boolean hasStopped = told != null && told.getReason() == ErrorReason.ERROR_REASON_SHUTTING_DOWN;
    Status broken = Status.UNAVAILABLE.withDescription("the stream has ended with " + status);
    for (Call call : unanswered) {
      call.fail(
          hasStopped
              ? new NotCarriedException()
              : new PeerCallException(broken.asRuntimeException(), /* sent= */ true));
    }
  }

  /** Whether a call is small enough for a stream. */
  static boolean takes(int requestBytes) {
    return requestBytes + Call.ENVELOPE_BYTES <= MESSAGE_BYTES_MAX;
  }

  private final class Call implements Context.CancellationListener {
    /** Upper bound of what a call takes in a message beside its request. */
    static final int ENVELOPE_BYTES = 200;

    final PeerCall.Builder envelope;
    final Context context = Context.current();
    final Deadline deadline;
    final CompletableFuture<byte[]> reply = new CompletableFuture<>();

    /** Guarded by the stream. */
    boolean isSent;

    Call(PeerCall.Builder envelope, long millis) {
      this.envelope = envelope;
      Deadline own = Deadline.after(millis, MILLISECONDS);
      this.deadline = context.getDeadline() == null ? own : own.minimum(context.getDeadline());
    }

    int size() {
      return envelope.getRequest().size() + ENVELOPE_BYTES;
    }

    int millisLeft() {
      return Math.clamp(deadline.timeRemaining(MILLISECONDS), 1, Integer.MAX_VALUE);
    }

    @Override
    public void cancelled(Context ended) {
      giveUp(Contexts.statusFromCancelled(ended));
    }

    void giveUp(Status why) {
      boolean wasSent;
      synchronized (PeerStream.this) {
        if (waiting.remove(envelope.getId()) == null) {
          return;
        }
        wasSent = isSent;
        if (wasSent) {
          cancelledIds.add(envelope.getId());
        } else {
          openCalls--;
        }
      }
      writeSoon();
      fail(new PeerCallException(why.asRuntimeException(), wasSent));
    }

    /** On a thread of its own, because whoever hears of a failure may try another way. */
    void fail(Exception why) {
      THREADS.execute(() -> end(() -> reply.completeExceptionally(why)));
    }

    void end(Runnable outcome) {
      context.removeListener(this);
      context.run(outcome);
    }
  }
}
