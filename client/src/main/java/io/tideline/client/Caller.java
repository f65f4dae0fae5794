package io.tideline.client;

import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Makes calls: sends, waits, retries what may be retried until the deadline, and fails with a
 * {@link TidelineException}. All services of the client call through here.
 *
 * <p>Thread-safe. Futures are completed on the channel's executor, on a {@link WaitingThread}, on
 * the timer or, after {@link #close}, on the closing thread.
 */
final class Caller {

  private final Channels channels;
  private final ClientClock clock;
  private final Multiplexing multiplexing;
  private final Routes routes = new Routes(this);
  private final UserRoutes userRoutes = new UserRoutes(this);

  private final AtomicInteger callCount = new AtomicInteger();

  /** Calls that may be waiting for their next attempt, so that they can be failed at close. */
  private final Set<Call> watchingClose = ConcurrentHashMap.newKeySet();

  private volatile boolean closed;

  /** A call of the application, which may consist of several attempts. */
  interface Call {
    /** Ends a wait for the next attempt; an attempt on its way is left to finish. */
    void clientClosed();
  }

  /** The nodes of a cluster, as far as there are connections to them. */
  interface Channels {

    /** To any of the nodes, those to be avoided last. */
    UnaryAttempt.Way any();

    /** To the node that was named first, whether it answers or not. */
    Channel first();

    /** The nodes as failures name them. */
    String authority();

    /** Whether more than one node was named. */
    boolean toSeveral();

    /**
     * To one node; null while there is no connection, which is then begun, or while the node is to
     * be avoided.
     */
    UnaryAttempt.@Nullable Way connected(ServerAddress node);

    /**
     * The streams of the named nodes in turn; null if this turn's is not {@link #connected}.
     *
     * @param mayConnect whether to begin a connection of its own to a node that has none
     */
    @Nullable NodeStreams nextNode(boolean mayConnect);

    /** Calls go to other nodes for a while, where there are any. */
    void avoid(Peers.Peer node);

    /** Has later calls connect again. One address may be a balancer's, which then chooses anew. */
    void reconnect();

    /** A place for a tail's stream, on any of the nodes. */
    TailConnections.Place forTail();

    /** The same on one node. */
    TailConnections.Place forTail(ServerAddress node);

    /** Closes connections of their own to all other nodes, when the calls on them have ended. */
    void keepOnly(Set<ServerAddress> nodes);
  }

  Caller(Channels channels, ClientClock clock, Multiplexing multiplexing) {
    this.multiplexing = multiplexing;
    this.channels = channels;
    this.clock = clock;
  }

  ClientClock clock() {
    return clock;
  }

  Routes routes() {
    return routes;
  }

  UserRoutes userRoutes() {
    return userRoutes;
  }

  Channels channels() {
    return channels;
  }

  /** The nodes as failures name them. */
  String authority() {
    return channels.authority();
  }

  /**
   * Where to send a call: to the node that leads the timeline's partition if it is known and
   * connected, else to any.
   *
   * @param timeline what is written or searched, null for what any node may serve
   * @param preferred stands in for an unknown leader
   */
  private UnaryAttempt.Way wayOf(
      @Nullable TimelineKey timeline, @Nullable ServerAddress preferred) {
    ServerAddress leader = timeline == null ? null : routes.leaderOf(timeline);
    ServerAddress node = leader == null ? preferred : leader;
    UnaryAttempt.Way direct = node == null ? null : channels.connected(node);
    return direct == null ? channels.any() : direct;
  }

  /**
   * Sends a request once; the outcome is told later, possibly before this returns.
   *
   * @param isFirst whether it may share a stream; a retry must not depend on what may have failed
   * @param settings of this attempt
   */
  <Q, R> Attempt attempt(
      @Nullable TimelineKey timeline,
      boolean isFirst,
      MethodDescriptor<Q, R> method,
      Q request,
      CallSettings settings,
      Attempt.Outcome<R> outcome) {
    UnaryAttempt.Way way = wayOf(timeline, isFirst ? settings.preferred() : null);
    Attempt streamed =
        isFirst ? multiplexing.start(this, way, method, request, settings, outcome) : null;
    return streamed == null
        ? UnaryAttempt.start(way, method, request, settings, outcome)
        : streamed;
  }

  /** How many calls are under way. */
  int callCount() {
    return callCount.get();
  }

  boolean isClosed() {
    return closed;
  }

  <Q, R> CompletableFuture<R> call(
      MethodDescriptor<Q, R> method,
      Q request,
      WriteKind kind,
      String store,
      CallSettings settings) {
    return call(method, request, kind, store, null, settings);
  }

  /**
   * @param timeline a timeline the call writes to or searches, whose leader it is sent to; null for
   *     any node
   */
  <Q, R> CompletableFuture<R> call(
      MethodDescriptor<Q, R> method,
      Q request,
      WriteKind kind,
      String store,
      @Nullable TimelineKey timeline,
      CallSettings settings) {
    return call(method, () -> request, kind, store, timeline, settings, r -> r, e -> e);
  }

  /** A read that any node may serve, with the result that {@code read} makes of its response. */
  <Q, R, T> CompletableFuture<T> read(
      MethodDescriptor<Q, R> method,
      Q request,
      String store,
      CallSettings settings,
      Function<R, T> read) {
    return call(method, () -> request, WriteKind.READ, store, null, settings, read, e -> e);
  }

  /** A call with all its choices; see {@link RetryingCall}. */
  <Q, R, T> CompletableFuture<T> call(
      MethodDescriptor<Q, R> method,
      Supplier<Q> request,
      WriteKind kind,
      String store,
      @Nullable TimelineKey timeline,
      CallSettings settings,
      Function<R, T> read,
      UnaryOperator<TidelineException> explain) {
    return new RetryingCall<>(this, method, request, kind, store, timeline, settings, read, explain)
        .begin();
  }

  void began() {
    callCount.incrementAndGet();
  }

  void ended() {
    callCount.decrementAndGet();
  }

  /** A call that finds the client open after this is told when it closes. */
  void watchClose(Call call) {
    watchingClose.add(call);
  }

  void unwatchClose(Call call) {
    watchingClose.remove(call);
  }

  /** Refuses new calls and ends those that wait for another attempt; those on their way go on. */
  void close() {
    closed = true;
    watchingClose.forEach(Call::clientClosed);
  }

  static Failure closedFailure() {
    return Failure.local(
        ErrorCode.CLIENT_CLOSED, Status.Code.CANCELLED, "the client is closed; open a new one");
  }

  /**
   * The value of a future of this client, or its exception thrown with the caller's stack.
   *
   * @param isWrite whether an interruption leaves the outcome of a write unknown
   */
  static <T extends @Nullable Object> T await(CompletableFuture<T> future, boolean isWrite) {
    return await(
        future,
        isWrite,
        interrupted -> {
          throw interrupted;
        });
  }

  /**
   * As above, for appends, whose message keys only the client may know.
   *
   * @param onInterruption what to return if the thread is interrupted, or throws
   */
  static <T extends @Nullable Object> T await(
      CompletableFuture<T> future, boolean isWrite, Function<TidelineException, T> onInterruption) {
    try {
      if (future instanceof CallFuture<?> call) {
        WaitingThread.serve(call);
      }
      return future.get();
    } catch (InterruptedException e) {
      future.cancel(true);
      Thread.currentThread().interrupt();
      return onInterruption.apply(
          new TidelineException(
              Failure.local(
                      ErrorCode.CANCELLED,
                      Status.Code.CANCELLED,
                      "the thread was interrupted while it waited for the answer")
                  .withVerdict(false, isWrite),
              e));
    } catch (ExecutionException e) {
      if (e.getCause() instanceof TidelineException failure) {
        throw failure.rethrown();
      }
      throw new IllegalStateException("a call failed outside its protocol", e.getCause());
    }
  }
}
