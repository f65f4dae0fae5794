package io.tideline.server.raft.transport;

import com.alipay.remoting.Connection;
import com.alipay.remoting.InvokeContext;
import com.alipay.remoting.Url;
import com.alipay.remoting.config.BoltClientOption;
import com.alipay.remoting.exception.RemotingException;
import com.alipay.remoting.rpc.RpcClient;
import com.alipay.remoting.rpc.RpcCommand;
import com.alipay.remoting.rpc.protocol.RpcProtocolV2;
import com.alipay.sofa.jraft.rpc.InvokeCallback;
import com.alipay.sofa.jraft.util.Endpoint;
import com.google.common.net.HostAndPort;
import com.google.protobuf.Message;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.util.AttributeKey;
import io.tideline.proto.internal.v1.HintBatch;
import io.tideline.proto.net.HostNames;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.raft.frame.FrameCalls;
import io.tideline.server.raft.jraft.JRaftProcess;
import java.net.InetAddress;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The links of this node to other members, one each, over one transport client. Members go by their
 * ids; where one is now is looked up whenever a connection is made.
 *
 * <p>Lifetime: used by the node's groups; {@link #close} closes all connections.
 *
 * <p>Threading: safe for many threads.
 */
public final class PeerLinks implements AutoCloseable {

  /** Told of members; each call on a thread of its own, for a group may hold its lock for long. */
  interface Listener {

    /** The link to a member has come up. */
    void connected(Endpoint member);

    /** A member's process has ended. */
    void gone(Endpoint member);

    /** Asks for each {@link PeerLinks#link} that must stay open although it is not used. */
    void keepLinks();
  }

  /** How often links are looked after; a fraction of the pause between pings. */
  private static final long TICK_MILLIS = 250;

  /** The same for a link that is down, because a failover waits for its next attempt. */
  private static final long DOWN_TICK_MILLIS = 25;

  /** A link is closed if nobody has asked for it between two sweeps. */
  static final long SWEEP_MILLIS = 60_000;

  /** A round trip through the queues of a full link. TCP asks again each second or two. */
  private static final int CONNECT_TIMEOUT_MILLIS = 3_000;

  /** Key in a request's context: the {@code written} of {@link PeerLink.Wire#send}. */
  private static final String WRITTEN = "tideline.written";

  /** Of a connection to a node that reads frames. */
  private static final AttributeKey<FrameCalls> FRAMES = AttributeKey.valueOf("tideline.frames");

  private final String clusterId;
  private final Function<String, Optional<String>> addresses;
  private final ChannelSecurity security;
  private final MonotonicClock monotonic;
  private final RpcClient client = new RpcClient();
  private final Executor threads = JRaftProcess.executor();
  private final Map<Endpoint, PeerLink> links = new ConcurrentHashMap<>();
  private final Set<Listener> listeners = ConcurrentHashMap.newKeySet();
  private final LongAdder requests = new LongAdder();
  private final LongAdder frameWrites = new LongAdder();
  private final AtomicBoolean ticking = new AtomicBoolean();
  private final ScheduledExecutorService timer =
      new ScheduledThreadPoolExecutor(
          1,
          Thread.ofPlatform().name("raft-links").daemon().factory(),
          // Closing the links schedules ticks.
          new ThreadPoolExecutor.DiscardPolicy());

  /** Those that were asked for since the last sweep. */
  private final Set<Endpoint> wanted = ConcurrentHashMap.newKeySet();

  /** Whether a tick of the links that are down is scheduled. */
  private final AtomicBoolean hurrying = new AtomicBoolean();

  /** The timer's. */
  private long sweptMillis;

  /**
   * @param addresses asked for where the node of an id is now, {@code host:port}
   */
  public PeerLinks(
      String clusterId,
      Function<String, Optional<String>> addresses,
      ChannelSecurity security,
      MonotonicClock monotonic) {
    this.clusterId = clusterId;
    this.monotonic = monotonic;
    this.sweptMillis = monotonic.millis();
    this.addresses = addresses;
    this.security = security;
    client.option(BoltClientOption.CONN_RECONNECT_SWITCH, false);
    security.prepare(client);
    SignsOfLife.acceptAt(client);
    client.startup();
  }

  @Override
  public void close() {
    timer.shutdownNow();
    links.values().forEach(PeerLink::close);
    client.shutdown();
  }

  /** The link to a member; a new one begins to connect at once. */
  PeerLink link(Endpoint endpoint) {
    if (!wanted.contains(endpoint)) {
      wanted.add(endpoint);
    }
    PeerLink known = links.get(endpoint);
    if (known != null) {
      return known;
    }
    PeerLink link = links.computeIfAbsent(endpoint, this::newLink);
    link.tick();
    // A node without other members has no links and needs no timer.
    if (ticking.compareAndSet(false, true)) {
      var _ =
          timer.scheduleWithFixedDelay(this::tick, TICK_MILLIS, TICK_MILLIS, TimeUnit.MILLISECONDS);
    }
    hurry();
    return link;
  }

  private void tick() {
    if (monotonic.millis() - sweptMillis >= SWEEP_MILLIS) {
      sweptMillis = monotonic.millis();
      sweep();
    }
    links.values().forEach(PeerLink::tick);
  }

  private void sweep() {
    links.forEach(
        (endpoint, link) -> {
          if (!wanted.remove(endpoint)) {
            links.remove(endpoint);
            link.close();
          }
        });
    tell(Listener::keepLinks);
  }

