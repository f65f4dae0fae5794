package io.tideline.tools.training;

import io.tideline.server.config.ConfigException;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.node.TidelineServer;
import java.nio.file.Path;

/**
 * A node on its own for a training. Unlike {@code tideline server} it reads neither the environment
 * nor a file: those may name an operator's disks, or a cluster to join.
 */
final class TrainingNode {

  private TrainingNode() {}

  /**
   * Serves until it is killed, or the process that started it has ended.
   *
   * @param args the data directory and the gRPC port
   */
  public static void main(String[] args) throws Exception {
    try (var _ = TidelineServer.start(config(Path.of(args[0]), Integer.parseInt(args[1])))) {
      var _ = ProcessHandle.current().parent().orElseThrow().onExit().get();
    }
  }

  /**
   * @param grpcPort 0 for any
   */
  static NodeConfig config(Path data, int grpcPort) throws ConfigException {
    return NodeConfig.defaults()
        .with("node.data_directory=" + data, "grpc.port=" + grpcPort, "raft.port=0", "http.port=0");
  }
}
