package io.tideline.server.raft.transport;

import com.alipay.remoting.Connection;
import com.alipay.sofa.jraft.error.InvokeTimeoutException;
import com.alipay.sofa.jraft.error.RemotingException;
import com.alipay.sofa.jraft.rpc.InvokeCallback;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import io.tideline.server.clock.MonotonicClock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * The log entries on their way to one member, of all groups.
 *
 * <p>The simple case: a request goes to the bulk connection at once, and is answered. On a link
 * that is slower than the writers, three more things happen.
 *
 * <ul>
 *   <li>Requests wait here, on the heap, until the socket has taken the earlier ones. The groups
 *       take turns.
 *   <li>A small request of an otherwise idle group overtakes by the control connection.
 *   <li>A request's timeout begins only when it is known to have arrived. JRaft would send it again
 *       from its first byte, for ever.
 * </ul>
 *
 * <p>Threading: safe for many threads. No lock is held while sending or calling back.
 *
 * <p>Invariants: (1) a group's requests leave in order, and its unanswered ones are all on one
 * connection; (2) every request that was taken is called back exactly once.
 *
 * <p>Lifetime: that of its two connections.
 */
final class EntryQueue {

  /**
   * No further request is encoded while so much waits for the socket. This bounds the direct
   * memory, but not the throughput: TCP decides how much is on the wire.
   */
  static final long UNWRITTEN_BYTES_MAX = 1L << 20;

  /** What may be ahead of a heartbeat: a quarter of a second at 2 Mbit/s. */
  static final long OVERTAKING_BYTES_MAX = 64L << 10;

  /**
   * Beyond so many unanswered bytes a group gets one request at a time, and beyond twice as many
   * only a small one. JRaft tries again a heartbeat later. The same as a node's writes in flight.
   */
  static final long HELD_BYTES_MAX = Math.min(64L << 20, Runtime.getRuntime().maxMemory() / 8);

  /** The member that a group's leader replicates to. A node may have an old and a new one. */
  private record Receiver(String groupId, String peerId) {}

  /** The requests for one receiver. */
  private static final class Lane {
    final Receiver receiver;
    final Deque<Request> waiting = new ArrayDeque<>();
    final Deque<Request> unanswered = new ArrayDeque<>();

    /** Whether a request was refused since the last probe: later ones would not fit the log. */
    boolean hasGap;

    Lane(Receiver receiver) {
      this.receiver = receiver;
    }
  }

  private final PeerLink.Wire wire;
  private final Connection control;
  private final Connection bulk;
  private final Executor threads;
  private final MonotonicClock clock;

  // Guarded by this, as are lanes and requests.
  private final Map<Receiver, Lane> lanes = new HashMap<>();

  /** The lanes with waiting requests, the next in turn first. */
  private final Set<Lane> turns = new LinkedHashSet<>();

  private long heldBytes;
  private long controlBytes;
  private long bulkBytes;
  private long unwrittenBytes;
  private long sentCount;
  private boolean sending;
  private boolean closed;

  /**
   * @param threads runs each task it is given on a thread of its own
   */
  EntryQueue(
      PeerLink.Wire wire,
      Connection control,
      Connection bulk,
      Executor threads,
      MonotonicClock clock) {
    this.wire = wire;
    this.control = control;
    this.bulk = bulk;
    this.threads = threads;
    this.clock = clock;
  }

  /** Whether a request has entries or is a probe, which keeps its place among them. */
  static boolean takes(AppendEntriesRequest request) {
    return request.getEntriesCount() > 0 || request.hasData();
  }

