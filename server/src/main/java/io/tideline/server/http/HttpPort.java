package io.tideline.server.http;

import com.sun.management.UnixOperatingSystemMXBean;
import io.grpc.ServerInterceptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.tideline.server.access.Sessions;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.tls.NodeTls;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The node's HTTP port.
 *
 * <p>The socket listens from the start, but Jetty starts with the first connection, which waits for
 * it. That would be a quarter of a node's start, and nodes of tests and laptops often get none.
 *
 * <p>Lifetime: {@link #open} answers for health and the console's files, and refuses all else;
 * {@link #serve} adds calls and metrics; {@link #stopCalls} ends calls, before what they use is
 * closed; {@link #close} ends the rest.
 *
 * <p>Memory: all on the heap. Half is for connections, of which no more are accepted than fit; half
 * for calls ({@link HttpMemory}).
 *
 * <p>Threading: safe for many threads.
 */
public final class HttpPort implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(HttpPort.class);

  /**
   * A caller who neither sends nor takes anything for so long is let go of, as on a tail of gRPC.
   */
  static final long IDLE_MILLIS = 60_000;

  /** Room for a token, the id of an event and what browsers add. */
  static final int HEADER_BYTES_MAX = 8 << 10;

  /**
   * Heap of a connection, in HTTP/1.1. Measured: 18 KiB under a tail, 19 with all the headers it
   * may have.
   */
  static final long CONNECTION_BYTES = 24 << 10;

  /** The same with TLS: keys take 10 KiB, and a record may wait. */
  private static final long TLS_CONNECTION_BYTES = 48 << 10;

  /** Free buffers that Jetty keeps for the next read or write: some dozens are in use at once. */
  static final long POOL_BYTES = 1 << 20;

  /** Connections that the system keeps waiting: those of devices that come back at once. */
  private static final int BACKLOG = 1_024;

  /**
   * What the port is to be like.
   *
   * @param tls null for none
   * @param takesPlainText also beside TLS, while a cluster is being closed
   * @param advertisedHost as the node tells it to clients
   * @param origins sites whose pages may call
   * @param memoryBytes heap for connections and calls
   */
  public record Settings(
      InetSocketAddress address,
      @Nullable NodeTls tls,
      boolean takesPlainText,
      String advertisedHost,
      Supplier<List<String>> origins,
      long memoryBytes) {}

  private final ServerSocketChannel listening;

  /** Tells of the first connection; closed then, or with the port. */
  private final Selector doorbell;

  private final int connectionsMax;
  private final HttpMemory memory;
  private volatile @Nullable Api api;

  /** Null until the first connection. Written under the lock of this. */
  private volatile @Nullable JettyServer jetty;

  private HttpPort(Settings settings, ServerSocketChannel listening) throws IOException {
    this.listening = listening;
    this.doorbell = Selector.open();
    this.connectionsMax = connectionsMax(settings);
    this.memory = new HttpMemory(settings.memoryBytes() / 2);
    listening.configureBlocking(false).register(doorbell, SelectionKey.OP_ACCEPT);
  }

  /** As many as fit, but half of the files that the process may open stay for tables and gRPC. */
  private static int connectionsMax(Settings settings) {
    long each = settings.tls() == null ? CONNECTION_BYTES : TLS_CONNECTION_BYTES;
    long fit = (settings.memoryBytes() / 2 - POOL_BYTES) / each;
    long files =
        ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
            ? unix.getMaxFileDescriptorCount()
            : Long.MAX_VALUE;
    return Math.clamp(Math.min(fit, files / 2), 1, Integer.MAX_VALUE);
  }

  /**
   * Opens the port.
   *
   * @param metrics are shown, and get those of this port
   * @param ready whether the node serves calls
   * @throws IOException if the port cannot be had
   */
  public static HttpPort open(
      Settings settings, NodeMetrics metrics, BooleanSupplier ready, MonotonicClock monotonic)
      throws IOException {
    ServerSocketChannel listening = ServerSocketChannel.open();
    HttpPort port;
    try {
      listening.setOption(StandardSocketOptions.SO_REUSEADDR, true);
      listening.bind(settings.address(), BACKLOG);
      port = new HttpPort(settings, listening);
    } catch (IOException e) {
      listening.close();
      throw e;
    }
    port.bindTo(metrics);
    Thread.ofPlatform()
        .daemon()
        .name("http-start")
        .start(() -> port.startWhenCalled(settings, metrics, ready, monotonic));
    return port;
  }

  private void startWhenCalled(
      Settings settings, NodeMetrics metrics, BooleanSupplier ready, MonotonicClock monotonic) {
    try {
      doorbell.select();
      synchronized (this) {
        if (listening.isOpen()) {
          doorbell.close();
          listening.configureBlocking(true);
          JettyServer server =
              new JettyServer(
                  settings, connectionsMax, () -> api, metrics::scrape, ready, monotonic);
          jetty = server;
          server.start(listening);
        }
      }
    } catch (Exception e) {
      // Else the port was closed before anybody called.
      if (listening.isOpen()) {
        log.error("the HTTP port does not answer; restart the node", e);
      }
    }
  }

  private int connectionCount() {
    JettyServer server = jetty;
    return server == null ? 0 : server.connectionCount();
  }

  private void bindTo(NodeMetrics metrics) {
    metrics.gauge("tideline.http.connections", "Open connections", "", this::connectionCount);
    metrics.gauge(
        "tideline.http.connections.limit", "No more are accepted", "", () -> connectionsMax);
    metrics.gauge(
        "tideline.http.calls", "Heap of calls and tails by HTTP", "bytes", memory::usedBytes);
    metrics.gauge("tideline.http.calls.limit", "Byte limit", "bytes", memory::limitBytes);
  }

  /** The port chosen, if 0 was asked for. */
  public int port() {
    return listening.socket().getLocalPort();
  }

  /**
   * Takes calls from now on. The first three arguments are those of the gRPC server.
   *
   * @param services of which only those of the public contract are served
   */
  public void serve(
      List<ServerServiceDefinition> services,
      List<ServerInterceptor> interceptors,
      ServerStreamTracer.Factory tracers,
      Sessions sessions) {
    api = new Api(services, interceptors, tracers, sessions, memory);
  }

  /** Refuses further calls, and waits for those in flight; cuts them off after so long. */
  public void stopCalls(long graceMillis) throws InterruptedException {
    Api served = api;
    if (served != null) {
      served.stop(graceMillis);
    }
  }

  @Override
  public synchronized void close() throws IOException {
    JettyServer server = jetty;
    // The socket is given up only when no selector has it any more.
    try (doorbell;
        listening) {
      if (server != null) {
        server.stop();
      }
    } catch (Exception e) {
      throw new IOException("the HTTP port does not close", e);
    }
  }
}
