package io.tideline.lab.torture;

import io.tideline.tools.node.JavaLaunch;
import io.tideline.tools.node.LocalCluster;
import io.tideline.tools.node.NodePorts;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;

/**
 * A {@link Relay} before each node, for clients only.
 *
 * <p>Clients learn the addresses of leaders from the nodes, so a relay must have its node's name
 * and port. The nodes are therefore all called {@code localhost}. To this process that is
 * 127.0.0.1, where the relays listen. The nodes' JVMs get a hosts file in which it is {@link
 * #NODES_ADDRESS}, where the nodes listen.
 *
 * <p>Lifetime: {@link #close} ends all relays.
 */
final class Relays implements Closeable {

  /** Linux has all of 127.0.0.0/8 on loopback. */
  static final String NODES_ADDRESS = "127.0.0.2";

  private static final String RELAYS_ADDRESS = "127.0.0.1";
  private static final String NAME = "localhost";

  private final List<NodePorts> ports;
  private final List<Relay> relays = new ArrayList<>();

  Relays(List<NodePorts> ports) throws IOException {
    this.ports = ports;
    try {
      for (NodePorts node : ports) {
        relays.add(
            new Relay(
                new InetSocketAddress(RELAYS_ADDRESS, node.grpc()),
                new InetSocketAddress(NODES_ADDRESS, node.grpc())));
      }
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  /**
   * How the nodes are started to reach each other directly.
   *
   * @param directory gets the hosts file
   */
  static JavaLaunch bypassedBy(JavaLaunch launch, Path directory) throws IOException {
    Path hosts = Files.writeString(directory.resolve("hosts"), NODES_ADDRESS + " " + NAME + "\n");
    List<String> options = new ArrayList<>(launch.jvmOptions());
    options.add("-Djdk.net.hosts.file=" + hosts);
    return new JavaLaunch(launch.java(), options, launch.classPath(), launch.mainClass());
  }

  /** The setting that gives the nodes their name. */
  String members() {
    StringJoiner members = new StringJoiner(",", "cluster.members=", "");
    for (int node = 0; node < ports.size(); node++) {
      NodePorts own = ports.get(node);
      members.add("%s=%s:%s/%s".formatted(LocalCluster.nodeId(node), NAME, own.raft(), own.grpc()));
    }
    return members.toString();
  }

  List<String> endpoints() {
    return relays.stream().map(relay -> NAME + ":" + relay.port()).toList();
  }

  Relay of(int node) {
    return relays.get(node);
  }

  long mishaps() {
    return relays.stream().mapToLong(Relay::mishaps).sum();
  }

  @Override
  public void close() throws IOException {
    for (Relay relay : relays) {
      relay.close();
    }
  }
}
