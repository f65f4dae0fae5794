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
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The node's HTTP port.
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

  /** The same with TLS: keys take 10 KiB, and few connections hold a whole record at once. */
  private static final long TLS_CONNECTION_BYTES = 28 << 10;

  /** Health warns when so much of the room for devices is taken. */
  private static final int WARNING_PERCENT = 85;

  /** If fewer fill the port's memory, it is by large calls, which pass. */
  private static final int FEW_CONNECTIONS = 32;

  /** Free buffers that Jetty keeps for the next read or write: some dozens are in use at once. */
  static final long POOL_BYTES = 1 << 20;

  /**
   * What the port is to be like.
   *
   * @param tls null for none
   * @param takesPlainText also beside TLS, while a cluster is being closed
   * @param advertisedHost as the node tells it to clients
   * @param origins sites whose pages may call
   * @param memoryBytes heap for connections and calls
   * @param hasAdapter whether an {@link AdapterPort} gets half of the connections
   */
  public record Settings(
      InetSocketAddress address,
      @Nullable NodeTls tls,
      boolean takesPlainText,
      String advertisedHost,
      Supplier<List<String>> origins,
      long memoryBytes,
      boolean hasAdapter) {}

  private final Settings settings;
  private final ListeningPort listening;

  /** Of each port. */
  private final int connectionsMax;

  private final HttpMemory memory;
  private volatile @Nullable Api api;
  private volatile @Nullable AdapterPort adapterPort;

  private HttpPort(Settings settings) throws IOException {
    this.settings = settings;
    this.connectionsMax = connectionsMax(settings);
    this.memory = new HttpMemory(settings.memoryBytes() / 2);
    this.listening = new ListeningPort(settings.address());
  }

  private static int portCount(Settings settings) {
    return settings.hasAdapter() ? 2 : 1;
  }

  /** As many as fit, but half of the files that the process may open stay for tables and gRPC. */
  private static int connectionsMax(Settings settings) {
    long each = settings.tls() == null ? CONNECTION_BYTES : TLS_CONNECTION_BYTES;
    long fit = (settings.memoryBytes() / 2 - portCount(settings) * POOL_BYTES) / each;
    long files =
        ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
            ? unix.getMaxFileDescriptorCount()
            : Long.MAX_VALUE;
    return Math.clamp(Math.min(fit, files / 2) / portCount(settings), 1, Integer.MAX_VALUE);
  }

  /**
   * Opens the port.
   *
   * @param metrics are shown, and get those of this port
   * @param isServing whether the node has started, and does not stop
   * @param unready why a load balancer should avoid the node; must not block
   * @throws IOException if the port cannot be had
   */
  public static HttpPort open(
      Settings settings,
      NodeMetrics metrics,
      BooleanSupplier isServing,
      Supplier<Optional<String>> unready,
      MonotonicClock monotonic)
      throws IOException {
    HttpPort port = new HttpPort(settings);
    port.bindTo(metrics);
    SpareConnections spare = new SpareConnections(port.connectionsMax);
    port.listening.startWhenCalled(
        () ->
            JettyServer.ofApi(
                new FrontDoor(
                    new Origins(settings.origins(), settings.address(), settings.advertisedHost()),
                    () -> port.api,
                    metrics::scrape,
                    isServing,
                    unready,
                    spare,
                    monotonic),
                settings,
                port.connectionsMax,
                spare));
    return port;
  }

  /**
   * Opens the port that {@link Settings#hasAdapter} announced; the caller stops and closes it.
   *
   * @throws IOException if the port cannot be had
   */
  public AdapterPort openAdapter(
      InetSocketAddress address, Adapter adapter, MonotonicClock monotonic) throws IOException {
    AdapterPort port = new AdapterPort(address);
    port.startWhenCalled(adapter, settings, connectionsMax, memory, monotonic);
    adapterPort = port;
    return port;
  }

  private int connectionCount() {
    AdapterPort second = adapterPort;
    return listening.connectionCount() + (second == null ? 0 : second.connectionCount());
  }

  private void bindTo(NodeMetrics metrics) {
    metrics.gauge("tideline.http.connections", "Open connections", "", this::connectionCount);
    metrics.gauge(
        "tideline.http.connections.limit",
        "Further ones get only health checks and metrics",
        "",
        () -> (long) portCount(settings) * connectionsMax);
    metrics.gauge(
        "tideline.http.calls", "Heap of calls and tails by HTTP", "bytes", memory::usedBytes);
    metrics.gauge("tideline.http.calls.limit", "Byte limit", "bytes", memory::limitBytes);
    metrics.gauge(
        "tideline.http.devices.room",
        "Further devices that fit, each with a connection and a tail",
        "",
        this::deviceRoom);
  }

  /** How many more devices fit, each with a connection and a tail. */
  private long deviceRoom() {
    return Math.clamp(
        memory.roomForCalls() / Api.DEVICE_CALL_BYTES,
        0,
        Math.max(0, connectionsMax - listening.connectionCount()));
  }

  /** That the room for devices runs out. */
  public List<String> warnings() {
    long connections = listening.connectionCount();
    long room = deviceRoom();
    return 100 * connections < WARNING_PERCENT * (connections + room)
            || connections < FEW_CONNECTIONS
        ? List.of()
        : List.of(
            ("its HTTP port has %d connections, and room for %d more devices; add a node, or raise"
                    + " memory.http_bytes and the limit of open files")
                .formatted(connections, room));
  }

  /** The port chosen, if 0 was asked for. */
  public int port() {
    return listening.port();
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
  public void close() throws IOException {
    listening.close();
  }
}
