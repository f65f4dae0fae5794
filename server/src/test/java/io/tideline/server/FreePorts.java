package io.tideline.server;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntUnaryOperator;
import java.util.stream.Stream;

/**
 * Loopback ports for what must know its port before it listens, or come back on it after a kill.
 *
 * <p>Nothing else takes one meanwhile. They lie below the ports of outgoing connections (from
 * 32768) and those that the command line chooses (from 20000). Each JVM has a block of its own, and
 * gives its ports out in turn.
 */
public final class FreePorts {

  private static final int FIRST = 10_000;
  private static final int BLOCKS = 20;

  /** Many more than one test uses. */
  private static final int BLOCK_PORTS = 500;

  /** Listens on the first port of the block while the JVM lives: that keeps other JVMs out. */
  private static final ServerSocket CLAIM = listen(BLOCKS, block -> FIRST + block * BLOCK_PORTS);

  private static final AtomicInteger NEXT = new AtomicInteger();

  private FreePorts() {}

  public static int take() {
    int first = CLAIM.getLocalPort();
    try (ServerSocket socket =
        listen(BLOCK_PORTS, _ -> first + NEXT.incrementAndGet() % BLOCK_PORTS)) {
      return socket.getLocalPort();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * @param port of each attempt, from 0
   */
  private static ServerSocket listen(int attempts, IntUnaryOperator port) {
    for (int attempt = 0; attempt < attempts; attempt++) {
      try {
        return new ServerSocket(port.applyAsInt(attempt), 1, InetAddress.getLoopbackAddress());
      } catch (BindException inUse) {
        continue;
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    throw new IllegalStateException(attempts + " ports from " + FIRST + " on are all in use");
  }

  public static InetSocketAddress takeAddress() {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), take());
  }

  public static List<InetSocketAddress> takeAddresses(int count) {
    return Stream.generate(FreePorts::takeAddress).limit(count).toList();
  }
}
