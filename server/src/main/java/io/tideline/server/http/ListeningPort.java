package io.tideline.server.http;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A socket that listens from the start, while Jetty starts with the first connection, which waits
 * for it. That would be a quarter of a node's start, and nodes of tests and laptops often get none.
 *
 * <p>Threading: safe for many threads.
 */
final class ListeningPort implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(ListeningPort.class);

  /** Connections that the system keeps waiting: those of devices that come back at once. */
  private static final int BACKLOG = 1_024;

  private final ServerSocketChannel listening;

  /** Tells of the first connection; closed then, or with the port. */
  private final Selector doorbell;

  /** Null until the first connection. Written under the lock of this. */
  private volatile @Nullable JettyServer jetty;

  /**
   * @throws IOException if the port cannot be had
   */
  ListeningPort(InetSocketAddress address) throws IOException {
    this.listening = ServerSocketChannel.open();
    try {
      listening.setOption(StandardSocketOptions.SO_REUSEADDR, true);
      listening.bind(address, BACKLOG);
      this.doorbell = Selector.open();
      listening.configureBlocking(false).register(doorbell, SelectionKey.OP_ACCEPT);
    } catch (IOException e) {
      listening.close();
      throw e;
    }
  }

  /** Returns at once. */
  void startWhenCalled(Supplier<JettyServer> server) {
    Thread.ofPlatform().daemon().name("http-start").start(() -> awaitAndStart(server));
  }

  private void awaitAndStart(Supplier<JettyServer> made) {
    try {
      doorbell.select();
      synchronized (this) {
        if (listening.isOpen()) {
          doorbell.close();
          listening.configureBlocking(true);
          JettyServer server = made.get();
          jetty = server;
          server.start(listening);
        }
      }
    } catch (Exception e) {
      // Else the port was closed before anybody called.
      if (listening.isOpen()) {
        log.error("the HTTP port {} does not answer; restart the node", port(), e);
      }
    }
  }

  int connectionCount() {
    JettyServer server = jetty;
    return server == null ? 0 : server.connectionCount();
  }

  int port() {
    return listening.socket().getLocalPort();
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
