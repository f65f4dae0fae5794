package io.tideline.client;

import io.grpc.Attributes;
import io.grpc.Channel;
import io.grpc.ClientInterceptor;
import io.grpc.ClientTransportFilter;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelOption;
import io.tideline.proto.net.NodeResolver;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The channel to the cluster's nodes, tuned to survive their restarts, and the threads that
 * complete calls.
 *
 * <p>gRPC waits up to two minutes between attempts to connect to a node that was away for long.
 * Here a failing channel is told to try again within a second: see {@link Hurrying}.
 *
 * <p>Thread-safe.
 */
final class Connection implements Caller.Channels, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Connection.class);

  /** In one network a connection that is not there after this long will not come. */
  private static final int CONNECT_TIMEOUT_MILLIS = 2_000;

  /** With {@link #KEEPALIVE_TIMEOUT_SECONDS}: how soon a host that vanished is noticed. */
  private static final int KEEPALIVE_SECONDS = 20;

  private static final int KEEPALIVE_TIMEOUT_SECONDS = 5;

  /** Between two attempts to connect, the random half of it included. */
  private static final long RECONNECT_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

  /** A sync or scan is at most 4 MiB; the newest entries of 1,000 timelines may be much more. */
  private static final int RESPONSE_BYTES_MAX = 64 << 20;

  /**
   * What a server sends of one tail while nobody takes it: an application may have thousands that
   * it reads slowly. It grows where a network with long ways needs more.
   */
  private static final int TAIL_BYTES = 65_535;

  /** How long close lets calls on their way finish before it cuts them. */
  private static final long CLOSE_GRACE_SECONDS = 5;

  /** Null for plain text. */
  private final @Nullable ClientTls tls;

  private final ClientClock clock;
  private final ClientExecutor executor;
  private final List<ClientInterceptor> interceptors;
  private final NetworkThreads network = NetworkThreads.acquire();
  private final Peers peers;
  private final Reconnects reconnects;
  private final List<ServerAddress> addresses;
  private final ManagedChannel channel;
  private final UnaryAttempt.Way toAny;
  private final TailConnections tails;
  private final String userAgent;

  /**
   * Connections of their own to nodes that routes lead to and, while some node is avoided or the
   * client is busy, to those that were named. Few: one per node of the cluster. Changed under the
   * lock of this.
   */
  private final Map<ServerAddress, Node> direct = new ConcurrentHashMap<>();

  /** Those that are not needed any more, but may have calls on their way. Guarded by this. */
  private final List<ManagedChannel> retired = new ArrayList<>();

  /** Shares out the calls among connections of their own. */
  private final AtomicInteger turn = new AtomicInteger();

  private volatile boolean closed;

  /**
   * A connection to one node.
   *
   * @param peer who is at its other end; null before it is there
   */
  private record Node(
      ManagedChannel channel,
      NodeStreams streams,
      TailConnections tails,
      AtomicReference<Peers.@Nullable Peer> peer) {}

  Connection(
      List<ServerAddress> addresses,
      @Nullable ClientTls tls,
      String userAgent,
      List<ClientInterceptor> interceptors,
      ClientClock clock,
      ClientExecutor executor) {
    this.tls = tls;
    this.clock = clock;
    this.executor = executor;
    this.interceptors = List.copyOf(interceptors);
    this.peers = new Peers(clock);
    this.reconnects = new Reconnects(clock);
    this.userAgent = userAgent(userAgent);
    this.addresses = List.copyOf(addresses);
    this.channel = open(addresses, peer -> {});
    this.toAny =
        new UnaryAttempt.Way(
            channel,
            true,
            peers,
            addresses.size() > 1 ? null : new NodeStreams(channel, peers, executor));
    this.tails = tailsTo(this.addresses);
  }

  private TailConnections tailsTo(List<ServerAddress> nodes) {
    return new TailConnections(
        new Reconnects(clock),
        () -> watched(builder(nodes, peer -> {}).initialFlowControlWindow(TAIL_BYTES)));
  }

  /**
   * @param connected told who is at the other end, whenever there is a connection
   */
  private ManagedChannel open(List<ServerAddress> addresses, Consumer<Peers.Peer> connected) {
    return watched(builder(addresses, connected));
  }

  private NettyChannelBuilder builder(
      List<ServerAddress> addresses, Consumer<Peers.Peer> connected) {
    String[] nodes = addresses.stream().map(ServerAddress::toString).toArray(String[]::new);
    NettyChannelBuilder toNodes =
        network.usedBy(NettyChannelBuilder.forTarget(NodeResolver.target(nodes)));
    return (tls == null ? toNodes.usePlaintext() : tls.secure(toNodes))
        .executor(executor)
        .offloadExecutor(executor)
        .defaultLoadBalancingPolicy(addresses.size() > 1 ? "round_robin" : "pick_first")
        .userAgent(userAgent)
        .intercept(interceptors)
        .addTransportFilter(
            new ClientTransportFilter() {
              @Override
              public Attributes transportReady(Attributes connection) {
                Peers.Peer peer = peers.at(connection);
                if (peer != null) {
                  connected.accept(peer);
                }
                return connection;
              }
            })
        .maxInboundMessageSize(RESPONSE_BYTES_MAX)
        .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
        .keepAliveTime(KEEPALIVE_SECONDS, TimeUnit.SECONDS)
        .keepAliveTimeout(KEEPALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  private ManagedChannel watched(NettyChannelBuilder builder) {
    ManagedChannel opened = builder.build();
    new Hurrying(opened).watch(ConnectivityState.IDLE);
    return opened;
  }

  private static String userAgent(String application) {
    String version = Connection.class.getPackage().getImplementationVersion();
    // Merged into an application's jar, the client has that one's version. Nodes would answer
    // "0.1.0-SNAPSHOT" with the field numbers of Tideline 0.1.
    boolean isKnown = version != null && !version.equals("0.1.0-SNAPSHOT");
    String own = "tideline-java/" + (isKnown ? version : "dev");
    return application.isEmpty() ? own : application + " " + own;
  }

  @Override
  public UnaryAttempt.Way any() {
    if (peers.isAvoidingAny()) {
      UnaryAttempt.Way other = anyOther();
      if (other != null) {
        return other;
      }
    }
    return toAny;
  }

  /** To one that is connected and not to be avoided; null if there is none. */
  private UnaryAttempt.@Nullable Way anyOther() {
    addresses.forEach(this::node);
    List<Node> fit = direct.values().stream().filter(this::isFit).toList();
    return fit.isEmpty() ? null : way(fit.get(Math.floorMod(turn.getAndIncrement(), fit.size())));
  }

  private boolean isFit(Node node) {
    return node.channel().getState(true) == ConnectivityState.READY
        && !peers.isAvoided(node.peer().get());
  }

  private UnaryAttempt.Way way(Node node) {
    return new UnaryAttempt.Way(node.channel(), false, peers, node.streams());
  }

  @Override
  public Channel first() {
    Node node = toSeveral() ? node(addresses.get(0)) : null;
    return node == null ? channel : node.channel();
  }

  @Override
  public String authority() {
    return channel.authority();
  }

  @Override
  public boolean toSeveral() {
    return addresses.size() > 1;
  }

  @Override
  public void avoid(Peers.Peer node) {
    peers.avoid(node);
  }

  @Override
  public void reconnect() {
    if (!toSeveral() && reconnects.isDue()) {
      channel.enterIdle();
      Objects.requireNonNull(toAny.streams()).retireAll();
    }
  }

  /** Never waits for a node: one that is away is reached through {@link #any} or not at all. */
  @Override
  public UnaryAttempt.@Nullable Way connected(ServerAddress address) {
    Node node = node(address);
    return node != null && isFit(node) ? way(node) : null;
  }

  @Override
  public @Nullable NodeStreams nextNode(boolean mayConnect) {
    ServerAddress address = addresses.get(Math.floorMod(turn.getAndIncrement(), addresses.size()));
    Node node = mayConnect ? node(address) : direct.get(address);
    return node != null && isFit(node) ? node.streams() : null;
  }

  /** Null once closed. */
  private @Nullable Node node(ServerAddress address) {
    Node known = direct.get(address);
    return known != null ? known : openDirect(address);
  }

  private synchronized @Nullable Node openDirect(ServerAddress address) {
    return closed
        ? null
        : direct.computeIfAbsent(
            address,
            named -> {
              AtomicReference<Peers.@Nullable Peer> peer = new AtomicReference<>();
              ManagedChannel opened = open(List.of(named), peer::set);
              return new Node(
                  opened, new NodeStreams(opened, peers, executor), tailsTo(List.of(named)), peer);
            });
  }

  @Override
  public TailConnections.Place forTail() {
    return tails.enter();
  }

  @Override
  public synchronized TailConnections.Place forTail(ServerAddress address) {
    Node node = closed ? null : direct.get(address);
    return node == null ? forTail() : node.tails().enter();
  }

  @Override
  public synchronized void keepOnly(Set<ServerAddress> nodes) {
    retired.removeIf(ManagedChannel::isTerminated);
    direct
        .entrySet()
        .removeIf(
            kept -> {
              boolean gone = !nodes.contains(kept.getKey()) && !addresses.contains(kept.getKey());
              if (gone) {
                kept.getValue().streams().close();
                retired.add(kept.getValue().channel().shutdown());
                kept.getValue().tails().all().forEach(one -> retired.add(one.shutdown()));
              }
              return gone;
            });
  }

  /** Follows a channel's state, and hurries it while it cannot connect. */
  private final class Hurrying {
    private final ManagedChannel channel;
    private final AtomicBoolean reconnecting = new AtomicBoolean();

    Hurrying(ManagedChannel channel) {
      this.channel = channel;
    }

    /** From the state that was seen last. */
    void watch(ConnectivityState seen) {
      channel.notifyWhenStateChanged(
          seen,
          () -> {
            ConnectivityState now = channel.getState(false);
            if (now == ConnectivityState.TRANSIENT_FAILURE
                && reconnecting.compareAndSet(false, true)) {
              LOG.info("no connection to {}; trying again until it is back", channel.authority());
              scheduleReconnect();
            }
            if (now != ConnectivityState.SHUTDOWN) {
              watch(now);
            }
          });
    }

    private void scheduleReconnect() {
      long delay = (long) (RECONNECT_NANOS_MAX * (1 + clock.random()) / 2);
      clock.schedule(delay, this::reconnect);
    }

    private void reconnect() {
      if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
        channel.resetConnectBackoff();
        scheduleReconnect();
      } else {
        reconnecting.set(false);
      }
    }
  }

  /**
   * Lets calls on their way finish for some seconds, then cuts them; at once if the thread is
   * interrupted. What they answer is told on the client's threads, also after this has returned.
   */
  @Override
  public void close() {
    List<ManagedChannel> all = new ArrayList<>();
    synchronized (this) {
      closed = true;
      direct.values().forEach(node -> node.streams().close());
      direct.values().forEach(node -> all.add(node.channel()));
      direct.values().forEach(node -> all.addAll(node.tails().all()));
      all.addAll(retired);
    }
    if (toAny.streams() != null) {
      toAny.streams().close();
    }
    all.addAll(tails.all());
    all.add(channel);
    all.forEach(ManagedChannel::shutdown);
    boolean ended = false;
    try {
      ended = awaitTermination(all);
      if (!ended) {
        all.forEach(ManagedChannel::shutdownNow);
        if (!awaitTermination(all)) {
          LOG.warn("connections to {} did not close in time", channel.authority());
        }
      }
    } catch (InterruptedException e) {
      all.forEach(ManagedChannel::shutdownNow);
      Thread.currentThread().interrupt();
    } finally {
      network.release(ended);
    }
  }

  /** Whether all ended within {@link #CLOSE_GRACE_SECONDS} together. */
  private boolean awaitTermination(List<ManagedChannel> all) throws InterruptedException {
    long end = clock.nanoTime() + TimeUnit.SECONDS.toNanos(CLOSE_GRACE_SECONDS);
    boolean ended = true;
    for (ManagedChannel one : all) {
      ended &= one.awaitTermination(Math.max(0, end - clock.nanoTime()), TimeUnit.NANOSECONDS);
    }
    return ended;
  }
}