  /**
   * Sends a request when it is its turn. Its bytes must stay as they are until the callback runs.
   *
   * @throws RemotingException if too much is unanswered, or the connections are closed
   */
  void add(AppendEntriesRequest message, InvokeCallback callback, long timeoutMillis)
      throws RemotingException {
    int bytes = message.getSerializedSize();
    List<Request> outdated = List.of();
    synchronized (this) {
      if (closed) {
        throw new RemotingException("the connection was closed");
      }
      Lane lane =
          lanes.computeIfAbsent(new Receiver(message.getGroupId(), message.getPeerId()), Lane::new);
      // A group that was refused waits for its turn, instead of reading its log again and again.
      boolean mayOvertake = !lane.hasGap;
      if (message.getEntriesCount() == 0) {
        // With a probe the leader starts afresh.
        outdated = List.copyOf(lane.waiting);
        lane.hasGap = false;
      } else if (lane.hasGap || !hasRoom(lane, bytes)) {
        lane.hasGap = true;
        throw new RemotingException(
            "more than " + HELD_BYTES_MAX + " bytes of log entries await the member's answer");
      }
      lane.waiting.add(new Request(lane, message, bytes, callback, timeoutMillis, mayOvertake));
      heldBytes += bytes;
      turns.add(lane);
      outdated.forEach(this::release);
    }
    outdated.forEach(request -> request.fail(new RemotingException("the leader starts afresh")));
    sendDue();
  }

  private boolean hasRoom(Lane lane, int bytes) {
    return heldBytes <= HELD_BYTES_MAX
        || (lane.waiting.isEmpty()
            && lane.unanswered.isEmpty()
            && (heldBytes <= 2 * HELD_BYTES_MAX || bytes <= OVERTAKING_BYTES_MAX));
  }

  /**
   * Sends until nothing is due or another thread is at it. A network thread calls this only for a
   * follower that has caught up. Frames keep their order then. Bolt's own writes may pass those
   * that other threads have queued, and the leader sends again.
   */
  private void sendDue() {
    synchronized (this) {
      if (sending) {
        return;
      }
      sending = true;
    }
    for (Request request = next(null); request != null; request = next(request)) {
      try {
        wire.send(
            request.overtakes ? control : bulk,
            request.message,
            request,
            PeerLink.ENDLESS_MILLIS,
            request::written);
      } catch (com.alipay.remoting.exception.RemotingException | RuntimeException | Error e) {
        // Also for lack of memory: the other groups' requests must go on.
        request.written();
        if (end(request)) {
          request.fail(new RemotingException(e.getMessage(), e));
        }
      }
    }
  }

  /** Takes the next request that is due; without one, the caller's turn to send is over. */
  private synchronized @Nullable Request next(@Nullable Request sent) {
    if (sent != null) {
      sent.number = ++sentCount;
    }
    for (Lane lane : turns) {
      Request request = lane.waiting.getFirst();
      Request earlier = lane.unanswered.peekFirst();
      boolean fits = controlBytes + request.bytes <= OVERTAKING_BYTES_MAX;
      request.overtakes =
          earlier != null
              ? earlier.overtakes
              : fits && request.mayOvertake && bulkBytes > OVERTAKING_BYTES_MAX;
      if (request.overtakes ? fits : unwrittenBytes < UNWRITTEN_BYTES_MAX) {
        lane.unanswered.add(lane.waiting.removeFirst());
        if (request.overtakes) {
          controlBytes += request.bytes;
        } else {
          bulkBytes += request.bytes;
          unwrittenBytes += request.bytes;
        }
        turns.remove(lane);
        if (!lane.waiting.isEmpty()) {
          turns.add(lane);
        }
        return request;
      }
    }
    sending = false;
    return null;
  }

  /** Returns whether the request was still open, so that the caller is to call back. */
  private boolean end(Request request) {
    boolean wasOpen = release(request);
    resume();
    return wasOpen;
  }

  private synchronized boolean release(Request request) {
    Lane lane = request.lane;
    if (lane.unanswered.remove(request)) {
      if (request.overtakes) {
        controlBytes -= request.bytes;
      } else {
        bulkBytes -= request.bytes;
      }
    } else if (!lane.waiting.remove(request)) {
      return false;
    }
    heldBytes -= request.bytes;
    if (lane.waiting.isEmpty()) {
      turns.remove(lane);
      if (lane.unanswered.isEmpty() && !lane.hasGap) {
        lanes.remove(lane.receiver);
      }
    }
    return true;
  }

