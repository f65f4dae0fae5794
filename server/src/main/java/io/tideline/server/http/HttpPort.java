package io.tideline.server.http;

import com.sun.management.UnixOperatingSystemMXBean;
import io.grpc.ServerInterceptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.tideline.server.metrics.NodeMetrics;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLContext;
import org.eclipse.jetty.io.ArrayByteBufferPool;
import org.eclipse.jetty.server.NetworkConnectionLimit;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.eclipse.jetty.util.thread.ScheduledExecutorScheduler;
import org.jspecify.annotations.Nullable;

/**
 * The node's HTTP port, on Jetty.
 *
 * <p>Lifetime: {@link #open} answers for health, and refuses all else; {@link #serve} adds calls
 * and metrics; {@link #stopCalls} ends calls, before what they use is closed; {@link #close} ends
 * the rest.
 *
 * <p>Memory: all on the heap. Half is for connections, of which no more are accepted than fit; half
 * for calls ({@link HttpMemory}).
 *
 * <p>Threading: safe for many threads.
 */
public final class HttpPort implements AutoCloseable {

  /**
   * A caller who neither sends nor takes anything for so long is let go of, as on a tail of gRPC.
   */
  static final long IDLE_MILLIS = 60_000;

  /** Room for a token, the id of an event and what browsers add. */
  static final int HEADER_BYTES_MAX = 8 << 10;

  /** Heap of a connection, with a request whose headers are arriving. */
  static final long CONNECTION_BYTES = 16 << 10;

  /** The same with TLS: keys, and a record in either direction. */
  private static final long TLS_CONNECTION_BYTES = 48 << 10;

  /** Free buffers that Jetty keeps for the next read or write: some dozens are in use at once. */
  private static final long POOL_BYTES = 1 << 20;

  /** A record of TLS fits; larger buffers are not kept. */
  private static final int POOLED_BUFFER_BYTES_MAX = 32 << 10;

  /** Connections that the system keeps waiting: those of devices that come back at once. */
  private static final int BACKLOG = 1_024;

  /**
   * What the port is to be like.
   *
   * @param tls null for none
   * @param takesPlainText also beside TLS, while a cluster is being closed
   * @param origins sites whose pages may call
   * @param memoryBytes heap for connections and calls
   */
  public record Settings(
      InetSocketAddress address,
      @Nullable SSLContext tls,
      boolean takesPlainText,
      List<String> origins,
      long memoryBytes) {}

  private final Server jetty;
  private final ServerConnector connector;
  private final NetworkConnectionLimit connections;
  private final HttpMemory memory;
  private volatile @Nullable Api api;

  private HttpPort(Settings settings, NodeMetrics metrics, BooleanSupplier ready) {
    int processors = Runtime.getRuntime().availableProcessors();
    int selectors = Math.ceilDiv(processors, 4);
    // Beside those, one accepts connections; the others read headers and shake hands.
    QueuedThreadPool threads =
        new QueuedThreadPool(selectors + Api.SCRAPES_MAX + 2 * processors + 2, 1);
    threads.setName("http");
    threads.setDaemon(true);
    threads.setReservedThreads(0);
    jetty =
        new Server(
            threads,
            new ScheduledExecutorScheduler("http-timer", true),
            new ArrayByteBufferPool(0, -1, POOLED_BUFFER_BYTES_MAX, -1, POOL_BYTES, POOL_BYTES));
    connector = new ServerConnector(jetty, 1, selectors, Protocols.of(settings));
    connector.setHost(settings.address().getAddress().getHostAddress());
    connector.setPort(settings.address().getPort());
    connector.setAcceptQueueSize(BACKLOG);
    connector.setIdleTimeout(IDLE_MILLIS);
    connections = new NetworkConnectionLimit(connectionsMax(settings), connector);
    memory = new HttpMemory(settings.memoryBytes() / 2);
    jetty.addConnector(connector);
    jetty.addBean(connections);
    FrontDoor door =
        new FrontDoor(new Origins(settings.origins()), () -> api, metrics::scrape, ready);
    jetty.setHandler(door);
    jetty.setErrorHandler(door::handleError);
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
  public static HttpPort open(Settings settings, NodeMetrics metrics, BooleanSupplier ready)
      throws IOException {
    HttpPort port = new HttpPort(settings, metrics, ready);
    port.connector.open();
    try {
      port.jetty.start();
    } catch (Exception e) {
      port.connector.close();
      throw new IllegalStateException("the HTTP server does not start", e);
    }
    port.bindTo(metrics);
    return port;
  }

  private void bindTo(NodeMetrics metrics) {
    metrics.gauge(
        "tideline.http.connections",
        "Open connections",
        "",
        connections::getNetworkConnectionCount);
    metrics.gauge(
        "tideline.http.connections.limit",
        "No more are accepted",
        "",
        connections::getMaxNetworkConnectionCount);
    metrics.gauge(
        "tideline.http.calls", "Heap of calls and tails by HTTP", "bytes", memory::usedBytes);
    metrics.gauge("tideline.http.calls.limit", "Byte limit", "bytes", memory::limitBytes);
  }

  /** The port chosen, if 0 was asked for. */
  public int port() {
    return connector.getLocalPort();
  }

  /**
   * Takes calls from now on. The arguments are those of the gRPC server.
   *
   * @param services of which only those of the public contract are served
   */
  public void serve(
      List<ServerServiceDefinition> services,
      List<ServerInterceptor> interceptors,
      ServerStreamTracer.Factory tracers) {
    api = new Api(services, interceptors, tracers, memory);
  }

  /** Refuses further calls, and waits for those in flight; cuts them off after so long. */
  public void stopCalls(long graceMillis) throws InterruptedException {
    Api served = api;
    if (served != null) {
      served.stop(graceMillis);
    }
  }

  @Override
  public void close() {
    try {
      jetty.stop();
    } catch (Exception e) {
      throw new IllegalStateException("the HTTP server does not stop", e);
    }
  }
}
