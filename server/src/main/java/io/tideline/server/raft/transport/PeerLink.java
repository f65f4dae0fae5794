package io.tideline.server.raft.transport;

import com.alipay.remoting.Connection;
import com.alipay.sofa.jraft.error.RemotingException;
import com.alipay.sofa.jraft.rpc.InvokeCallback;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.PingRequest;
import com.alipay.sofa.jraft.util.Endpoint;
import io.netty.channel.ConnectTimeoutException;
import io.tideline.server.clock.MonotonicClock;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's link to another member, used by all groups. It has two connections, so that
 * heartbeats and votes never wait behind a long entry: {@link EntryQueue} feeds the bulk
 * connection, and everything else takes the control connection.
 *
 * <p>A link is up when the other end has answered a ping on both, and down otherwise; using it
 * while it is down fails at once. It stays up for as long as bytes come back, however slow it is;
 * see {@link SignsOfLife}. Nobody but the link's own threads ever waits for a connection: JRaft
 * asks for one while it holds a group's lock.
 *
 * <p>Threading: safe for many threads.
 *
 * <p>Invariants: at most one attempt to connect is under way, and one ping on each connection; the
 * connections are given up together, and never used again.
 */
final class PeerLink {

  /** What a link needs of the transport; all methods may block. */
  interface Wire {

    /** Opens a connection to where a member is, soon or not at all. */
    Connection connect(Endpoint member)
        throws com.alipay.remoting.exception.RemotingException, InterruptedException;

    /** Whether the member is said to be elsewhere than where a connection leads. Cheap. */
    boolean hasMoved(Endpoint member, Connection connection);

    /** The first message of a connection. Returns when the other end has answered. */
    void ping(Connection connection, int timeoutMillis)
        throws com.alipay.remoting.exception.RemotingException, InterruptedException;

    /**
     * Serialises and sends; does not wait for the answer.
     *
     * @param written runs on a network thread when the socket has taken the last byte, or never
     *     will
     */
    void send(
        Connection connection,
        Object request,
        InvokeCallback callback,
        int timeoutMillis,
        @Nullable Runnable written)
        throws com.alipay.remoting.exception.RemotingException;
  }

  /** The connections of a link that is up. */
  private record Session(WatchedConnection control, WatchedConnection bulk, EntryQueue entries) {

    List<WatchedConnection> connections() {
      return List.of(control, bulk);
    }

    void close() {
      entries.close();
      for (WatchedConnection watched : connections()) {
        // Fails what waits for an answer: otherwise each would wait for its own timeout.
        watched.connection().onClose();
        watched.connection().close();
      }
    }
  }

  static final PingRequest PING =
      PingRequest.newBuilder().setSendTimestamp(SignsOfLife.TAKES_SIGNS).build();

  /** Between the answer to a ping and the next ping. */
  static final long PING_PAUSE_MILLIS = 1_000;

  /**
   * The same on a link that has carried no group's request for two such pauses. Shared heartbeats
   * do not count: if they go unanswered, the groups send their own.
   */
  static final long IDLE_PING_PAUSE_MILLIS = 10_000;

  /**
   * A member that is asked and sends no byte for so long is not there. Longer than its garbage
   * collector stops it, and than a packet waits in the queue of a full link.
   */
  static final int PING_TIMEOUT_MILLIS = 5_000;

  /** The same for one connection while the other is heard: a firewall may have forgotten it. */
  static final long CONNECTION_TIMEOUT_MILLIS = 20_000;

  /** The wire's timeout for requests whose time is kept here. */
  static final int ENDLESS_MILLIS = 3_600_000;

  /** Pause after the first failed attempt to connect; doubles with each further one. */
  static final long BACKOFF_MILLIS_MIN = 50;

  /** Longest pause; a member that comes back is found within it. */
  static final long BACKOFF_MILLIS_MAX = 1_000;

  private static final Logger LOG = LoggerFactory.getLogger(PeerLink.class);

  private final Endpoint endpoint;
  private final Wire wire;
  private final Executor threads;
  private final MonotonicClock clock;
  private final Runnable connected;
  private final Runnable gone;

  private volatile @Nullable Session session;
  private volatile long upSinceMillis;

