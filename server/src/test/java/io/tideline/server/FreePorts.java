package io.tideline.server;

import io.tideline.server.node.PortBlock;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.Stream;

/** Loopback ports for tests, from a {@link PortBlock} of this JVM. */
public final class FreePorts {

  /** Below the ports that the command line chooses, and those of outgoing connections. */
  private static final PortBlock BLOCK = PortBlock.claim(10_000, 20_000);

  private FreePorts() {}

  public static int take() {
    return BLOCK.take();
  }

  public static InetSocketAddress takeAddress() {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), take());
  }

  public static List<InetSocketAddress> takeAddresses(int count) {
    return Stream.generate(FreePorts::takeAddress).limit(count).toList();
  }
}
