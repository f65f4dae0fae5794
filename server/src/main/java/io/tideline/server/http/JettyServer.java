package io.tideline.server.http;

import io.tideline.server.clock.MonotonicClock;
import java.nio.channels.ServerSocketChannel;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.eclipse.jetty.io.ArrayByteBufferPool;
import org.eclipse.jetty.server.NetworkConnectionLimit;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.eclipse.jetty.util.thread.ScheduledExecutorScheduler;
import org.jspecify.annotations.Nullable;

/** Jetty behind an {@link HttpPort}: its threads, its buffers and how many connections it takes. */
final class JettyServer {

  /** A record of TLS fits; larger buffers are not kept. */
  private static final int POOLED_BUFFER_BYTES_MAX = 32 << 10;

  /** One thread watches the connections for so many processors: it only hands them on. */
  private static final int PROCESSORS_PER_SELECTOR = 4;

  private final Server jetty;
  private final ServerConnector connector;
  private final NetworkConnectionLimit connections;

  /** The last three as {@link FrontDoor} has them. */
  JettyServer(
      HttpPort.Settings settings,
      int connectionsMax,
      Supplier<@Nullable Api> served,
      Supplier<String> metrics,
      BooleanSupplier ready,
      MonotonicClock monotonic) {
    int processors = Runtime.getRuntime().availableProcessors();
    int acceptors = 1;
    int selectors = Math.ceilDiv(processors, PROCESSORS_PER_SELECTOR);
    // The rest read headers and shake hands.
    QueuedThreadPool threads =
        new QueuedThreadPool(acceptors + selectors + Api.SCRAPES_MAX + 2 * processors, 1);
    threads.setName("http");
    threads.setDaemon(true);
    threads.setReservedThreads(0);
    long pooled = HttpPort.POOL_BYTES;
    jetty =
        new Server(
            threads,
            new ScheduledExecutorScheduler("http-timer", true),
            new ArrayByteBufferPool(0, -1, POOLED_BUFFER_BYTES_MAX, -1, pooled, pooled));
    connector = new ServerConnector(jetty, acceptors, selectors, Protocols.of(settings));
    connector.setIdleTimeout(HttpPort.IDLE_MILLIS);
    connections = new NetworkConnectionLimit(connectionsMax, connector);
    jetty.addConnector(connector);
    jetty.addBean(connections);
    FrontDoor door =
        new FrontDoor(
            new Origins(settings.origins(), settings.address(), settings.advertisedHost()),
            served,
            metrics,
            ready,
            monotonic);
    jetty.setHandler(door);
    jetty.setErrorHandler(door::handleError);
  }

  /**
   * @param listening is closed by {@link #stop}
   */
  void start(ServerSocketChannel listening) throws Exception {
    connector.open(listening);
    jetty.start();
  }

  int connectionCount() {
    return connections.getNetworkConnectionCount();
  }

  void stop() throws Exception {
    jetty.stop();
  }
}
