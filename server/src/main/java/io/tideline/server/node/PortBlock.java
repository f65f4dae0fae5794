package io.tideline.server.node;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Loopback ports for nodes that must know their ports before they listen, or come back on them
 * after a kill. A node listens some seconds after its ports were found free. So a process claims a
 * block of ports by listening on its first one, and other processes choose other blocks.
 *
 * <p>Threading: safe for many threads. Lifetime: the claim lasts until the block is closed or
 * unreachable.
 */
public final class PortBlock implements Closeable {

  /** Ports in a block; many more than the nodes of one process use at a time. */
  private static final int PORTS = 500;

  private final ServerSocket claim;
  private final AtomicInteger next = new AtomicInteger(ThreadLocalRandom.current().nextInt(PORTS));

  private PortBlock(ServerSocket claim) {
    this.claim = claim;
  }

  /**
   * Claims any block that no other process has.
   *
   * @param from the first port of the first block
   * @param to the port after the last block
   * @throws UncheckedIOException if all are claimed
   */
  public static PortBlock claim(int from, int to) {
    int blocks = (to - from) / PORTS;
    int first = ThreadLocalRandom.current().nextInt(blocks);
    for (int i = 0; i < blocks; i++) {
      Optional<ServerSocket> claim = listen(from + (first + i) % blocks * PORTS);
      if (claim.isPresent()) {
        return new PortBlock(claim.get());
      }
    }
    throw allInUse(from, to);
  }

  /**
   * The next port of the block that is free now.
   *
   * @throws UncheckedIOException if none is
   */
  public int take() {
    int first = claim.getLocalPort();
    for (int i = 0; i < PORTS; i++) {
      int port = first + next.incrementAndGet() % PORTS;
      if (isFree(port)) {
        return port;
      }
    }
    throw allInUse(first, first + PORTS);
  }

  @Override
  public void close() throws IOException {
    claim.close();
  }

  /** Whether nothing listens on a loopback port now. */
  public static boolean isFree(int port) {
    try (ServerSocket socket = listen(port).orElse(null)) {
      return socket != null;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Listens on a loopback port; empty if it is in use. */
  public static Optional<ServerSocket> listen(int port) {
    try {
      return Optional.of(new ServerSocket(port, 1, InetAddress.getLoopbackAddress()));
    } catch (BindException inUse) {
      return Optional.empty();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static UncheckedIOException allInUse(int from, int to) {
    return new UncheckedIOException(new BindException("no free ports in " + from + ".." + to));
  }
}
