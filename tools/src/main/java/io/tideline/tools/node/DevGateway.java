package io.tideline.tools.node;

import io.tideline.server.access.AccessKeys;
import io.tideline.server.config.ConfigKey;
import io.tideline.server.node.PortBlock;
import io.tideline.tools.cli.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The Tablestore port of the nodes of {@code dev}. */
final class DevGateway {

  /** The instance whose tables have the names of their stores. */
  private static final String INSTANCE = "tideline";

  private DevGateway() {}

  /** The usual port goes with the usual gRPC port, so that two commands never race for it. */
  static String setting(int node, int grpcPort) {
    int usual = NodePorts.usualGrpc(node) + 3;
    boolean isUsual = grpcPort == NodePorts.usualGrpc(node) && PortBlock.isFree(usual);
    return ConfigKey.TABLESTORE_PORT.key() + "=" + (isUsual ? usual : 0);
  }

  /** Of a node in another process; empty if it has none, or had no room for its ready file. */
  static Optional<String> address(Path data) throws IOException {
    Path ready = data.resolve("tideline.ready");
    return Files.exists(ready)
        ? Optional.ofNullable(
            Json.parseObject(Files.readString(ready)).path("tablestore").textValue())
        : Optional.empty();
  }

  static String endpoint(String address, boolean hasTls) {
    return (hasTls ? "https://" : "http://") + address;
  }

  static String line(List<String> endpoints, boolean isSecure) {
    return "Tablestore: %s, instance %s, %s"
        .formatted(
            String.join(" ", endpoints),
            INSTANCE,
            isSecure
                ? "a key of 'tideline access-key create ACCOUNT'"
                : "access key id and secret " + AccessKeys.DEVELOPMENT);
  }
}
