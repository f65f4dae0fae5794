package io.tideline.tools.node;

import java.util.List;
import java.util.Optional;

/** Finds a node that another command has started, as the demo leaves one running. */
final class LeftNodes {

  private LeftNodes() {}

  /** What to do about the one that was given this gRPC port, for people; empty if there is none. */
  static Optional<String> at(int grpcPort) {
    return ProcessHandle.allProcesses()
        .filter(process -> !process.equals(ProcessHandle.current()))
        .flatMap(process -> advice(process, grpcPort).stream())
        .findFirst();
  }

  private static Optional<String> advice(ProcessHandle process, int grpcPort) {
    List<String> arguments = process.info().arguments().map(List::of).orElse(List.of());
    int data = arguments.indexOf("--data") + 1;
    if (!arguments.contains("grpc.port=" + grpcPort) || data == 0 || data == arguments.size()) {
      return Optional.empty();
    }
    String directory = arguments.get(data);
    return Optional.of(
        "%s runs on port %d, with its data in %s. Use it, or stop it: kill %d"
            .formatted(
                directory.contains("tideline-demo-") ? "The node of 'tideline demo'" : "A node",
                grpcPort,
                directory,
                process.pid()));
  }
}