  private void hurry() {
    if (hurrying.compareAndSet(false, true)) {
      var _ = timer.schedule(this::tickThoseDown, DOWN_TICK_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private void tickThoseDown() {
    hurrying.set(false);
    for (PeerLink link : links.values()) {
      if (!link.isUp()) {
        link.tick();
        hurry();
      }
    }
  }

  /** The longest {@link PeerLink#delayMillis} of all links. */
  public long delayMillis() {
    long longest = 0;
    for (PeerLink link : links.values()) {
      longest = Math.max(longest, link.delayMillis());
    }
    return longest;
  }

  /**
   * Sends hints, in one write with the entries that wait. Drops them while the link is down or its
   * socket is full. Does not block.
   */
  public void hint(Endpoint member, HintBatch hints) {
    Connection bulk = link(member).bulk();
    FrameCalls frames = bulk == null ? null : bulk.getChannel().attr(FRAMES).get();
    if (bulk != null && frames != null && bulk.getChannel().isWritable()) {
      frames.tell(hints);
    }
  }

  /** How many requests all links have sent. */
  public long requests() {
    return requests.sum();
  }

  /** How many writes have carried the requests that went in frames. */
  public long frameWrites() {
    return frameWrites.sum();
  }

  private PeerLink newLink(Endpoint endpoint) {
    return new PeerLink(
        endpoint,
        new BoltWire(new NodeName(clusterId, endpoint.getIp())),
        threads,
        monotonic,
        () -> tell(listener -> listener.connected(endpoint)),
        () -> tell(listener -> listener.gone(endpoint)));
  }

  private void tell(Consumer<Listener> news) {
    listeners.forEach(listener -> threads.execute(() -> news.accept(listener)));
  }

  void add(Listener listener) {
    listeners.add(listener);
  }

  void remove(Listener listener) {
    listeners.remove(listener);
  }

  /** Bolt does not say when it has written a request. */
  private static final class WriteWatch extends ChannelOutboundHandlerAdapter {

    @Override
    public void write(ChannelHandlerContext pipeline, Object message, ChannelPromise promise) {
      if (message instanceof RpcCommand command
          && command.getInvokeContext() instanceof InvokeContext context
          && context.<Object>get(WRITTEN) instanceof Runnable written) {
        promise.addListener(end -> written.run());
      }
      var _ = pipeline.write(message, promise);
    }
  }

  private final class BoltWire implements PeerLink.Wire {

    private final NodeName expected;

    BoltWire(NodeName expected) {
      this.expected = expected;
    }

    @Override
    public Connection connect(Endpoint member) throws RemotingException, InterruptedException {
      HostAndPort address =
          address(member).orElseThrow(() -> new RemotingException("its address is unknown"));
      InetAddress host =
          HostNames.addressesOf(address.getHost()).stream()
              .findFirst()
              .orElseThrow(() -> new RemotingException("unknown host " + address.getHost()));
      Url url = new Url(address.toString(), host.getHostAddress(), address.getPort());
      url.setConnectTimeout(CONNECT_TIMEOUT_MILLIS);
      // The version with a checksum over each message.
      url.setProtocol(RpcProtocolV2.PROTOCOL_CODE);
      url.setVersion(RpcProtocolV2.PROTOCOL_VERSION_2);
      Connection connection = client.getConnectionManager().create(url);
      // Bolt's own pings wait behind long entries too, and it closes after three late answers.
      connection.getChannel().attr(Connection.HEARTBEAT_SWITCH).set(false);
      try {
        security.requireMember(connection, member.getIp());
        connection.getChannel().pipeline().addLast(new WriteWatch());
        connection.getChannel().closeFuture().addListener(_ -> hurry());
        return connection;
      } catch (RemotingException | InterruptedException | RuntimeException e) {
        connection.close();
        throw e;
      }
    }

    @Override
    public boolean hasMoved(Endpoint member, Connection connection) {
      String called = connection.getUrl().getOriginUrl();
      return address(member).filter(now -> !now.toString().equals(called)).isPresent();
    }

    private Optional<HostAndPort> address(Endpoint member) {
      return addresses.apply(member.getIp()).map(HostAndPort::fromString);
    }

    @Override
    public void ping(Connection connection, int timeoutMillis)
        throws RemotingException, InterruptedException {
      FrameCalls frames = FrameCalls.on(connection.getChannel(), frameWrites);
      Object answer = client.invokeSync(connection, PeerLink.PING, checked(), timeoutMillis);
      if (answer == null) {
        throw new RemotingException("an empty answer to a ping");
      }
      expected.requireIn(answer);
      if (FrameCalls.isOfferedIn(answer)) {
        connection.getChannel().attr(FRAMES).set(frames);
      }
    }

    @Override
    public void send(
        Connection connection,
        Object request,
        InvokeCallback callback,
        int timeoutMillis,
        @Nullable Runnable written)
        throws RemotingException {
      requests.increment();
      FrameCalls frames = connection.getChannel().attr(FRAMES).get();
      if (frames != null && FrameCalls.carries(request)) {
        frames.send((Message) request, callback, timeoutMillis, written);
        return;
      }
      InvokeContext context = checked();
      if (written != null) {
        context.put(WRITTEN, written);
      }
      client.invokeWithCallback(
          connection, request, context, new BoltCallback(callback), timeoutMillis);
    }

    private static InvokeContext checked() {
      InvokeContext context = new InvokeContext();
      context.put(InvokeContext.BOLT_CRC_SWITCH, true);
      return context;
    }
  }
}
