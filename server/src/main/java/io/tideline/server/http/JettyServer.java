package io.tideline.server.http;

import java.nio.channels.ServerSocketChannel;
import java.util.concurrent.Executor;
import org.eclipse.jetty.io.ArrayByteBufferPool;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.NetworkConnectionLimit;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.eclipse.jetty.util.thread.ScheduledExecutorScheduler;
import org.jspecify.annotations.Nullable;

/**
 * Jetty behind a {@link ListeningPort}: its threads, its buffers and how many connections it takes.
 */
final class JettyServer {

  /** A record of TLS fits; larger buffers are not kept. */
  private static final int POOLED_BUFFER_BYTES_MAX = 32 << 10;

  /** One thread watches the connections for so many processors: it only hands them on. */
  private static final int PROCESSORS_PER_SELECTOR = 4;

  private final Server jetty;
  private final ServerConnector connector;
  private final NetworkConnectionLimit connections;

  /** For the node's own API and pages. */
  static JettyServer ofApi(
      FrontDoor door, HttpPort.Settings settings, int connectionsMax, SpareConnections spare) {
    JettyServer server =
        new JettyServer(
            Protocols.of(settings),
            connectionsMax + SpareConnections.COUNT_MAX,
            HttpPort.IDLE_MILLIS,
            null,
            spare);
    server.jetty.setHandler(door);
    server.jetty.setErrorHandler(door::handleError);
    return server;
  }

  /**
   * @param virtualThreads read and serve requests, so that each changes its thread only once
   */
  static JettyServer ofAdapter(
      AdapterDoor door,
      HttpPort.Settings settings,
      int connectionsMax,
      long idleMillis,
      Executor virtualThreads) {
    JettyServer server =
        new JettyServer(
            Protocols.firstOnly(settings),
            connectionsMax,
            idleMillis,
            virtualThreads,
            new SpareConnections(Integer.MAX_VALUE - 1));
    server.jetty.setHandler(door);
    server.jetty.setErrorHandler(door::handleError);
    return server;
  }

  private JettyServer(
      ConnectionFactory[] protocols,
      int connectionsMax,
      long idleMillis,
      @Nullable Executor virtualThreads,
      SpareConnections spare) {
    int processors = Runtime.getRuntime().availableProcessors();
    int acceptors = 1;
    int selectors = Math.ceilDiv(processors, PROCESSORS_PER_SELECTOR);
    // The rest read headers and shake hands.
    QueuedThreadPool threads =
        new QueuedThreadPool(acceptors + selectors + Api.SCRAPES_MAX + 2 * processors, 1);
    threads.setName("http");
    threads.setDaemon(true);
    threads.setReservedThreads(0);
    if (virtualThreads != null) {
      threads.setVirtualThreadsExecutor(virtualThreads);
    }
    long pooled = HttpPort.POOL_BYTES;
    jetty =
        new Server(
            threads,
            new ScheduledExecutorScheduler("http-timer", true),
            new ArrayByteBufferPool(0, -1, POOLED_BUFFER_BYTES_MAX, -1, pooled, pooled));
    connector =
        new ServerConnector(jetty, acceptors, selectors, protocols) {
          @Override
          protected void onEndPointOpened(EndPoint connection) {
            super.onEndPointOpened(connection);
            spare.opened(connection);
          }

          @Override
          protected void onEndPointClosed(EndPoint connection) {
            spare.closed(connection);
            super.onEndPointClosed(connection);
          }
        };
    connector.setIdleTimeout(idleMillis);
    connections = new NetworkConnectionLimit(connectionsMax, connector);
    jetty.addConnector(connector);
    jetty.addBean(connections);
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