  private void resume() {
    synchronized (this) {
      if (sending || turns.isEmpty()) {
        return;
      }
    }
    threads.execute(this::sendDue);
  }

  /** How many requests were sent so far, for {@link #arrived}. */
  synchronized long sentCount() {
    return sentCount;
  }

  /**
   * A ping was answered, so all that went before it on its connection has arrived. Fails what has
   * been there for longer than its timeout.
   *
   * @param sentBefore {@link #sentCount} before the ping was sent
   */
  void arrived(Connection connection, long sentBefore) {
    long now = clock.millis();
    List<Request> late = new ArrayList<>();
    synchronized (this) {
      for (Lane lane : lanes.values()) {
        for (Request request : lane.unanswered) {
          if (request.number <= sentBefore && request.overtakes == connection.equals(control)) {
            request.arrivedMillis = Math.min(request.arrivedMillis, now);
            if (now - request.arrivedMillis >= request.timeoutMillis) {
              late.add(request);
            }
          }
        }
      }
    }
    for (Request request : late) {
      if (end(request)) {
        request.fail(
            new InvokeTimeoutException("no answer within " + request.timeoutMillis + " ms"));
      }
    }
  }

  /** Whether entries of a group wait for the link, or are crossing it. */
  synchronized boolean isCarrying(String groupId, String peerId) {
    Lane lane = lanes.get(new Receiver(groupId, peerId));
    return lane != null
        && (!lane.waiting.isEmpty() || lane.unanswered.stream().anyMatch(Request::isCrossing));
  }

  /** Bytes of the requests that wait or are unanswered. */
  synchronized long heldBytes() {
    return heldBytes;
  }

  /** Fails all requests, and takes no more. */
  void close() {
    List<Request> open = new ArrayList<>();
    synchronized (this) {
      closed = true;
      for (Lane lane : lanes.values()) {
        open.addAll(lane.unanswered);
        open.addAll(lane.waiting);
      }
      open.forEach(this::release);
    }
    open.forEach(request -> request.fail(new RemotingException("the connection was closed")));
  }

  private final class Request implements InvokeCallback {
    final Lane lane;
    final AppendEntriesRequest message;
    final int bytes;
    final InvokeCallback callback;
    final long timeoutMillis;
    final boolean mayOvertake;

    /** Whether it goes by the control connection; fixed once it is sent. */
    boolean overtakes;

    /** Its place among all that were sent. */
    long number = Long.MAX_VALUE;

    long arrivedMillis = Long.MAX_VALUE;
    boolean isWritten;

    Request(
        Lane lane,
        AppendEntriesRequest message,
        int bytes,
        InvokeCallback callback,
        long timeoutMillis,
        boolean mayOvertake) {
      this.lane = lane;
      this.message = message;
      this.bytes = bytes;
      this.callback = callback;
      this.timeoutMillis = timeoutMillis;
      this.mayOvertake = mayOvertake;
    }

    /** A group that was refused has only a probe to show that it waits for the link. */
    boolean isCrossing() {
      return arrivedMillis == Long.MAX_VALUE && (message.getEntriesCount() > 0 || !mayOvertake);
    }

    void written() {
      synchronized (EntryQueue.this) {
        if (isWritten || overtakes) {
          return;
        }
        isWritten = true;
        unwrittenBytes -= bytes;
      }
      resume();
    }

    @Override
    public void complete(@Nullable Object answer, @Nullable Throwable error) {
      if (end(this)) {
        callback.complete(answer, error);
      }
    }

    @Override
    public Executor executor() {
      return callback.executor();
    }

    void fail(RemotingException why) {
      Runnable tell = () -> callback.complete(null, why);
      try {
        callback.executor().execute(tell);
      } catch (RejectedExecutionException groupHasEnded) {
        threads.execute(tell);
      }
    }
  }
}