  /** When a group last sent a request, or the link came up. */
  private volatile long usedMillis;

  // Guarded by this.
  private boolean busy;
  private boolean closed;
  private int failures;

  /** Whether {@link #gone} is to be called: the link was up, and it was not called since. */
  private boolean awaited;

  private long nextAttemptMillis;
  private long tickedMillis;

  /** When this process last went on after a pause, in which it could hear nobody. */
  private long resumedMillis;

  /**
   * @param threads runs each task it is given on a thread of its own
   * @param connected called on such a thread whenever the link has come up
   * @param gone called on such a thread when a link that was up cannot be made again because nobody
   *     listens any more: the other process has ended
   */
  PeerLink(
      Endpoint endpoint,
      Wire wire,
      Executor threads,
      MonotonicClock clock,
      Runnable connected,
      Runnable gone) {
    this.endpoint = endpoint;
    this.wire = wire;
    this.threads = threads;
    this.clock = clock;
    this.connected = connected;
    this.gone = gone;
    this.nextAttemptMillis = clock.millis();
    this.tickedMillis = nextAttemptMillis;
    this.resumedMillis = nextAttemptMillis;
  }

  boolean isUp() {
    return session != null;
  }

  /** When the link came up, by the clock it was given; meaningless while it is down. */
  long upSinceMillis() {
    return upSinceMillis;
  }

  /** Connects, or asks for a sign of life, if it is time. Does not block. */
  void tick() {
    long now = clock.millis();
    long resumed;
    synchronized (this) {
      if (now - tickedMillis > PING_PAUSE_MILLIS) {
        resumedMillis = now;
      }
      tickedMillis = now;
      resumed = resumedMillis;
    }
    Session used = session;
    if (used != null) {
      watch(used, resumed, now);
    }
    synchronized (this) {
      if (session != null || busy || closed || clock.millis() < nextAttemptMillis) {
        return;
      }
      busy = true;
    }
    threads.execute(this::connect);
  }

  private void watch(Session used, long resumed, long now) {
    if (wire.hasMoved(endpoint, used.control().connection())) {
      lost(used, "it has moved");
      return;
    }
    // While one connection waits for an answer, the other must show that the member is there.
    boolean isIdle =
        now - usedMillis > 2 * PING_PAUSE_MILLIS
            && !used.control().isAsked()
            && !used.bulk().isAsked();
    long heard = Math.max(used.control().heardMillis(), used.bulk().heardMillis());
    for (WatchedConnection watched : used.connections()) {
      long silent = watched.unansweredMillis(Math.max(resumed, watched.heardMillis()), now);
      if (silent >= CONNECTION_TIMEOUT_MILLIS
          || watched.unansweredMillis(Math.max(resumed, heard), now) >= PING_TIMEOUT_MILLIS) {
        lost(used, "it has not answered for " + silent + " ms");
        return;
      }
      if (watched.beginPing(now, isIdle ? IDLE_PING_PAUSE_MILLIS : PING_PAUSE_MILLIS)) {
        ping(used, watched);
      }
    }
  }

  private void ping(Session used, WatchedConnection watched) {
    long sentBefore = used.entries().sentCount();
    InvokeCallback answered =
        new InvokeCallback() {
          @Override
          public void complete(@Nullable Object answer, @Nullable Throwable error) {
            watched.endPing();
            if (error == null) {
              used.entries().arrived(watched.connection(), sentBefore);
            }
          }

          @Override
          public Executor executor() {
            return threads;
          }
        };
    try {
      wire.send(watched.connection(), PING, answered, ENDLESS_MILLIS, null);
    } catch (com.alipay.remoting.exception.RemotingException | RuntimeException e) {
      lost(used, "it cannot be sent a ping: " + e.getMessage());
    }
  }

