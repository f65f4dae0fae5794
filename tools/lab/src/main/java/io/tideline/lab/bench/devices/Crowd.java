package io.tideline.lab.bench.devices;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.tideline.client.Message;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * Users with a {@link Browser} each. Every ten share a small group, and all share a large one.
 *
 * <p>Threading: one thread calls it, and one more runs the browsers.
 */
final class Crowd implements Browser.Listener, AutoCloseable {
  static final int GROUP_SIZE = 10;

  private static final Duration PATIENCE = Duration.ofMinutes(5);

  /** Browsers that connect at once in the beginning. */
  private static final int CONNECTING_MAX = 100;

  private static final Message HELLO = Message.of("text", "Shall we meet at the station at seven?");

  private final LiveCluster cluster;
  private final LongSupplier nanoClock;
  private final int size;
  private final EventLoopGroup thread =
      new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final AtomicLong caughtUp = new AtomicLong();
  private final AtomicLong received = new AtomicLong();
  private final AtomicReference<@Nullable String> failure = new AtomicReference<>();

  /** When each paced message was due, by conversation and id. */
  private final Map<String, Long> dueNanos = new ConcurrentHashMap<>();

  private final Map<String, Long> lastIds = new HashMap<>();
  private final Histogram delayMicros = new ConcurrentHistogram(3);
  private volatile List<String> endpoints;
  private int connections;
  private long expected;
  private int pacedCount;

  Crowd(LiveCluster cluster, int size, LongSupplier nanoClock) {
    this.cluster = cluster;
    this.size = size;
    this.nanoClock = nanoClock;
    this.endpoints = List.of(cluster.nodes.httpEndpoint(0));
  }

  private String user(int number) {
    return cluster.name("user", number);
  }

  private String group(int number) {
    return cluster.name("group", number % (size / GROUP_SIZE));
  }

  private String town() {
    return cluster.name("town", 0);
  }

  void join() {
    List<String> users = IntStream.range(0, size).mapToObj(this::user).toList();
    List<List<String>> groups = users.stream().gather(Gatherers.windowFixed(GROUP_SIZE)).toList();
    IntStream.range(0, groups.size())
        .boxed()
        .gather(
            Gatherers.mapConcurrent(
                CONNECTING_MAX, number -> cluster.chat.join(group(number), groups.get(number))))
        .forEach(_ -> {});
    cluster.chat.join(town(), users);
    cluster.chat.awaitDelivery(town());
  }

  /** Connects all to the first node. */
  void connect() throws IOException, InterruptedException {
    SslContext tls =
        SslContextBuilder.forClient()
            .trustManager(cluster.authority.toFile())
            .endpointIdentificationAlgorithm(null)
            .applicationProtocolConfig(
                new ApplicationProtocolConfig(
                    ApplicationProtocolConfig.Protocol.ALPN,
                    ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                    ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                    "h2"))
            .build();
    Bootstrap network = new Bootstrap().group(thread).channel(NioSocketChannel.class);
    for (int number = 0; number < size; number++) {
      await("connect", caughtUp, number - CONNECTING_MAX);
      thread.execute(new Browser(network, tls, cluster.token(user(number)), this)::connect);
    }
    await("connect", caughtUp, size);
  }

  /** Sends one message to the large group, and waits until all have it. */
  void tellTown() throws InterruptedException {
    cluster.chat.send(town(), user(0), HELLO);
    expected += size;
    awaitMessages();
  }

  /** Sends to the small groups at a fixed rate, and returns the delays from when each was due. */
  Histogram sendPaced(int perSecond, Duration length) throws InterruptedException {
    delayMicros.reset();
    long start = nanoClock.getAsLong();
    List<CompletableFuture<?>> sends = new ArrayList<>();
    for (long i = 0; i < perSecond * length.toSeconds(); i++) {
      long due = start + i * TimeUnit.SECONDS.toNanos(1) / perSecond;
      TimeUnit.NANOSECONDS.sleep(due - nanoClock.getAsLong());
      sends.add(send(due));
    }
    sends.forEach(CompletableFuture::join);
    awaitMessages();
    return delayMicros.copy();
  }

  private CompletableFuture<?> send(long due) {
    int number = pacedCount++ % (size / GROUP_SIZE);
    String group = group(number);
    dueNanos.put(group + " " + lastIds.merge(group, 1L, Long::sum), due);
    expected += GROUP_SIZE;
    return cluster.chat.sendAsync(group, user(number * GROUP_SIZE), HELLO);
  }

  /**
   * Kills the first node, and sends a message to the large group and to every tenth small one while
   * the browsers are away. Returns how long it took until all had resumed on the other nodes, once
   * they have every message.
   */
  Duration failOver() throws IOException, InterruptedException {
    endpoints =
        IntStream.range(1, cluster.nodes.size()).mapToObj(cluster.nodes::httpEndpoint).toList();
    long before = caughtUp.get();
    long start = nanoClock.getAsLong();
    cluster.nodes.kill(0);
    List<CompletableFuture<?>> sends = new ArrayList<>();
    for (int group = 0; group < size / GROUP_SIZE; group += GROUP_SIZE) {
      sends.add(send(start));
    }
    sends.add(cluster.chat.sendAsync(town(), user(0), HELLO));
    expected += size;
    await("resume", caughtUp, before + size);
    Duration took = Duration.ofNanos(nanoClock.getAsLong() - start);
    sends.forEach(CompletableFuture::join);
    awaitMessages();
    return took;
  }

  private void awaitMessages() throws InterruptedException {
    await("get their messages", received, expected);
  }

  private void await(String what, AtomicLong count, long wanted) throws InterruptedException {
    long start = nanoClock.getAsLong();
    while (count.get() < wanted && failure.get() == null) {
      if (nanoClock.getAsLong() - start > PATIENCE.toNanos()) {
        failed("the devices did not %s: %d of %d".formatted(what, count.get(), wanted));
      }
      Thread.sleep(2);
    }
    String why = failure.get();
    if (why != null) {
      throw new ToolException(
          ExitCode.UNAVAILABLE,
          why,
          "Keep the nodes' logs with --directory. Each device needs an open file, and 'ulimit -n' twice as many.");
    }
  }

  @Override
  public InetSocketAddress node() {
    URI node = URI.create("https://" + endpoints.get(connections++ % endpoints.size()));
    return new InetSocketAddress(node.getHost(), node.getPort());
  }

  @Override
  public void caughtUp() {
    caughtUp.incrementAndGet();
  }

  @Override
  public void received(String conversation, long id) {
    Long due = dueNanos.get(conversation + " " + id);
    if (due != null) {
      delayMicros.recordValue(
          Math.max(0, TimeUnit.NANOSECONDS.toMicros(nanoClock.getAsLong() - due)));
    }
    received.incrementAndGet();
  }

  @Override
  public void failed(String why) {
    failure.compareAndSet(null, why);
  }

  @Override
  public void close() {
    thread.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
  }
}