  private void connect() {
    List<Connection> made = new ArrayList<>();
    try {
      while (made.size() < 2) {
        made.add(wire.connect(endpoint));
        wire.ping(made.getLast(), PING_TIMEOUT_MILLIS);
      }
      up(made.getFirst(), made.getLast());
    } catch (com.alipay.remoting.exception.RemotingException | RuntimeException e) {
      notConnected(made, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      notConnected(made, e);
    }
  }

  private void up(Connection control, Connection bulk) {
    Session made =
        new Session(
            WatchedConnection.of(control, clock),
            WatchedConnection.of(bulk, clock),
            new EntryQueue(wire, control, bulk, threads, clock));
    upSinceMillis = clock.millis();
    usedMillis = upSinceMillis;
    synchronized (this) {
      busy = false;
      failures = 0;
      awaited = true;
      if (closed) {
        made.close();
        return;
      }
      session = made;
    }
    LOG.info("connected to member {}", endpoint.getIp());
    for (Connection each : List.of(control, bulk)) {
      each.getChannel().closeFuture().addListener(end -> lost(made, "the connection was closed"));
    }
    connected.run();
  }

  private void notConnected(List<Connection> made, Exception cause) {
    made.forEach(Connection::close);
    int attempt;
    boolean hasEnded;
    synchronized (this) {
      busy = false;
      hasEnded = awaited && !closed && isRefused(cause);
      awaited &= !hasEnded;
      attempt = failures++;
      long pause = BACKOFF_MILLIS_MIN << Math.min(attempt, 10);
      nextAttemptMillis = clock.millis() + Math.min(pause, BACKOFF_MILLIS_MAX);
    }
    if (attempt == 0) {
      LOG.warn(
          "member {} cannot be reached and is tried again: {}",
          endpoint.getIp(),
          cause.getMessage());
    }
    if (hasEnded) {
      gone.run();
    }
  }

  /** A host that is there says that nobody listens; one that is cut off says nothing. */
  private static boolean isRefused(Throwable error) {
    for (Throwable cause = error; cause != null; cause = cause.getCause()) {
      if (cause instanceof ConnectException
          && !(cause instanceof ConnectTimeoutException)
          && !(cause instanceof NoRouteToHostException)) {
        return true;
      }
    }
    return false;
  }

  private void lost(Session given, String why) {
    synchronized (this) {
      if (!given.equals(session)) {
        return;
      }
      session = null;
      nextAttemptMillis = clock.millis();
    }
    LOG.warn("lost member {}: {}", endpoint.getIp(), why);
    given.close();
  }

  /** Ends it for good. */
  void close() {
    Session last;
    synchronized (this) {
      closed = true;
      last = session;
      session = null;
    }
    if (last != null) {
      last.close();
    }
  }

  /**
   * Sends a request. The callback runs on its own executor, exactly once, unless this throws.
   *
   * @param timeoutMillis for log entries it counts from their arrival; others get {@link
   *     #delayMillis} more
   * @throws RemotingException if the link is down or too much is unanswered
   */
  void send(Object request, InvokeCallback callback, long timeoutMillis) throws RemotingException {
    Session current = session;
    if (current == null) {
      throw new RemotingException("member " + endpoint.getIp() + " is not connected");
    }
    if (!(request instanceof PingRequest)) {
      usedMillis = clock.millis();
    }
    if (request instanceof AppendEntriesRequest append && EntryQueue.takes(append)) {
      current.entries().add(append, callback, timeoutMillis);
      return;
    }
    try {
      wire.send(
          current.control().connection(),
          request,
          callback,
          (int) Math.min(timeoutMillis + delayMillis(), Integer.MAX_VALUE),
          null);
    } catch (com.alipay.remoting.exception.RemotingException | RuntimeException e) {
      throw new RemotingException("member " + endpoint.getIp() + ": " + e.getMessage(), e);
    }
  }

  /**
   * What the network may add to the wait for an answer: two round trips, as last measured. They
   * take seconds where a router queues what a thin link cannot carry. 0 while the link is down.
   */
  long delayMillis() {
    Session current = session;
    return current == null
        ? 0
        : 2 * Math.min(current.control().roundTripMillis(), PING_TIMEOUT_MILLIS);
  }

  /** The connection for entries; null while the link is down. */
  @Nullable Connection bulk() {
    Session current = session;
    return current == null ? null : current.bulk().connection();
  }

  /** As {@link EntryQueue#isCarrying}. */
  boolean isCarrying(String groupId, String peerId) {
    Session current = session;
    return current != null && current.entries().isCarrying(groupId, peerId);
  }
}
